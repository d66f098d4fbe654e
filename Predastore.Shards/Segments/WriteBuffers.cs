namespace Predastore.Shards.Segments;

/// <summary>Bounds the memory in which shards are collected. Nobody waits for it: a shard can do without. Thread-safe.</summary>
/// <param name="bytesMax">The limit for large buffers.</param>
public sealed class WriteBuffers(long bytesMax)
{
    /// <summary>Buffers up to this size may exceed the limit, so that slow large uploads cannot take them all.</summary>
    internal const int SmallBytes = 128 << 10;

    private const int SmallExtraBytes = 32 * SmallBytes;

    private long _usedBytes;

    /// <summary>The budget of the process.</summary>
    public static WriteBuffers Shared { get; } = new(MachineLimits.Current.PooledBytes / 4);

    internal long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Null if the budget is used up.</summary>
    internal byte[]? TryRent(int bytes)
    {
        int length = TransferArrays.LengthFor(bytes);
        if (Interlocked.Add(ref _usedBytes, length) <= bytesMax + (bytes <= SmallBytes ? SmallExtraBytes : 0))
            return TransferArrays.Pool.Rent(bytes);
        Interlocked.Add(ref _usedBytes, -length);
        return null;
    }

    internal void Return(byte[] buffer, bool mayBeInUse = false)
    {
        Interlocked.Add(ref _usedBytes, -buffer.Length);
        if (!mayBeInUse)
            TransferArrays.Pool.Return(buffer);
    }
}
