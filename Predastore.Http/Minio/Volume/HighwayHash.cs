using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Predastore.Http.Minio.Volume;

/// <summary>Google's HighwayHash with a 256-bit result. MinIO uses it as the bit rot checksum of each block.</summary>
internal static class HighwayHash
{
    /// <summary>The size of a key, of a result, and of a packet of input.</summary>
    public const int SizeBytes = 32;

    // The format defines the key as the hash of the first 100 decimals of pi.
    private static readonly byte[] BitRotKey = Hash(
        new byte[SizeBytes],
        "1415926535897932384626433832795028841971693993751058209749445923078164062862089986280348253421170679"u8);

    /// <summary>The checksum that precedes a block in a part file.</summary>
    public static byte[] OfBlock(ReadOnlySpan<byte> block) => Hash(BitRotKey, block);

    public static byte[] Hash(ReadOnlySpan<byte> key, ReadOnlySpan<byte> data)
    {
        var low = new Half(Lanes(key), Vector128.Create(0xdbe6d5d5fe4cce2f, 0xa4093822299f31d0),
            Vector128.Create(0x3bd39e10cb0ef593, 0xc0acf169b5f18a8c));
        var high = new Half(Lanes(key[16..]), Vector128.Create(0x13198a2e03707344, 0x243f6a8885a308d3UL),
            Vector128.Create(0xbe5466cf34e90c6c, 0x452821e638d01377));
        for (; data.Length >= SizeBytes; data = data[SizeBytes..])
        {
            low.Update(Lanes(data));
            high.Update(Lanes(data[16..]));
        }

        if (!data.IsEmpty)
        {
            byte[] packet = Pad(data);
            low.UpdateLast(Lanes(packet), data.Length);
            high.UpdateLast(Lanes(packet.AsSpan(16)), data.Length);
        }

        for (int round = 0; round < 10; round++)
        {
            Vector128<ulong> before = low.V0;
            low.Update(Swap(high.V0));
            high.Update(Swap(before));
        }

        byte[] hash = new byte[SizeBytes];
        low.Reduce(hash);
        high.Reduce(hash.AsSpan(16));
        return hash;
    }

    /// <summary>The low half of each lane times the high half of the other's, on processors without SSE2.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<ulong> PortableProduct(Vector128<ulong> low, Vector128<ulong> high)
        => (low & Vector128.Create((ulong)uint.MaxValue)) * (high >>> 32);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<ulong> Lanes(ReadOnlySpan<byte> bytes) => Vector128.Create(bytes).AsUInt64();

    private static Vector128<ulong> Swap(Vector128<ulong> lanes) => (lanes << 32) | (lanes >>> 32);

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

    // Two of the four lanes. The halves mix only in the final rounds.
    private struct Half(Vector128<ulong> key, Vector128<ulong> seed0, Vector128<ulong> seed1)
    {
        public Vector128<ulong> V0 = seed0 ^ key;

        private Vector128<ulong> _v1 = seed1 ^ Swap(key), _mul0 = seed0, _mul1 = seed1;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void Update(Vector128<ulong> input)
        {
            _v1 += _mul0 + input;
            _mul0 ^= LowTimesHigh(_v1, V0);
            V0 += _mul1;
            _mul1 ^= LowTimesHigh(V0, _v1);
            V0 += Zipper(_v1);
            _v1 += Zipper(V0);
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public void UpdateLast(Vector128<ulong> input, int length)
        {
            V0 += Vector128.Create((ulong)length * 0x1_0000_0001);
            _v1 = ((_v1.AsUInt32() << length) | (_v1.AsUInt32() >>> (32 - length))).AsUInt64();
            Update(input);
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly void Reduce(Span<byte> output)
        {
            (Vector128<ulong> first, Vector128<ulong> second) = (V0 + _mul0, _v1 + _mul1);
            var upper = new UInt128(second[1] & (ulong.MaxValue >> 2), second[0]);
            BinaryPrimitives.WriteUInt128LittleEndian(output, new UInt128(first[1], first[0]) ^ (upper << 1) ^ (upper << 2));
        }

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        private static Vector128<ulong> LowTimesHigh(Vector128<ulong> low, Vector128<ulong> high) => Sse2.IsSupported
            ? Sse2.Multiply(low.AsUInt32(), (high >>> 32).AsUInt32())
            : PortableProduct(low, high);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        private static Vector128<ulong> Zipper(Vector128<ulong> lanes) => Vector128.Shuffle(
            lanes.AsByte(), Vector128.Create((byte)3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7)).AsUInt64();
    }
}
