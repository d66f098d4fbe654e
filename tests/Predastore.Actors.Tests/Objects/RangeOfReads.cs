using Predastore.Actors.Stores;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Tests.Objects;

/// <summary>A range of shards in memory, whose reads count and fail like any others.</summary>
internal sealed class RangeOfReads(IShardAccess shards, uint storageId, ShardKey shard, long offset, long length) : IShardRange
{
    private long _read;

    public uint StorageId => storageId;

    /// <summary>Bytes that were asked for and not read.</summary>
    public long Left => length - _read;

    public bool IsDisposed { get; private set; }

    public async ValueTask ReadAsync(Memory<byte> destination, CancellationToken cancel)
    {
        Assert.False(IsDisposed);
        Assert.InRange(destination.Length, 1, Left);
        await shards.ReadAsync(storageId, shard, offset + _read, destination, cancel);
        _read += destination.Length;
    }

    public ValueTask DisposeAsync()
    {
        IsDisposed = true;
        return default;
    }
}
