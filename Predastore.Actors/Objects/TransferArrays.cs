using System.Buffers;

namespace Predastore.Actors.Objects;

/// <summary>Arrays for pieces of objects on their way to and from shards.</summary>
internal static class TransferArrays
{
    private const int ArrayBytesMax = 4 << 20;

    // With two data shards, a piece uses two arrays.
    private const int KeptOfEachSize = 2 * ReadContext.PiecesMax;

    /// <summary>
    /// Keeps as many arrays as were in use at once, up to a limit, for the life of the process. <see cref="ArrayPool{T}.Shared"/> keeps only 32
    /// arrays of a size for each core. The garbage collector frees the others late, because they are large, so a gate with many transfers used twice
    /// the memory.
    /// </summary>
#if PLANTED_BUGS
    public static ArrayPool<byte> Pool => s_pool ??= Create();

    [ThreadStatic]
    private static ArrayPool<byte>? s_pool;

    /// <summary>Gives this thread an empty pool, so that a simulated run meets no bytes of another one.</summary>
    public static void Renew() => s_pool = null;
#else
    public static ArrayPool<byte> Pool { get; } = Create();
#endif

    private static ArrayPool<byte> Create() => ArrayPool<byte>.Create(ArrayBytesMax, KeptOfEachSize);
}
