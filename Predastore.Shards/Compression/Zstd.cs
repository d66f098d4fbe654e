using System.IO.Compression;

namespace Predastore.Shards.Compression;

/// <summary>Writes a zstd frame and returns its length, which is not positive if the frame does not fit.</summary>
public delegate int FrameCompressor(ReadOnlySpan<byte> logical, Span<byte> frame);

/// <summary>Single zstd frames, with <see cref="NativeZstd"/> where it exists, and otherwise that of .NET. Thread-safe.</summary>
public static class Zstd
{
    // Level 3 stores about 7 % less, and takes half as much time again.
    private const int Level = 1;

    internal static NativeZstd? Native { get; } = NativeZstd.TryLoad();

    /// <inheritdoc cref="FrameCompressor"/>
    public static int Compress(ReadOnlySpan<byte> logical, Span<byte> frame)
        => Native?.Compress(logical, frame, Level) ?? CompressPortably(logical, frame);

    /// <summary>True if the frame is valid and fills the destination exactly. Sizes in the frame allocate nothing.</summary>
    public static bool TryDecompress(ReadOnlySpan<byte> frame, Span<byte> logical)
        => (Native?.Decompress(frame, logical) ?? DecompressPortably(frame, logical)) == logical.Length;

    internal static int CompressPortably(ReadOnlySpan<byte> logical, Span<byte> frame, int level = Level)
        => ZstandardEncoder.TryCompress(logical, frame, out int length, level, ZstandardCompressionOptions.DefaultWindowLog2)
            ? length
            : -1;

    internal static int DecompressPortably(ReadOnlySpan<byte> frame, Span<byte> logical)
        => ZstandardDecoder.TryDecompress(frame, logical, out int length) ? length : -1;
}
