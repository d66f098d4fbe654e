using System.Numerics;

namespace Predastore.Shards;

/// <summary>
/// A pool of arrays for pieces of objects on their way to and from shards, bounded in bytes. The runtime's pools grow with the
/// threads and cores, and round up to a power of two, which nearly doubles a batch. Thread-safe.
/// </summary>
/// <param name="keptBytesMax">The size of all unused arrays.</param>
public sealed class TransferArrays(long keptBytesMax)
{
    private const int ArrayBytesMin = 4 << 10, ArrayBytesMax = 8 << 20;

    private readonly Stack<byte[]>[] _unused =
        [.. Enumerable.Range(0, ClassOf(ArrayBytesMax) + 1).Select(_ => new Stack<byte[]>())];

    private long _keptBytes;

    /// <summary>The pool of the process.</summary>
#if PLANTED_BUGS
    public static TransferArrays Pool => s_pool ??= new(MachineLimits.Current.PooledBytes);

    [ThreadStatic]
    private static TransferArrays? s_pool;

    /// <summary>Gives this thread an empty pool, so that a simulated run meets no bytes of another one.</summary>
    public static void Renew() => s_pool = null;
#else
    public static TransferArrays Pool { get; } = new(MachineLimits.Current.PooledBytes);
#endif

    internal long KeptBytes => Volatile.Read(ref _keptBytes);

    /// <summary>The length of the array that <see cref="Rent"/> returns. There are four lengths per power of two.</summary>
    public static int LengthFor(int bytes)
        => bytes <= ArrayBytesMin ? ArrayBytesMin : (((bytes - 1) >> StepOf(bytes)) + 1) << StepOf(bytes);

    /// <summary>An array of at least this size, with any content.</summary>
    public byte[] Rent(int bytes)
    {
        int length = LengthFor(bytes);
        return (length <= ArrayBytesMax ? Pop(ClassOf(length)) : null) ?? new byte[length];
    }

    /// <summary>Takes a rented array back. One that may still be in use is left to the garbage collector instead.</summary>
    public void Return(byte[] array)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(array.Length, LengthFor(array.Length));
        if (array.Length > ArrayBytesMax)
            return;
        int own = ClassOf(array.Length);
        lock (_unused[own])
            _unused[own].Push(array);
        Interlocked.Add(ref _keptBytes, array.Length);

        // Drop other lengths first, or the arrays of an earlier load would fill the pool for ever.
        for (int step = 1; step <= _unused.Length && KeptBytes > keptBytesMax;)
        {
            if (Pop((own + step) % _unused.Length) is null)
                step++;
        }
    }

    private static int StepOf(int bytes) => BitOperations.Log2((uint)bytes - 1) - 2;

    private static int ClassOf(int length) => (4 * StepOf(length)) + (length >> StepOf(length));

    private byte[]? Pop(int sizeClass)
    {
        byte[]? array;
        lock (_unused[sizeClass])
        {
            if (!_unused[sizeClass].TryPop(out array))
                return null;
        }

        Interlocked.Add(ref _keptBytes, -array.Length);
        return array;
    }
}
