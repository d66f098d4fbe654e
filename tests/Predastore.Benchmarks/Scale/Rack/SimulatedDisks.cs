using Predastore.Actors.Stores;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Benchmarks.Scale.Rack;

/// <summary>
/// Hard disks on a simulated clock: 10 ms a seek and 150 MB a second, one request after the other. Their indexes are on an SSD.
/// All objects are zeros, so a disk stores only the names of its shards, and seals their bytes when they are read.
/// </summary>
internal sealed class SimulatedDisks(SimulatedTime time, DataKey key) : IShardAccess
{
    private const double BytesPerSecond = 150e6;
    private static readonly TimeSpan Seek = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Index = TimeSpan.FromMilliseconds(1);
    private static readonly byte[] Zeros = new byte[4 << 20];

    private readonly Dictionary<uint, Disk> _disks = [];

    /// <summary>The plain bytes of every shard.</summary>
    public long ShardBytes { get; set; }

    /// <summary>The share of each disk's time that clients take.</summary>
    public double ClientShare { get; set; }

    public HashSet<uint> Down { get; } = [];

    /// <summary>When each shard was written, and the object that it belongs to.</summary>
    public List<(TimeSpan At, ObjectHash Hash)> Written { get; } = [];

    /// <summary>Reads and writes.</summary>
    public long Seeks { get; private set; }

    /// <summary>How long they have all waited for their turns.</summary>
    public TimeSpan Waited { get; private set; }

    public long Syncs { get; private set; }

    public SortedSet<(ObjectHash Hash, uint Shard)> this[uint storageId] => Of(storageId).Shards;

    /// <summary>Some sealed fragments of a shard.</summary>
    public void Seal(ShardKey shard, long offset, Span<byte> destination)
    {
        long first = offset / FragmentLayout.FragmentBytesMax;
        FragmentLayout.TryShardBytes(destination.Length, out long plain);
        using var sealer = new FragmentSealer(key, shard.ObjectHash, writeId: 0);
        bool isEnd = offset + destination.Length == FragmentLayout.SealedBytes(ShardBytes);
        sealer.SealShardRun(shard.ShardIndex, (ulong)first, isEnd, Zeros.AsSpan(0, (int)plain), destination);
    }

    public ValueTask<IShardSink> BeginPutAsync(PutShardRequest request, CancellationToken cancel)
        => ValueTask.FromResult<IShardSink>(new Sink(this, Up(request.StorageId), request));

    public async ValueTask ReadAsync(
        uint storageId, ShardKey shard, long offset, Memory<byte> destination, CancellationToken cancel)
    {
        if (!Up(storageId).Shards.Contains((shard.ObjectHash, shard.ShardIndex)))
            throw new ShardException(ShardError.NotFound, "no such shard");
        await WorkAsync(Of(storageId), destination.Length).WaitAsync(cancel);
        Seal(shard, offset, destination.Span);
    }

    public ValueTask<IShardRange> OpenAsync(uint storageId, ShardKey shard, long offset, long length, CancellationToken cancel)
        => throw new NotSupportedException("Only downloads open streams.");

    public async ValueTask<IReadOnlyList<DeleteOutcome>> DeleteAsync(DeleteShardsRequest request, CancellationToken cancel)
    {
        var delete = new StoreMessages.Delete(request.Shards);
        Up(request.StorageId).Queue.Receive(delete);
        return await delete.Answer.Task;
    }

    public ValueTask<IReadOnlyList<ShardRow?>> StatAsync(StatShardsRequest request, CancellationToken cancel)
        => ValueTask.FromResult<IReadOnlyList<ShardRow?>>([.. request.Shards.Select(
            shard => Up(request.StorageId).Shards.Contains((shard.ObjectHash, shard.ShardIndex))
                ? RowOf(shard)
                : (ShardRow?)null)]);

    public async ValueTask<ShardPage> ListAsync(ListShardsRequest request, CancellationToken cancel)
    {
        Disk disk = Up(request.StorageId);
        await time.WaitAsync(Index);
        ObjectHash from = request.Cursor.IsEmpty ? request.From : new ObjectHash(request.Cursor.Span);
        var found = disk.Shards.GetViewBetween((from, 0), (request.To, uint.MaxValue)).Take(request.Limit + 1).ToArray();
        ShardRow[] rows = [.. found.Take(request.Limit).Select(shard => RowOf(new ShardKey(shard.Hash, shard.Shard)))];
        return new ShardPage(rows, found.Length > rows.Length ? found[^1].Hash.ToArray() : default);
    }

    public void Suspect(uint storageId)
    {
    }

    public bool IsLocal(uint storageId) => false;

    public bool IsUsable(uint storageId) => !Down.Contains(storageId);

    private void Note(ObjectHash hash) => Written.Add((time.Now, hash));

    private static ShardRow RowOf(ShardKey shard) => new(shard, Guid.Empty, 0, 0, 0, 0, 0);

    private Disk Up(uint storageId)
        => IsUsable(storageId) ? Of(storageId) : throw new ShardException(ShardError.Unavailable, $"storage {storageId} is down");

    private Disk Of(uint storageId)
    {
        if (_disks.TryGetValue(storageId, out Disk? known))
            return known;
        Disk disk = _disks[storageId] = new Disk();
        disk.Queue = new StoreQueue(
            storageId, new StoreWrites(null!, null!, Delete), (work, then) => time.After(Seek, work + then));
        return disk;

        IReadOnlyList<DeleteOutcome> Delete(IReadOnlyList<ShardToDelete> shards)
        {
            Syncs++;
            return [.. shards.Select(
                shard => disk.Shards.Remove((shard.Key.ObjectHash, shard.Key.ShardIndex))
                    ? DeleteOutcome.Deleted
                    : DeleteOutcome.NotFound)];
        }
    }

    private Task WorkAsync(Disk disk, long bytes)
    {
        TimeSpan takes = (Seek + TimeSpan.FromSeconds(bytes / BytesPerSecond)) / (1 - ClientShare);
        Seeks++;
        Waited += disk.FreeAt > time.Now ? disk.FreeAt - time.Now : TimeSpan.Zero;
        disk.FreeAt = (disk.FreeAt > time.Now ? disk.FreeAt : time.Now) + takes;
        return time.WaitAsync(disk.FreeAt - time.Now);
    }

    private sealed class Disk
    {
        public SortedSet<(ObjectHash Hash, uint Shard)> Shards { get; } = [];

        public StoreQueue Queue { get; set; } = null!;

        public TimeSpan FreeAt { get; set; }
    }

    private sealed class Sink(SimulatedDisks disks, Disk disk, PutShardRequest put) : IShardSink
    {
        public ValueTask WriteAsync(ReadOnlyMemory<byte> sealedBytes, CancellationToken cancel) => ValueTask.CompletedTask;

        public async ValueTask CommitAsync(long length, UInt128 digest, CancellationToken cancel)
        {
            await disks.WorkAsync(disk, length);
            disk.Shards.Add((put.ObjectHash, put.ShardIndex));
            disks.Note(put.ObjectHash);
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
