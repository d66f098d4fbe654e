namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>Decodes S2 byte by byte. Null stands for invalid input.</summary>
internal static class S2Model
{
    private const int BlockBytesMax = 4 << 20;

    public static byte[]? Stream(byte[] stream)
    {
        List<byte> plain = [];
        for (int at = 0, end; at < stream.Length; at = end)
        {
            if (at + 4 > stream.Length || (end = at + 4 + (BitConverter.ToInt32(stream, at) >>> 8)) > stream.Length)
                return null;
            if (stream[at] >= 0x80)
                continue;
            byte[]? block = end < at + 8 ? null : stream[at] switch
            {
                0 => Block(stream[(at + 8)..end]),
                1 => stream[(at + 8)..end],
                _ => null,
            };
            if (block is null || !stream.AsSpan(at + 4, 4).SequenceEqual(S2Writer.Checksum(block)))
                return null;
            plain.AddRange(block);
        }

        return [.. plain];
    }

    public static byte[]? Block(byte[] block)
    {
        var input = new Queue<byte>(block);
        List<byte> plain = [];
        try
        {
            long size = Varint(input), offset = 0;
            while (size <= BlockBytesMax && input.TryDequeue(out byte tag))
            {
                long length = (tag & 3) == 1 ? ((tag >> 2) & 7) + 4 : (tag >> 2) + 1;
                if ((tag & 3) == 0)
                {
                    for (length = length > 60 ? Number(length - 60) + 1 : length; length > 0; length--)
                        plain.Add(input.Dequeue());
                    continue;
                }

                long given = (tag & 3) == 1 ? (tag >> 5 << 8) + Number(1) : Number((tag & 3) == 2 ? 2 : 4);
                if ((tag & 3) != 1 || given != 0)
                    offset = given;
                else if (length > 8)
                    length = (length == 9 ? 8 : 4 + (1 << (8 * ((int)length - 9)))) + Number(length - 8);
                if (offset == 0 || offset > plain.Count || plain.Count + length > size)
                    return null;
                for (; length > 0; length--)
                    plain.Add(plain[^(int)offset]);
            }

            return plain.Count == size ? [.. plain] : null;
        }
        catch (InvalidOperationException)
        {
            return null;
        }

        long Number(long bytes) => bytes == 0 ? 0 : input.Dequeue() + (Number(bytes - 1) << 8);
    }

    /// <summary>The last entry of an index before the first one that follows an offset. It checks nothing.</summary>
    public static (Int128 Plain, Int128 Compressed) Seek(byte[] index, long offset)
    {
        var input = new Queue<byte>(index);
        (_, _, Int128 step, Int128 count) = (Signed(), Signed(), Signed(), Signed());
        bool hasSteps = input.Dequeue() != 0;
        Int128[] errors = [.. Enumerable.Range(0, (int)count).Select(_ => hasSteps ? Signed() : 0)];
        (Int128 plain, Int128 compressed, Int128 guess) = (0, 0, step / 2);
        for (int at = 0; at < count && plain + errors[at] + (at > 0 ? step : 0) is var next && next <= offset; at++)
        {
            Int128 error = Signed();
            (plain, compressed) = (next, compressed + error + (at > 0 ? guess : 0));
            guess += at > 0 ? error / 2 : 0;
        }

        return (plain, compressed);

        Int128 Signed() => Varint(input) is var code && code % 2 == 0 ? code / 2 : ~(code / 2);
    }

    private static long Varint(Queue<byte> input, int bytesLeft = 9)
        => bytesLeft == 0 ? throw new InvalidOperationException("The number is too long.")
            : input.Dequeue() is var next && next < 0x80 ? next : next - 0x80 + (Varint(input, bytesLeft - 1) << 7);
}
