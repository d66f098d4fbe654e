using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Backups;

/// <summary>
/// A disk that a restore checks and fills. The identity of a new one is written last, so an unfinished disk has none.
/// </summary>
internal sealed class RestoredDisk : IDisposable
{
    private const int ShardsPerSync = 256, RowsPerPage = 4096;

    private readonly IDisk _disk;
    private readonly string _folder;
    private readonly DiskIdentity _identity;
    private readonly List<CommitRequest> _written = [];
    private readonly List<ShardToDelete> _replaced = [];

    public RestoredDisk(IDisk disk, IOrderedKvFactory databases, FoundDisk found, DiskIdentity identity)
    {
        (_disk, _folder, _identity, IsNew) = (disk, found.Directory, identity, found.Identity is null);
        disk.CreateDurableDirectory(_folder);
        SegmentStoreOptions options = new SegmentStoreOptions(_folder, identity.ClusterId, identity.Number, identity.DiskUuid)
        {
            IndexDirectory = IndexPlace.Settle(disk, databases, _folder, IsNew ? null : found.IndexDirectory),
        }.SizedFor(disk.Space(_folder).TotalBytes);

        // An attempt that ended before its first shard has left an index with another disk uuid, and no data.
        if (IsNew)
            databases.Delete(options.IndexDirectory!);
        try
        {
            Store = SegmentStore.Open(disk, databases, options);
            ReadIndex();
        }
        catch (Exception error) when (error is IndexLostException or KvException { Failure: KvFailure.Damaged })
        {
            Store?.Dispose();
            SegmentStore.RebuildIndex(disk, databases, options, null);
            Store = SegmentStore.Open(disk, databases, options);
        }
    }

    public SegmentStore Store { get; }

    public bool IsNew { get; }

    public static DiskIdentity NewIdentity(ClusterRow cluster, StorageRow storage)
    {
        // At feature level 1 the restored rows still name the lost disk; see ReplicaSeed.
        Guid uuid = cluster.FeatureLevel >= Feature.RestoredDisks
            ? Guid.NewGuid() : new Guid(storage.DiskUuid.Span, bigEndian: true);
        return new DiskIdentity(
            new Guid(cluster.ClusterId.Span, bigEndian: true), IdentityKind.Storage, storage.Id, uuid, Incarnation: 0, Boots: 1);
    }

    /// <summary>True if every byte of a shard authenticates. Without a key, only its index entry is compared.</summary>
    public async Task<bool> HasAsync(BackupItem item, int shard, DataKey? key, CancellationToken cancel)
    {
        using ShardReader? reader = IsNew ? null : Store.TryOpenRead(new ShardKey(item.Hash, (uint)shard));
        if (reader is null || reader.Row.Shard.Digest != Digests.ToNumber(item.Row.Digests[shard].Span))
            return false;
        try
        {
            return key is null || await ShardCheck.RunAsync(
                reader, item.Row, (uint)shard, key, static _ => Task.CompletedTask, cancel).ConfigureAwait(false) is null;
        }
        catch (ExtentDamagedException)
        {
            return false;
        }
    }

    public void Keep(ExtentWriter writer, UInt128 digest)
    {
        writer.Complete();
        _written.Add(new CommitRequest(writer.Id, writer.Written, digest));

        // Only a damaged copy of these very bytes is deleted, and only after the good one is durable.
        if (!IsNew && Store.Stat(writer.Request.Shard) is { } damaged && damaged.Digest == digest)
            _replaced.Add(new ShardToDelete(damaged.Key, damaged.AttemptId));
        if (_written.Count == ShardsPerSync)
            Commit();
    }

    public void Finish()
    {
        Commit();
        if (FoundDisk.IdentityIn(_disk, _folder) is null)
            IdentityFile.Write(_disk, _folder, _identity);
    }

    public void Dispose() => Store.Dispose();

    // A damaged block would otherwise end every attempt at the same shard.
    private void ReadIndex()
    {
        ReadOnlyMemory<byte> next = default;
        do
        {
            next = Store.Scan(ObjectHash.First, ObjectHash.Last, next, RowsPerPage).Next;
        }
        while (!next.IsEmpty);
    }

    private void Commit()
    {
        if (Store.Commit(_written).Where(result => result.Outcome != CommitOutcome.Committed).ToArray() is [var failed, ..])
            throw new IOException($"cannot write to {_folder}: {failed.Detail ?? failed.Outcome.ToString()}");
        if (_replaced.Count > 0)
            Store.Delete(_replaced);
        _written.Clear();
        _replaced.Clear();
    }
}
