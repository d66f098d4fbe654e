using System.Collections.Concurrent;
using ZstdSharp;

namespace Predastore.Shards.Compression;

/// <summary>Writes a zstd frame and returns its length, or 0 if it does not fit.</summary>
public delegate int FrameCompressor(ReadOnlySpan<byte> logical, Span<byte> frame);

/// <summary>
/// The zstd library. A context takes up to 1 MiB outside the heap, so it is borrowed for one call, and one is kept for each core.
/// Thread-safe.
/// </summary>
public static class Zstd
{
    // Level 3 stores about 7 % less, and takes half as much time again.
    private const int Level = 1;

    private static readonly ConcurrentQueue<Compressor> Compressors = new();
    private static readonly ConcurrentQueue<Decompressor> Decompressors = new();

    /// <inheritdoc cref="FrameCompressor"/>
    public static int Compress(ReadOnlySpan<byte> logical, Span<byte> frame)
    {
        Compressor context = Compressors.TryDequeue(out Compressor? idle) ? idle : new Compressor(Level);
        try
        {
            return context.TryWrap(logical, frame, out int length) ? length : 0;
        }
        catch (ZstdException)
        {
            return 0;
        }
        finally
        {
            Return(Compressors, context);
        }
    }

    /// <summary>True if the frame is valid and fills the destination exactly. Sizes in the frame allocate nothing.</summary>
    public static bool TryDecompress(ReadOnlySpan<byte> frame, Span<byte> logical)
    {
        Decompressor context = Decompressors.TryDequeue(out Decompressor? idle) ? idle : new Decompressor();
        try
        {
            return context.TryUnwrap(frame, logical, out int length) && length == logical.Length;
        }
        catch (ZstdException)
        {
            return false;
        }
        finally
        {
            Return(Decompressors, context);
        }
    }

    private static void Return<T>(ConcurrentQueue<T> idle, T context)
        where T : IDisposable
    {
        if (idle.Count <= Environment.ProcessorCount)
            idle.Enqueue(context);
        else
            context.Dispose();
    }
}
