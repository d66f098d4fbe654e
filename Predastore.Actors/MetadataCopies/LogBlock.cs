using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// Consecutive entries in the log of a copy. Its position and its checksum are readable without a key.
/// <code>
/// offset size  field (big-endian)
///      0    4  magic "PDL1"
///      4    4  CRC32C of the rest of the block
///      8    4  length of the whole block
///     12    8  index before its first entry
///     20   28  MetadataCopyEnd: index 8, term 8, time 8, checksum 4
///     48   16  random, so that a block that is written again after a crash has another key
///     64       BlockCipher of a RaftMessage with the entries, as in Raft/History. The layer name is bytes 12..63 in hex
/// </code>
/// </summary>
internal sealed record LogBlock(ulong After, MetadataCopyEnd End, ReadOnlyMemory<byte> Bytes)
{
    // Keeps the buffers of ordinary blocks off the large object heap.
    private const int PlainBytes = 64 << 10;
    private const int HeaderBytes = 64;

    // Larger entries are mostly small objects, which are encrypted and do not compress.
    private const int CompressedEntryBytesMax = 1024;

    private static ReadOnlySpan<byte> Magic => "PDL1"u8;

    /// <summary>Encrypts the entries that follow the end of a copy.</summary>
    public static List<LogBlock> Encrypt(RowsKey key, MetadataCopyEnd end, IReadOnlyList<Entry> entries)
    {
        List<LogBlock> blocks = [];
        for (int next = 0; next < entries.Count; end = blocks[^1].End)
        {
            var message = new RaftMessage();
            for (int filled = 0; next < entries.Count && filled < PlainBytes; filled += entries[next++].CalculateSize())
                message.Entries.Add(entries[next]);
            blocks.Add(Create(key, end.Index, end.After(message.Entries), message));
        }

        return blocks;
    }

    /// <summary>The block with which these bytes begin; null if it is incomplete or damaged.</summary>
    public static LogBlock? Parse(ReadOnlyMemory<byte> bytes)
    {
        ReadOnlySpan<byte> span = bytes.Span;
        if (LengthOf(span) is not int length || BinaryPrimitives.ReadUInt32BigEndian(span[4..]) != Crc32C.Of(span[8..length]))
            return null;
        ulong after = BinaryPrimitives.ReadUInt64BigEndian(span[12..]);
        var end = new MetadataCopyEnd(
            BinaryPrimitives.ReadUInt64BigEndian(span[20..]), BinaryPrimitives.ReadUInt64BigEndian(span[28..]),
            BinaryPrimitives.ReadUInt32BigEndian(span[44..]), BinaryPrimitives.ReadInt64BigEndian(span[36..]));
        return after < end.Index && MetadataCopyEnd.IsTime(end.TimeMs) ? new LogBlock(after, end, bytes[..length]) : null;
    }

    /// <summary>True if the unreadable end of a file is what an interrupted append leaves: the first part of one block.</summary>
    public static bool IsTorn(ReadOnlySpan<byte> tail) => tail.Length < HeaderBytes
        || (tail.StartsWith(Magic) && LengthOf(tail) is null && tail[Magic.Length..].IndexOf(Magic) < 0);

    /// <summary>The entries; null if the block was changed or belongs to another copy.</summary>
    public IReadOnlyList<Entry>? Decrypt(RowsKey key)
        => CipherOf(key, Bytes.Span).Decrypt(0, 0, Bytes.Span[HeaderBytes..]) is { } plain
            ? RaftMessage.Parser.ParseFrom(plain).Entries
            : null;

    private static LogBlock Create(RowsKey key, ulong after, MetadataCopyEnd end, RaftMessage message)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        Magic.CopyTo(header);
        BinaryPrimitives.WriteUInt64BigEndian(header[12..], after);
        BinaryPrimitives.WriteUInt64BigEndian(header[20..], end.Index);
        BinaryPrimitives.WriteUInt64BigEndian(header[28..], end.Term);
        BinaryPrimitives.WriteInt64BigEndian(header[36..], end.TimeMs);
        BinaryPrimitives.WriteUInt32BigEndian(header[44..], end.Checksum);
        RandomNumberGenerator.Fill(header[48..]);
        byte[] bytes = [.. header, .. EncryptEntries(CipherOf(key, header), message)];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(8), bytes.Length);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(4), Crc32C.Of(bytes.AsSpan(8)));
        return new LogBlock(after, end, bytes);
    }

    private static byte[] EncryptEntries(BlockCipher cipher, RaftMessage message)
    {
        int length = message.CalculateSize();
        using IMemoryOwner<byte> buffer = MemoryPool<byte>.Shared.Rent(length);
        Span<byte> plain = buffer.Memory.Span[..length];
        message.WriteTo(plain);
        return length / message.Entries.Count > CompressedEntryBytesMax
            ? cipher.EncryptUncompressed(0, 0, plain)
            : cipher.Encrypt(0, 0, plain);
    }

    private static int? LengthOf(ReadOnlySpan<byte> bytes) => bytes.Length >= HeaderBytes && bytes.StartsWith(Magic)
        && BinaryPrimitives.ReadInt32BigEndian(bytes[8..]) is > HeaderBytes and var length && length <= bytes.Length
        ? length
        : null;

    private static BlockCipher CipherOf(RowsKey key, ReadOnlySpan<byte> header)
        => new(key, Convert.ToHexStringLower(header[12..HeaderBytes]));
}
