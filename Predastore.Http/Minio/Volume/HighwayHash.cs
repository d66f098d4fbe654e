using System.Buffers.Binary;
using System.Numerics;

namespace Predastore.Http.Minio.Volume;

/// <summary>Google's HighwayHash with a 256-bit result. MinIO uses it as the bitrot checksum of each block.</summary>
internal static class HighwayHash
{
    /// <summary>The size of a key, of a result, and of a packet of input.</summary>
    public const int SizeBytes = 32;

    public static byte[] Hash(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data)
    {
        var low = new Half(
            new Lane(Word(key, 0), 0xdbe6d5d5fe4cce2f, 0x3bd39e10cb0ef593),
            new Lane(Word(key, 1), 0xa4093822299f31d0, 0xc0acf169b5f18a8c));
        var high = new Half(
            new Lane(Word(key, 2), 0x13198a2e03707344, 0xbe5466cf34e90c6c),
            new Lane(Word(key, 3), 0x243f6a8885a308d3, 0x452821e638d01377));
        for (; data.Length >= SizeBytes; data = data[SizeBytes..])
        {
            low.Update(Word(data, 0), Word(data, 1));
            high.Update(Word(data, 2), Word(data, 3));
        }

        if (!data.IsEmpty)
        {
            byte[] packet = Pad(data);
            low.UpdateLast(Word(packet, 0), Word(packet, 1), data.Length);
            high.UpdateLast(Word(packet, 2), Word(packet, 3), data.Length);
        }

        for (int round = 0; round < 10; round++)
        {
            (ulong first, ulong second) = (low.Even.V0, low.Odd.V0);
            low.Update(Swap(high.Even.V0), Swap(high.Odd.V0));
            high.Update(Swap(first), Swap(second));
        }

        byte[] hash = new byte[SizeBytes];
        low.Reduce(hash);
        high.Reduce(hash.AsSpan(16));
        return hash;
    }

    private static ulong Word(ReadOnlySpan<byte> bytes, int index)
        => BinaryPrimitives.ReadUInt64LittleEndian(bytes[(index * 8)..]);

    private static ulong Swap(ulong value) => BitOperations.RotateLeft(value, 32);

    private static byte[] Pad(ReadOnlySpan<byte> rest)
    {
        byte[] packet = new byte[SizeBytes];
        int whole = rest.Length & ~3;
        rest[..whole].CopyTo(packet);
        if (rest.Length >= 16)
            rest[^4..].CopyTo(packet.AsSpan(28));
        else if (rest[whole..] is { Length: > 0 } tail)
            (packet[16], packet[17], packet[18]) = (tail[0], tail[tail.Length / 2], tail[^1]);
        return packet;
    }

    private struct Lane(ulong key, ulong seed0, ulong seed1)
    {
        public ulong V0 = seed0 ^ key, V1 = seed1 ^ Swap(key), Mul0 = seed0, Mul1 = seed1;

        public void Multiply(ulong input)
        {
            V1 += Mul0 + input;
            Mul0 ^= (uint)V1 * (V0 >> 32);
            V0 += Mul1;
            Mul1 ^= (uint)V0 * (V1 >> 32);
        }

        public void AddLength(int length)
        {
            V0 += (ulong)length * 0x1_0000_0001;
            V1 = ((ulong)BitOperations.RotateLeft((uint)(V1 >> 32), length) << 32) | BitOperations.RotateLeft((uint)V1, length);
        }
    }

    // Two of the four lanes. The halves mix only in the final rounds.
    private struct Half(Lane even, Lane odd)
    {
        public Lane Even = even, Odd = odd;

        public void Update(ulong first, ulong second)
        {
            Even.Multiply(first);
            Odd.Multiply(second);
            ZipperMerge(Even.V1, Odd.V1, ref Even.V0, ref Odd.V0);
            ZipperMerge(Even.V0, Odd.V0, ref Even.V1, ref Odd.V1);
        }

        public void UpdateLast(ulong first, ulong second, int length)
        {
            Even.AddLength(length);
            Odd.AddLength(length);
            Update(first, second);
        }

        public readonly void Reduce(Span<byte> output)
        {
            var upper = new UInt128((Odd.V1 + Odd.Mul1) & (ulong.MaxValue >> 2), Even.V1 + Even.Mul1);
            var lower = new UInt128(Odd.V0 + Odd.Mul0, Even.V0 + Even.Mul0);
            BinaryPrimitives.WriteUInt128LittleEndian(output, lower ^ (upper << 1) ^ (upper << 2));
        }

        private static void ZipperMerge(ulong a, ulong b, ref ulong first, ref ulong second)
        {
            const ulong B1 = 0xff00, B2 = B1 << 8, B3 = B2 << 8, B4 = B3 << 8, B5 = B4 << 8, B6 = B5 << 8, B7 = B6 << 8;
            first += (((a & B3) | (b & B4)) >> 24) | (((a & B5) | (b & B6)) >> 16) | (a & B2) | ((a & B1) << 32)
                | ((b & B7) >> 8) | (a << 56);
            second += (((b & B3) | (a & B4)) >> 24) | (b & B2) | ((b & B5) >> 16) | ((b & B1) << 24) | ((a & B6) >> 8)
                | ((b & 0xff) << 48) | (a & B7);
        }
    }
}
