using Predastore.Shards.Protocol;

namespace Predastore.Actors.Stores;

/// <summary>
/// Shards by storage id, wherever that id is: a disk of this process or of another. Thread-safe. Members throw
/// <see cref="ShardException"/>; a node that cannot be reached or stays silent is <see cref="ShardError.Unavailable"/>, and is
/// suspect to this process for a while.
/// </summary>
public interface IShardAccess
{
    /// <summary>Opens a shard for writing; returns when the storage id has accepted it.</summary>
    ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, CancellationToken cancel);

    /// <summary>
    /// The same for a shard that may be sent and committed at once, which saves a round trip. The caller still writes those bytes
    /// to the sink, in one call, and commits. The shard may become durable even if it does not.
    /// </summary>
    ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, WholeShard? whole, CancellationToken cancel)
        => BeginPutAsync(request, cancel);

    /// <summary>
    /// Reads sealed bytes of a shard from an offset on; fills the destination or throws. Nothing is verified here.
    /// </summary>
    ValueTask ReadAsync(uint storageId, ShardKey shard, long offset, Memory<byte> destination, CancellationToken cancel);

    /// <summary>Asks for a range of a shard's sealed bytes, which the caller then reads in order, and disposes.</summary>
    ValueTask<IShardRange> OpenAsync(uint storageId, ShardKey shard, long offset, long length, CancellationToken cancel);

    /// <summary>As <see cref="OpenAsync"/>, on a plain connection; null if there is none to this storage id.</summary>
    ValueTask<IPlainRange?> TryOpenPlainAsync(GetShardRequest request, CancellationToken cancel) => default;

    /// <summary>Deletes shards of one storage id, durably.</summary>
    ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(DeleteShardsRequest request, CancellationToken cancel);

    /// <summary>What a storage id has of some shards, or null for each it does not have; in the order of the request.</summary>
    ValueTask<IReadOnlyList<ShardRow?>> StatAsync(StatShardsRequest request, CancellationToken cancel);

    /// <summary>One page of a storage id's index.</summary>
    ValueTask<ShardPage> ListAsync(ListShardsRequest request, CancellationToken cancel);

    /// <summary>Avoids a storage id that was silent for too long, and its node unless that answers a ping.</summary>
    void Suspect(uint storageId);

    /// <summary>
    /// For a call that is late: has the link to the disk probed, and returns false if the link is avoided or the node is away.
    /// </summary>
    bool CheckLink(uint storageId) => true;

    /// <summary>True if the storage id is on this process: reading it costs no network.</summary>
    bool IsLocal(uint storageId);

    /// <summary>The node that has the storage id; 0 if it is unknown.</summary>
    uint NodeOf(uint storageId) => 0;

    /// <summary>True if the node of the storage id stops: others are read where there is a choice.</summary>
    bool IsLeaving(uint storageId) => false;

    /// <summary>True if the disk is slow, or is on another node that is slow. It is still usable.</summary>
    bool IsSlow(uint storageId) => false;

    /// <summary>False if the storage id is suspect, or its node is down or stops.</summary>
    bool IsUsable(uint storageId) => !IsLeaving(storageId);
}

/// <summary>
/// Sealed bytes of a shard on their way here. The other node sends ahead only as much as the connection buffers. A range that is
/// disposed before its end costs that connection. One caller at a time.
/// </summary>
public interface IShardRange : IAsyncDisposable
{
    /// <summary>Fills the destination with the next bytes, or throws. Nothing is verified here.</summary>
    ValueTask ReadAsync(Memory<byte> destination, CancellationToken cancel);
}
