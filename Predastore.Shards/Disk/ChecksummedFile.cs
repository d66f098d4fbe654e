using System.Buffers.Binary;

namespace Predastore.Shards.Disk;

/// <summary>
/// A small file that can tell whether it is damaged.
/// <code>
/// offset size
///      0    n  the content, 1 to 4,092 bytes
///      n    4  CRC32C of the content, big-endian
/// </code>
/// </summary>
public static class ChecksummedFile
{
    private const int BytesMax = 4096, CrcBytes = 4;

    public static byte[] Encode(ReadOnlySpan<byte> content)
    {
        byte[] bytes = [.. content, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(content.Length), Crc32C.Of(content));
        return bytes;
    }

    /// <summary>The content, or null if the bytes are damaged. Erased flash reads as 0xFF, which can pass a CRC.</summary>
    public static byte[]? TryDecode(ReadOnlySpan<byte> bytes)
        => bytes.Length > CrcBytes && bytes.ContainsAnyExcept(byte.MaxValue)
            && BinaryPrimitives.ReadUInt32BigEndian(bytes[^CrcBytes..]) == Crc32C.Of(bytes[..^CrcBytes])
                ? bytes[..^CrcBytes].ToArray()
                : null;

    /// <summary>The content, or null if the file is missing, unreadable or damaged.</summary>
    public static byte[]? TryRead(IDisk disk, string path)
    {
        try
        {
            return disk.Exists(path) ? TryDecode(disk.ReadFile(path, BytesMax)) : null;
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }
}
