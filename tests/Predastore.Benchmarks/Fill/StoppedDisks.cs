using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Benchmarks.Fill;

/// <summary>Writes shards to the disks of stopped nodes. It reads none.</summary>
internal sealed class StoppedDisks : IShardAccess, IDisposable
{
    private readonly Dictionary<uint, (SegmentStore Store, Batches<CommitRequest, CommitResult> Commits)> _disks = [];

    public StoppedDisks(RocksKvFactory databases, IEnumerable<string> folders)
    {
        var disk = new FileDisk();
        foreach (string folder in folders)
        {
            DiskIdentity identity = IdentityFile.TryRead(disk, folder) ?? throw new IOException($"{folder} is no disk.");
            var options = new SegmentStoreOptions(folder, identity.ClusterId, identity.Number, identity.DiskUuid)
            {
                MayStoreTotals = () => true,
            };
            var store = SegmentStore.Open(disk, databases, options.SizedFor(disk.Space(folder).TotalBytes));
            _disks[identity.Number] = (store, new(commits => store.Commit(commits)));
        }
    }

    public ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, CancellationToken cancel)
    {
        (SegmentStore store, Batches<CommitRequest, CommitResult> commits) = _disks[request.StorageId];
        return new(new Sink(store.Reserve(ExtentRequest.From(request)), commits));
    }

    public ValueTask ReadAsync(uint storageId, ShardKey shard, long offset, Memory<byte> destination, CancellationToken cancel)
        => throw new NotSupportedException();

    public ValueTask<IShardRange> OpenAsync(uint storageId, ShardKey shard, long offset, long length, CancellationToken cancel)
        => throw new NotSupportedException();

    public ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(DeleteShardsRequest request, CancellationToken cancel)
        => new(_disks[request.StorageId].Store.Delete(request.Shards));

    public ValueTask<IReadOnlyList<ShardRow?>> StatAsync(StatShardsRequest request, CancellationToken cancel)
        => throw new NotSupportedException();

    public ValueTask<ShardPage> ListAsync(ListShardsRequest request, CancellationToken cancel)
        => throw new NotSupportedException();

    public void Suspect(uint storageId) => throw new TimeoutException($"Disk {storageId} is too slow.");

    public bool IsLocal(uint storageId) => true;

    public void Dispose()
    {
        foreach ((SegmentStore store, _) in _disks.Values)
            store.Dispose();
    }

    private sealed class Sink(ExtentWriter writer, Batches<CommitRequest, CommitResult> commits) : IShardSink
    {
        public ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel)
            => writer.WriteAsync(sealedBytes, cancel);

        public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
        {
            writer.Complete();
            CommitResult result = await commits.AddAsync(new CommitRequest(writer.Id, length, digest));
            if (result.Outcome != CommitOutcome.Committed)
                throw new ShardException(ShardError.Failed, result.Outcome.ToString());
        }

        public ValueTask DisposeAsync()
        {
            writer.Abort();
            return ValueTask.CompletedTask;
        }
    }
}
