using System.Buffers.Binary;
using System.Text;
using System.Text.RegularExpressions;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Replica;

/// <summary>
/// A metadata snapshot as a stream of RocksDB's files. It is only sent between replicas, and never stored. So a RocksDB with a
/// newer table format needs a feature level. Numbers are big-endian.
/// <code>
/// header   magic 8 "PDTABLE\1", applied index 8, term 8, bytes of all files 8, number of files 4, CRC32C 4 of the bytes before
/// file     name 32 (ASCII, padded with zeros), length 8, content, CRC32C 4 of the content
/// </code>
/// </summary>
internal static partial class TableFormat
{
    public const int HeaderBytes = 40, FileHeaderBytes = NameBytes + sizeof(long), ChecksumBytes = sizeof(uint);

    private const int NameBytes = 32;

    private static ReadOnlySpan<byte> Magic => "PDTABLE\u0001"u8;

    /// <summary>True for the files that make up a database. No other name is written to the disk.</summary>
    public static bool IsPart(string name) => PartName().IsMatch(name);

    public static byte[] Header(LogPosition position, long bytes, int files)
    {
        byte[] header = new byte[HeaderBytes];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt64BigEndian(header.AsSpan(8), position.Index);
        BinaryPrimitives.WriteUInt64BigEndian(header.AsSpan(16), position.Term);
        BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(24), bytes);
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(32), files);
        BinaryPrimitives.WriteUInt32BigEndian(header.AsSpan(36), Crc32C.Of(header.AsSpan(0, 36)));
        return header;
    }

    /// <exception cref="InvalidDataException">It is damaged, or of another snapshot.</exception>
    public static (long Bytes, int Files) ReadHeader(ReadOnlySpan<byte> header, LogPosition position)
    {
        long bytes = BinaryPrimitives.ReadInt64BigEndian(header[24..]);
        int files = BinaryPrimitives.ReadInt32BigEndian(header[32..]);
        return bytes >= 0 && files > 0 && header.SequenceEqual(Header(position, bytes, files))
            ? (bytes, files)
            : throw new InvalidDataException($"the snapshot's header is damaged, or is not that of the tables at {position}");
    }

    public static byte[] FileHeader(string name, long length)
    {
        byte[] header = new byte[FileHeaderBytes];
        Encoding.ASCII.GetBytes(name, header.AsSpan(0, NameBytes));
        BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(NameBytes), length);
        return header;
    }

    /// <exception cref="InvalidDataException">It names no part of a database, or more bytes than are left.</exception>
    public static (string Name, long Length) ReadFileHeader(ReadOnlySpan<byte> header, long bytesLeft)
    {
        string name = Encoding.ASCII.GetString(header[..NameBytes].TrimEnd((byte)0));
        long length = BinaryPrimitives.ReadInt64BigEndian(header[NameBytes..]);
        return IsPart(name) && length >= 0 && length <= bytesLeft
            ? (name, length)
            : throw new InvalidDataException("a file of the snapshot has an invalid name or length");
    }

    [GeneratedRegex(@"\A([0-9]{6,20}\.sst|MANIFEST-[0-9]{6,20}|CURRENT)\z")]
    private static partial Regex PartName();
}
