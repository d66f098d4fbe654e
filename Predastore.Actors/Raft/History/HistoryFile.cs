using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.History;

/// <summary>
/// One file of the history: the entries (After, Last] in blocks. It never changes. Its name is <c>AFTER-LAST-SECONDS.1</c>, with
/// the Unix time of its writing, and the format at the end.
/// <code>
/// block, big-endian:
/// offset size  field
///      0    4  CRC32C of the rest of the block
///      4    4  length L
///      8    8  index of its last entry
///     16    L  RaftMessage (raft.proto): cluster_id and from of the writer, log_index and log_term before the entries, entries
/// </code>
/// </summary>
internal sealed record HistoryFile(ulong After, ulong Last, long WrittenSeconds, long Bytes)
{
    /// <summary>A block is closed once it holds this much. One block becomes one append.</summary>
    public const int BlockBytes = 256 << 10;

    private const int HeaderBytes = 16;

    public string Name => string.Create(CultureInfo.InvariantCulture, $"{After:D20}-{Last:D20}-{WrittenSeconds}.1");

    /// <summary>The file that has this name; null if it is no name of this format.</summary>
    public static HistoryFile? Named(string name)
        => name.Split('-', '.') is [var first, var second, var third, "1"]
            && ulong.TryParse(first, out ulong after) && ulong.TryParse(second, out ulong last) && after < last
            && long.TryParse(third, out long seconds) && new HistoryFile(after, last, seconds, 0) is var file && file.Name == name
            ? file
            : null;

    /// <summary>Writes the entries, which follow one of the given term. Returns the length of the file.</summary>
    public static long Write(IDiskFile file, RaftMessage writer, ulong termBefore, IReadOnlyList<Entry> entries, int blockBytes)
    {
        long offset = 0;
        byte[] buffer = [];
        for (int next = 0; next < entries.Count;)
        {
            var block = new RaftMessage(writer)
            {
                LogIndex = entries[next].Index - 1,
                LogTerm = next == 0 ? termBefore : entries[next - 1].Term,
            };
            for (int filled = 0; next < entries.Count && filled < blockBytes; filled += entries[next++].CalculateSize())
                block.Entries.Add(entries[next]);
            int length = HeaderBytes + block.CalculateSize();
            if (buffer.Length < length)
                buffer = new byte[length + (length / 4)];
            Span<byte> bytes = buffer.AsSpan(0, length);
            BinaryPrimitives.WriteInt32BigEndian(bytes[4..], length - HeaderBytes);
            BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], block.Entries[^1].Index);
            block.WriteTo(bytes[HeaderBytes..]);
            BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Of(bytes[4..]));
            file.Write(offset, bytes);
            offset += length;
        }

        return offset;
    }

    /// <summary>The entries after an index, up to the end of their block.</summary>
    /// <exception cref="InvalidDataException">The file is damaged, or another replica wrote it.</exception>
    public static OldEntries Read(IDiskFile file, RaftMessage writer, ulong after)
    {
        Span<byte> header = stackalloc byte[HeaderBytes];
        for (long offset = 0; file.Read(offset, header) == HeaderBytes;)
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(header[4..]);
            if (length is <= 0 or > RaftBulk.MessageBytesMax)
                break;
            if (BinaryPrimitives.ReadUInt64BigEndian(header[8..]) > after)
                return After(after, ReadBlock(file, offset, length), writer);
            offset += HeaderBytes + length;
        }

        throw new InvalidDataException($"no block has entry {after + 1}");

        static OldEntries After(ulong after, RaftMessage block, RaftMessage writer)
        {
            if (block.ClusterId != writer.ClusterId || !writer.From.Equals(block.From))
                throw new InvalidDataException("another replica wrote it");
            if (block.LogIndex > after)
                throw new InvalidDataException($"no block has entry {after + 1}");
            int skipped = (int)(after - block.LogIndex);
            return new OldEntries(
                skipped == 0 ? block.LogTerm : block.Entries[skipped - 1].Term, [.. block.Entries.Skip(skipped)]);
        }
    }

    private static RaftMessage ReadBlock(IDiskFile file, long offset, int length)
    {
        byte[] bytes = new byte[HeaderBytes + length];
        if (file.Read(offset, bytes) != bytes.Length || BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Of(bytes.AsSpan(4)))
            throw new InvalidDataException($"the block at byte {offset} is damaged");
        return RaftMessage.Parser.ParseFrom(bytes.AsSpan(HeaderBytes));
    }
}
