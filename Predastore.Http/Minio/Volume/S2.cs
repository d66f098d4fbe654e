using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using Predastore.Shards;
using Predastore.Shards.Codec;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Decompresses S2, which is Snappy's stream format with larger blocks, and with copies that repeat the last offset. Members
/// throw <see cref="InvalidDataException"/>.
/// <code>
/// chunk   type (1 byte), length (3 bytes, little-endian), body
///   0     a masked CRC-32C of the plain bytes (4 bytes), and a compressed block
///   1     the same, and the plain bytes
///   0x80+ skipped: the stream's identifier, padding, an index
/// block   the plain length as a varint, and then literals and copies. The low two bits of their first byte are the kind
/// </code>
/// </summary>
internal static class S2
{
    public const int BlockBytesMax = 4 << 20, ChunkBytesMax = BlockBytesMax + (BlockBytesMax / 4), IndexEntriesMax = 1 << 16;

    /// <summary>Above any offset in a part, and low enough that no sum of offsets overflows.</summary>
    public const long IndexOffsetMax = 1L << 46;

    private const int CrcBytes = 4;

    /// <summary>The blocks of a stream, from the start of any chunk on.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> DecodeAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> stream, [EnumeratorCancellation] CancellationToken cancel = default)
    {
        await using var input = new PieceReader(stream);
        byte[] head = new byte[4], chunk = [], plain = [];
        try
        {
            while (await input.FillAsync(cancel))
            {
                await input.TakeAsync(head, cancel);
                int length = (int)(BinaryPrimitives.ReadUInt32LittleEndian(head) >> 8);
                if (head[0] >= 0x80)
                {
                    await input.SkipAsync(length, cancel);
                    continue;
                }

                Require(head[0] <= 1 && length is >= CrcBytes and <= ChunkBytesMax, "it has an invalid S2 chunk");
                await input.TakeAsync(Grow(ref chunk, length), cancel);
                Memory<byte> body = chunk.AsMemory(CrcBytes..length);
                Memory<byte> block = head[0] == 1 ? body : Grow(ref plain, PlainLength(body.Span, out _));
                Require(block.Length <= BlockBytesMax, "an S2 block is too large");
                if (head[0] == 0)
                    DecodeBlock(body.Span, block.Span);
                Require(MaskedCrc(block.Span) == BinaryPrimitives.ReadUInt32LittleEndian(chunk), "an S2 checksum is wrong");
                yield return block;
            }
        }
        finally
        {
            Release(chunk);
            Release(plain);
        }
    }

    /// <summary>The last chunk that an index lists at or before a plain offset.</summary>
    /// <param name="index">Signed varints: two sizes, the usual step, the count; a flag; the plain and the compressed
    /// steps.</param>
    /// <param name="offset">The plain offset.</param>
    public static (long Plain, long Compressed) Seek(ReadOnlySpan<byte> index, long offset)
    {
        _ = (Signed(ref index), Signed(ref index));
        (long step, long count) = (Signed(ref index), Signed(ref index));
        Require(
            step is >= 0 and <= int.MaxValue && count is >= 0 and <= IndexEntriesMax && count < index.Length && index[0] <= 1,
            "its S2 index is invalid");
        bool hasPlainSteps = index[0] == 1;
        index = index[1..];
        long[] plain = new long[count];
        for (int at = 0; at < count; at++)
            plain[at] = (hasPlainSteps ? Signed(ref index) : 0) + (at == 0 ? 0 : plain[at - 1] + step);
        (long Plain, long Compressed) found = (0, 0);
        for (long at = 0, compressed = 0, guess = step / 2; at < count && plain[at] <= offset; at++)
        {
            long error = Signed(ref index);
            (compressed, guess) = at == 0 ? (error, guess) : (compressed + guess + error, guess + (error / 2));
            Require(
                plain[at] >= found.Plain && compressed >= found.Compressed && compressed <= IndexOffsetMax,
                "its S2 index is invalid");
            found = (plain[at], compressed);
        }

        return found;
    }

    public static int PlainLength(ReadOnlySpan<byte> block, out int lengthBytes)
    {
        ReadOnlySpan<byte> rest = block;
        ulong length = Varint(ref rest);
        lengthBytes = block.Length - rest.Length;
        return length <= BlockBytesMax ? (int)length : throw new InvalidDataException("an S2 block is too large");
    }

    /// <param name="block">The compressed block.</param>
    /// <param name="output">Has its <see cref="PlainLength"/>.</param>
    public static void DecodeBlock(ReadOnlySpan<byte> block, Span<byte> output)
    {
        _ = PlainLength(block, out int lengthBytes);
        block = block[lengthBytes..];
        (int written, long offset) = (0, 0);
        while (!block.IsEmpty)
        {
            (int kind, int high) = (block[0] & 3, block[0] >> 2);
            block = block[1..];
            long length = high + 1;
            if (kind == 0)
            {
                length = high < 60 ? length : Number(ref block, high - 59) + 1;
                Require(length <= block.Length && length <= output.Length - written, "an S2 literal is invalid");
                block[..(int)length].CopyTo(output[written..]);
                block = block[(int)length..];
            }
            else
            {
                if (kind > 1)
                    offset = Number(ref block, kind == 2 ? 2 : 4);
                else
                    (offset, length) = ShortCopy(ref block, high, offset);
                Require(offset > 0 && offset <= written && length <= output.Length - written, "an S2 copy is invalid");
                Copy(output[(written - (int)offset)..(written + (int)length)], (int)offset);
            }

            written += (int)length;
        }

        Require(written == output.Length, "an S2 block has the wrong size");
    }

    public static uint MaskedCrc(ReadOnlySpan<byte> plain)
    {
        var crc = Crc.Start(CrcKind.Crc32C);
        crc.Append(plain);
        return uint.RotateRight((uint)crc.Value, 15) + 0xa282ead8;
    }

    // The offset 0 repeats the last one, and then the three highest lengths say that more bytes of length follow.
    private static (long Offset, long Length) ShortCopy(ref ReadOnlySpan<byte> block, int high, long lastOffset)
    {
        (long offset, int length) = ((high >> 3 << 8) + Number(ref block, 1), (high & 7) + 4);
        return offset > 0 ? (offset, length) : (lastOffset, length switch
        {
            9 => Number(ref block, 1) + 8,
            10 => Number(ref block, 2) + 260,
            11 => Number(ref block, 3) + 65540,
            _ => length,
        });
    }

    // Repeats the first bytes of a range until it is full.
    private static void Copy(Span<byte> range, int period)
    {
        for (int filled = period, count; filled < range.Length; filled += count)
            range[..(count = Math.Min(filled, range.Length - filled))].CopyTo(range[filled..]);
    }

    private static long Number(ref ReadOnlySpan<byte> bytes, int count)
    {
        Require(count <= bytes.Length, "an S2 block is cut off");
        long number = 0;
        for (int at = 0; at < count; at++)
            number |= (long)bytes[at] << (8 * at);
        bytes = bytes[count..];
        return number;
    }

    private static long Signed(ref ReadOnlySpan<byte> bytes) => Varint(ref bytes) is var code and < 1UL << 48
        ? (long)(code >> 1) ^ -(long)(code & 1)
        : throw new InvalidDataException("its S2 index is invalid");

    private static ulong Varint(ref ReadOnlySpan<byte> bytes)
    {
        ulong value = 0;
        for (int shift = 0; shift < 63; shift += 7)
        {
            long next = Number(ref bytes, 1);
            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return value;
        }

        throw new InvalidDataException("an S2 number is too long");
    }

    private static Memory<byte> Grow(ref byte[] buffer, int length)
    {
        if (buffer.Length < length)
        {
            Release(buffer);
            buffer = TransferArrays.Pool.Rent(length);
        }

        return buffer.AsMemory(0, length);
    }

    private static void Release(byte[] buffer)
    {
        if (buffer.Length > 0)
            TransferArrays.Pool.Return(buffer);
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
            throw new InvalidDataException(problem);
    }
}
