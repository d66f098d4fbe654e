using System.Numerics;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>Writes an S2 stream of random literals and copies, and keeps the bytes that it stands for.</summary>
internal sealed class S2Writer(Random random)
{
    public List<byte> Plain { get; } = [];

    public List<byte> Stream { get; } = [0xff, 6, 0, 0, .. "S2sTwO"u8];

    /// <summary>Where each chunk with data starts.</summary>
    public List<(long Plain, long Compressed)> Chunks { get; } = [];

    public static byte[] Number(long value, int bytes) => BitConverter.GetBytes(value)[..bytes];

    public static byte[] Varint(long value) => value < 0x80 ? [(byte)value] : [(byte)(value | 0x80), .. Varint(value >> 7)];

    public static byte[] Signed(params IEnumerable<long> values)
        => [.. values.SelectMany(value => Varint((value << 1) ^ (value >> 63)))];

    public static byte[] Checksum(ReadOnlySpan<byte> plain)
    {
        uint crc = uint.MaxValue;
        foreach (byte one in plain)
            crc = BitOperations.Crc32C(crc, one);
        return Number(((~crc >> 15) | (~crc << 17)) + 0xa282ead8, 4);
    }

    public static byte[] Chunk(int type, byte[] body) => [(byte)type, .. Number(body.Length, 3), .. body];

    /// <summary>A seek index. It has the plain offsets only if they are not the multiples of the step.</summary>
    public static byte[] Index(IReadOnlyList<(long Plain, long Compressed)> entries, long step)
    {
        long[] plain = [.. entries.Select((entry, at) => entry.Plain - (at == 0 ? 0 : entries[at - 1].Plain + step))];
        List<long> compressed = [.. entries.Take(1).Select(entry => entry.Compressed)];
        for (long at = 1, guess = step / 2; at < entries.Count; guess += compressed[^1] / 2, at++)
            compressed.Add(entries[(int)at].Compressed - entries[(int)at - 1].Compressed - guess);
        bool isRegular = plain.All(error => error == 0);
        return [.. Signed(0, -1, step, entries.Count), (byte)(isRegular ? 0 : 1), .. Signed(isRegular ? [] : plain),
            .. Signed(compressed)];
    }

    /// <summary>A compressed block with every kind of tag that fits.</summary>
    public static (byte[] Plain, byte[] Block) Block(Random random, int size)
    {
        List<byte> plain = [], block = [.. Varint(size)];
        for (int offset = 0; size - plain.Count is > 0 and int left;)
        {
            int kind = plain.Count == 0 ? 0 : random.Next(5), length;
            if (kind == 1 && left >= 4)
            {
                (offset, length) = (Between(1, Math.Min(plain.Count, 2047)), Between(4, Math.Min(left, 11)));
                block.AddRange((byte)((offset >> 8 << 5) | ((length - 4) << 2) | 1), (byte)offset);
            }
            else if (kind is 2 or 3)
            {
                (offset, length) = (Between(1, kind == 2 ? Math.Min(plain.Count, 65535) : plain.Count), Between(1, 64));
                length = Math.Min(length, left);
                block.AddRange([(byte)(((length - 1) << 2) | kind), .. Number(offset, kind == 2 ? 2 : 4)]);
            }
            else if (kind == 4 && left >= 4 && offset > 0)
            {
                (int bytes, int least, int most) = random.Pick(
                    new[] { (0, 4, 8), (1, 8, 263), (2, 260, 65_795), (3, 65_540, 1 << 22) }.Where(form => form.Item2 <= left)
                        .ToArray());
                length = Between(least, Math.Min(left, most));
                block.AddRange([(byte)(((bytes == 0 ? length - 4 : 4 + bytes) << 2) | 1), 0, .. Number(length - least, bytes)]);
            }
            else
            {
                int bytes = random.Next(5);
                length = Between(1, Math.Min(left, bytes switch { 0 => 60, 1 => 256, 2 => 65_536, _ => 66_000 }));
                byte[] literal = random.Bytes(length);
                block.AddRange([(byte)((bytes == 0 ? length - 1 : 59 + bytes) << 2), .. Number(length - 1, bytes)]);
                block.AddRange(literal);
                plain.AddRange(literal);
                continue;
            }

            for (; length > 0; length--)
                plain.Add(plain[^offset]);
        }

        return ([.. plain], [.. block]);

        int Between(int least, int most) => random.Pick(least, most, random.Next(least, most + 1), Math.Min(most, least + 2));
    }

    /// <summary>Adds a block, compressed or not, and sometimes a chunk that readers skip.</summary>
    public S2Writer Add(int size)
    {
        (byte[] plain, byte[] block) = Block(random, size);
        bool isCompressed = random.Next(4) > 0;
        Chunks.Add((Plain.Count, Stream.Count));
        Stream.AddRange(Chunk(isCompressed ? 0 : 1, [.. Checksum(plain), .. isCompressed ? block : plain]));
        Plain.AddRange(plain);
        if (random.Next(4) == 0)
            Stream.AddRange(Chunk(random.Pick(0x80, 0x99, 0xfe), random.Bytes(random.Next(300))));
        return this;
    }
}
