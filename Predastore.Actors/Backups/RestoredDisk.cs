using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Backups;

/// <summary>An empty disk that gets its shards from a backup. The identity is written last, so a node refuses a disk that was not finished.</summary>
internal sealed class RestoredDisk : IDisposable
{
    private const int ShardsPerSync = 256;

    private readonly IDisk _disk;
    private readonly string _folder;
    private readonly DiskIdentity _identity;
    private readonly List<CommitRequest> _written = [];

    public RestoredDisk(IDisk disk, IOrderedKvFactory databases, string folder, ClusterRow cluster, StorageRow storage)
    {
        // At feature level 1 the restored rows still name the lost disk; see ReplicaSeed.
        Guid uuid = cluster.FeatureLevel >= Feature.RestoredDisks ? Guid.NewGuid() : new Guid(storage.DiskUuid.Span, bigEndian: true);
        (_disk, _folder) = (disk, folder);
        _identity = new DiskIdentity(new Guid(cluster.ClusterId.Span, bigEndian: true), IdentityKind.Storage, storage.Id, uuid, Incarnation: 0, Boots: 1);
        disk.CreateDurableDirectory(folder);
        Store = SegmentStore.Open(disk, databases, new SegmentStoreOptions(folder, _identity.ClusterId, storage.Id, uuid).SizedFor(disk.Space(folder).TotalBytes));
    }

    public SegmentStore Store { get; }

    public void Keep(ExtentWriter writer, UInt128 digest)
    {
        writer.Complete();
        _written.Add(new CommitRequest(writer.Id, writer.Written, digest));
        if (_written.Count == ShardsPerSync)
            Commit();
    }

    public void Finish()
    {
        Commit();
        IdentityFile.Write(_disk, _folder, _identity);
    }

    public void Dispose() => Store.Dispose();

    private void Commit()
    {
        if (Store.Commit(_written).Where(result => result.Outcome != CommitOutcome.Committed).ToArray() is [var failed, ..])
            throw new IOException($"cannot write to {_folder}: {failed.Detail ?? failed.Outcome.ToString()}");
        _written.Clear();
    }
}
