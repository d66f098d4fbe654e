using Microsoft.Win32.SafeHandles;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Reads the data of a version. A part file is a sequence of blocks, each preceded by its bitrot checksum. No byte is returned
/// before the checksum of its block has been verified.
/// </summary>
internal static class XlBlocks
{
    private const int HashBytes = HighwayHash.SizeBytes;

    // The format defines the key as the hash of the first 100 decimals of pi.
    private static readonly byte[] Key = HighwayHash.Hash(
        new byte[HashBytes],
        "1415926535897932384626433832795028841971693993751058209749445923078164062862089986280348253421170679"u8);

    /// <summary>A range of a version. Each piece is valid until the next one is requested.</summary>
    /// <param name="directory">The directory with the <c>xl.meta</c> of the version.</param>
    /// <param name="version">The version.</param>
    /// <param name="offset">The start of the range.</param>
    /// <param name="length">The size of the range.</param>
    /// <exception cref="MinioVolumeException">A file is missing, unreadable or damaged.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Read(string directory, XlVersion version, long offset, long length)
    {
        byte[] buffer = new byte[HashBytes + Math.Clamp(version.Size, 0, version.BlockBytes)];
        foreach (XlPart part in version.Parts)
        {
            string? file = FileOf(directory, version, part);
            while (offset < part.Size && length > 0)
            {
                string path = file ?? Path.Join(directory, XlMeta.FileName);
                (long index, long skipped) = Math.DivRem(offset, version.BlockBytes);
                int size = (int)Math.Min(version.BlockBytes, part.Size - (index * version.BlockBytes));
                ReadOnlyMemory<byte> block = MinioVolumeException.Guard(
                    path, () => ReadBlock(file, version, index, buffer.AsMemory(0, HashBytes + size)));
                int count = (int)Math.Min(length, size - skipped);
                yield return block.Slice((int)skipped, count);
                (offset, length) = (offset + count, length - count);
            }

            offset -= part.Size;
        }
    }

    /// <summary>The part files that a version needs, and that do not exist.</summary>
    public static IEnumerable<string> MissingFiles(string directory, XlVersion version) => version.Parts
        .Where(part => part.Size > 0).Select(part => FileOf(directory, version, part)).OfType<string>()
        .Where(file => !KeyTree.Exists(file));

    // Returns null if the data is inline.
    private static string? FileOf(string directory, XlVersion version, XlPart part)
    {
        string file = Path.Join(directory, $"{version.DataDirectory}", $"part.{part.Number}");
        bool hasInline = !version.Inline.IsEmpty && version.Parts.Count == 1;
        return hasInline && (version.PrefersInline || !KeyTree.Exists(file)) ? null : file;
    }

    private static ReadOnlyMemory<byte> ReadBlock(string? file, XlVersion version, long index, Memory<byte> buffer)
    {
        long start = index * (HashBytes + version.BlockBytes);
        ReadOnlyMemory<byte> stored = file is not null
            ? ReadFile(file, start, buffer)
            : version.Inline[(int)Math.Min(start, version.Inline.Length)..];
        if (stored.Length < buffer.Length)
            throw new InvalidDataException("it is truncated");
        ReadOnlyMemory<byte> block = stored[HashBytes..buffer.Length];
        return stored.Span.StartsWith(HighwayHash.Hash(Key, block.Span))
            ? block
            : throw new InvalidDataException($"block {index + 1} does not match its bitrot checksum");
    }

    private static Memory<byte> ReadFile(string path, long start, Memory<byte> buffer)
    {
        using SafeFileHandle file = File.OpenHandle(path);
        int filled = 0;
        while (filled < buffer.Length && RandomAccess.Read(file, buffer.Span[filled..], start + filled) is > 0 and int count)
            filled += count;
        return buffer[..filled];
    }
}
