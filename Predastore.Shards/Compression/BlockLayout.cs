using System.Buffers.Binary;
using Predastore.Shards.Codec;

namespace Predastore.Shards.Compression;

/// <summary>
/// The format of a compressed object or part. Each block holds 256 KiB of it, the last one the rest, and is decoded by itself.
/// Numbers are little-endian.
/// <code>
/// stored   | block 0 | block 1 | ... | index |
/// block    4 bytes: length of the payload; 4 bytes: checksum; payload
/// payload  the logical bytes if it is as long as they are, otherwise a zstd frame
/// index    8 bytes for each block but the first: its offset
/// </code>
/// The checksum is the CRC-32C of the block's number (8 bytes) and its logical bytes. So it also reveals a fault of the
/// decompressor, and an index that points to another block.
/// </summary>
/// <param name="Size">The logical bytes; at least one.</param>
/// <param name="StoredSize">The bytes of all blocks and the index.</param>
public readonly record struct BlockLayout(long Size, long StoredSize)
{
    public const int BlockBytes = 256 << 10, HeaderBytes = 8, IndexEntryBytes = 8;

    public long Blocks => ((Size - 1) / BlockBytes) + 1;

    /// <summary>Where the last block ends.</summary>
    public long IndexOffset => StoredSize - ((Blocks - 1) * IndexEntryBytes);

    /// <summary>The logical bytes of a block.</summary>
    public int SizeOf(long block) => (int)Math.Min(BlockBytes, Size - (block * BlockBytes));

    /// <summary>Finds the stored bytes of consecutive blocks. The start and the end of the data need no index entry.</summary>
    /// <param name="first">The first block.</param>
    /// <param name="end">The block after the last one.</param>
    /// <param name="read">Fills a buffer with the stored bytes at an offset.</param>
    /// <exception cref="InvalidDataException">The index is corrupted.</exception>
    public async Task<(long Start, long End)> LocateAsync(long first, long end, Func<long, Memory<byte>, Task> read)
    {
        const int EntriesPerReadMax = 1024;
        if (IndexOffset <= 0)
            throw new InvalidDataException("the compressed data is too short for its index");
        if (first == 0 && end == Blocks)
            return (0, IndexOffset);

        (long low, long high) = (first > 0 ? first : end, end < Blocks ? end : first);
        bool isOneRead = high - low < EntriesPerReadMax;
        byte[] entries = new byte[(isOneRead ? high - low + 1 : 2) * IndexEntryBytes];
        await read(EntryOffset(low), entries).ConfigureAwait(false);
        if (!isOneRead)
            await read(EntryOffset(high), entries.AsMemory(IndexEntryBytes)).ConfigureAwait(false);

        long from = first > 0 ? BinaryPrimitives.ReadInt64LittleEndian(entries) : 0;
        long to = end < Blocks ? BinaryPrimitives.ReadInt64LittleEndian(entries.AsSpan(^IndexEntryBytes)) : IndexOffset;
        return from >= 0 && from < to && to <= IndexOffset
            ? (from, to)
            : throw new InvalidDataException($"the index of compressed block {first} is corrupted");
    }

    internal static uint ChecksumOf(long block, ReadOnlySpan<byte> logical)
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(number, block);
        var crc = Crc.Start(CrcKind.Crc32C);
        crc.Append(number);
        crc.Append(logical);
        return (uint)crc.Value;
    }

    private long EntryOffset(long block) => IndexOffset + ((block - 1) * IndexEntryBytes);
}
