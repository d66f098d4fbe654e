using Predastore.Actors.Stores;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Objects;

/// <summary>The streams of one download from one write, at most one for each shard. One caller at a time.</summary>
/// <param name="shards">Shards wherever they are.</param>
/// <param name="tryPermit">Gives the permit for a stream from a disk of another node, or null.</param>
/// <param name="end">Offset in the sealed bytes of each shard at which the download ends.</param>
internal sealed class ShardStreams(IShardAccess shards, Func<uint, IDisposable?> tryPermit, long end) : IDisposable
{
    private readonly Dictionary<int, ShardStream> _streams = [];

    /// <summary>The stream whose next read gets a shard from an offset on; null if there is no permit for one.</summary>
    public ShardStream? At(uint storageId, ShardKey shard, long offset)
    {
        int index = (int)shard.ShardIndex;
        if (_streams.TryGetValue(index, out ShardStream? stream) && stream.StandsAt(storageId, offset))
            return stream;
        End(index);
        IDisposable? permit = null;
        if (!shards.IsLocal(storageId) && (permit = tryPermit(storageId)) is null)
            return null;
        var range = new GetShardRequest(shard.ObjectHash, shard.ShardIndex, storageId, offset, end - offset);
        return _streams[index] = new ShardStream(shards, range, permit);
    }

    /// <summary>Ends the streams of all other shards.</summary>
    public void Keep(ReadOnlySpan<int> kept)
    {
        foreach (int shard in _streams.Keys)
            if (!kept.Contains(shard))
                End(shard);
    }

    /// <inheritdoc/>
    public void Dispose() => Keep([]);

    // A late read may still be under way, and the download does not wait for it.
    private void End(int shard)
    {
        if (_streams.Remove(shard, out ShardStream? stream))
            _ = stream.EndAsync();
    }
}
