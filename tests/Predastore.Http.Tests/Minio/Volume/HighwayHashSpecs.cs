using System.Runtime.Intrinsics;
using System.Security.Cryptography;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class HighwayHashSpecs
{
    private static readonly byte[] Counting = [.. Enumerable.Range(0, 131).Select(number => (byte)number)];

    private static readonly int[] Zipper = [3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7];

    [Fact]
    public void Each_length_of_the_last_packet_should_give_its_known_hash()
    {
        byte[] hashes = [.. Counting.SelectMany(length => HighwayHash.Hash(Counting.AsSpan(0, 32), Counting.AsSpan(0, length)))];

        Assert.Equal("f574c8c22a4844dd1f35c713730146d9ff1487b9ccbeaeb3f41d75453123da41", Convert.ToHexStringLower(hashes[..32]));
        Assert.Equal(
            "0b13cf59ff7afae1c57caab517b43fa6cf91a79c21517455d99c50e03370ddfa",
            Convert.ToHexStringLower(SHA256.HashData(hashes)));
    }

    [Fact]
    public void Small_shards_of_MinIO_should_start_with_their_hash()
    {
        byte[][] shards = [.. MinioSample.All.SelectMany(sample => sample.Files)
            .Where(file => file.Key.Contains("/part.", StringComparison.Ordinal) && file.Value.Length < 1000)
            .Select(file => file.Value)];

        Assert.Equal(32, shards.Length);
        Assert.All(shards, shard => Assert.Equal(shard[..32], HighwayHash.OfBlock(shard.AsSpan(32))));
    }

    [Fact]
    public void Vectors_should_give_the_hash_of_scalar_arithmetic() => Rounds.Check(200, random =>
    {
        (byte[] key, byte[] data) = (random.Bytes(32), random.Bytes(random.Next(random.Pick(70, 1000))));
        int start = random.Next(Math.Min(data.Length, 16));

        Assert.Equal(Scalar(key, data[start..]), HighwayHash.Hash(key, data.AsSpan(start)));
    });

    [Fact]
    public void Product_without_SSE2_should_be_that_of_scalar_arithmetic() => Rounds.Check(200, random =>
    {
        ulong[] lanes = Lanes(random.Bytes(32));

        Assert.Equal(
            Vector128.Create(Product(lanes[0], lanes[2]), Product(lanes[1], lanes[3])),
            HighwayHash.PortableProduct(Vector128.Create(lanes[0], lanes[1]), Vector128.Create(lanes[2], lanes[3])));
    });

    private static ulong Product(ulong low, ulong high) => (uint)low * (high >> 32);

    private static ulong[] Lanes(byte[] bytes) => [.. bytes.Chunk(8).Select(lane => BitConverter.ToUInt64(lane))];

    private static byte[] Scalar(byte[] key, byte[] data)
    {
        ulong[] mul0 = [0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0, 0x13198a2e03707344, 0x243f6a8885a308d3];
        ulong[] mul1 = [0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c, 0xbe5466cf34e90c6c, 0x452821e638d01377];
        ulong[] v0 = [.. mul0.Zip(Lanes(key), (seed, lane) => seed ^ lane)];
        ulong[] v1 = [.. mul1.Zip(Lanes(key), (seed, lane) => seed ^ ulong.RotateLeft(lane, 32))];
        foreach (byte[] packet in data.Chunk(32))
            Update(Lanes(packet.Length == 32 ? packet : Last(packet)));
        for (int round = 0; round < 10; round++)
            Update([.. new[] { 2, 3, 0, 1 }.Select(lane => ulong.RotateLeft(v0[lane], 32))]);
        return [.. Reduce(0), .. Reduce(2)];

        void Update(ulong[] input)
        {
            for (int lane = 0; lane < 4; lane++)
            {
                v1[lane] += mul0[lane] + input[lane];
                mul0[lane] ^= Product(v1[lane], v0[lane]);
                v0[lane] += mul1[lane];
                mul1[lane] ^= Product(v0[lane], v1[lane]);
            }

            foreach ((ulong[] from, ulong[] to) in new[] { (v1, v0), (v0, v1) })
            {
                for (int at = 0; at < 32; at++)
                    to[at / 8] += (ulong)(byte)(from[(at / 16 * 2) + (Zipper[at % 16] / 8)] >> (Zipper[at % 16] * 8)) << (at * 8);
            }
        }

        byte[] Last(byte[] rest)
        {
            int size = rest.Length, whole = size / 4 * 4;
            for (int lane = 0; lane < 4; lane++)
            {
                v0[lane] += ((ulong)size << 32) + (ulong)size;
                v1[lane] = ((ulong)uint.RotateLeft((uint)(v1[lane] >> 32), size) << 32) | uint.RotateLeft((uint)v1[lane], size);
            }

            byte[] packet = [.. rest[..whole], .. new byte[32 - whole]];
            if (size >= 16)
                rest[^4..].CopyTo(packet, 28);
            else if (size > whole)
                (packet[16], packet[17], packet[18]) = (rest[whole], rest[(whole + size) / 2], rest[^1]);
            return packet;
        }

        byte[] Reduce(int lane)
        {
            (ulong a2, ulong a3) = (v1[lane] + mul1[lane], (v1[lane + 1] + mul1[lane + 1]) << 2 >> 2);
            return
            [
                .. BitConverter.GetBytes((v0[lane] + mul0[lane]) ^ (a2 << 1) ^ (a2 << 2)),
                .. BitConverter.GetBytes((v0[lane + 1] + mul0[lane + 1]) ^ (a3 << 1) ^ (a2 >> 63) ^ (a3 << 2) ^ (a2 >> 62)),
            ];
        }
    }
}
