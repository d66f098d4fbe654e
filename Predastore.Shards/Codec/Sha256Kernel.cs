using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Word = System.Runtime.Intrinsics.Vector256<uint>;

namespace Predastore.Shards.Codec;

/// <summary>
/// SHA-256 (FIPS 180-4) of up to eight messages of equal length, one in each lane of a vector. On a processor without SHA
/// instructions this is several times faster than hashing them one by one.
/// </summary>
public static class Sha256Kernel
{
    /// <summary>The most messages of one call.</summary>
    public const int Lanes = 8;

    private const int BlockBytes = 64;
    private const int Rounds = 64;
    private const int StateWords = 8;

    private static ReadOnlySpan<uint> InitialState =>
        [0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19];

    private static ReadOnlySpan<uint> RoundConstants =>
    [
        0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
        0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
        0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
        0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
        0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
        0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
        0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
        0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
    ];

    /// <summary>Hashes <paramref name="count"/> messages that follow each other in a buffer. It needs AVX2.</summary>
    internal static void HashTogether(ReadOnlySpan<byte> messages, int count, int length, Span<byte> digests)
    {
        Span<Word> state = stackalloc Word[StateWords];
        for (int word = 0; word < StateWords; word++)
            state[word] = Vector256.Create(InitialState[word]);
        AppendBlocks(state, messages, count, length);

        int rest = length % BlockBytes;
        int padded = rest + 1 + sizeof(long) <= BlockBytes ? BlockBytes : 2 * BlockBytes;
        Span<byte> tails = stackalloc byte[count * padded];
        tails.Clear();
        for (int lane = 0; lane < count; lane++)
        {
            Span<byte> tail = tails.Slice(lane * padded, padded);
            messages.Slice(((lane + 1) * length) - rest, rest).CopyTo(tail);
            tail[rest] = 0x80;
            BinaryPrimitives.WriteInt64BigEndian(tail[^sizeof(long)..], length * 8L);
        }

        AppendBlocks(state, tails, count, padded);
        for (int i = 0; i < count * StateWords; i++)
            BinaryPrimitives.WriteUInt32BigEndian(digests[(i * sizeof(uint))..], state[i % StateWords][i / StateWords]);
    }

    // Appends the whole blocks of each message. Lanes without a message hash zeros.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static unsafe void AppendBlocks(Span<Word> state, ReadOnlySpan<byte> messages, int count, int length)
    {
        // Aligned, so that no vector spans two cache lines.
        byte* stack = stackalloc byte[(Rounds + (2 * Lanes) + 1) * sizeof(Word)];
        var schedule = (Word*)(((nint)stack + sizeof(Word) - 1) & -sizeof(Word));
        Word* rows = schedule + Rounds;
        Vector256<byte> bigEndian = Vector256<byte>.Indices ^ Vector256.Create((byte)3);
        for (int at = 0; at + BlockBytes <= length; at += BlockBytes)
        {
            for (int lane = 0; lane < count; lane++)
            {
                ReadOnlySpan<byte> block = messages.Slice((lane * length) + at, BlockBytes);
                rows[lane] = Avx2.Shuffle(Vector256.Create(block), bigEndian).AsUInt32();
                rows[Lanes + lane] = Avx2.Shuffle(Vector256.Create(block[(BlockBytes / 2)..]), bigEndian).AsUInt32();
            }

            Transpose(rows, schedule);
            Transpose(rows + Lanes, schedule + Lanes);
            Expand(schedule);
            Compress(state, schedule);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static unsafe void Transpose(Word* rows, Word* columns)
    {
        Interleave(Avx2.UnpackLow(rows[0], rows[1]).AsUInt64(), Avx2.UnpackLow(rows[2], rows[3]).AsUInt64(),
            Avx2.UnpackLow(rows[4], rows[5]).AsUInt64(), Avx2.UnpackLow(rows[6], rows[7]).AsUInt64(), columns);
        Interleave(Avx2.UnpackHigh(rows[0], rows[1]).AsUInt64(), Avx2.UnpackHigh(rows[2], rows[3]).AsUInt64(),
            Avx2.UnpackHigh(rows[4], rows[5]).AsUInt64(), Avx2.UnpackHigh(rows[6], rows[7]).AsUInt64(), columns + 2);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static unsafe void Interleave(
        Vector256<ulong> w, Vector256<ulong> x, Vector256<ulong> y, Vector256<ulong> z, Word* columns)
    {
        Word lowWx = Avx2.UnpackLow(w, x).AsUInt32(), lowYz = Avx2.UnpackLow(y, z).AsUInt32();
        Word highWx = Avx2.UnpackHigh(w, x).AsUInt32(), highYz = Avx2.UnpackHigh(y, z).AsUInt32();
        columns[0] = Avx2.Permute2x128(lowWx, lowYz, 0x20);
        columns[1] = Avx2.Permute2x128(highWx, highYz, 0x20);
        columns[4] = Avx2.Permute2x128(lowWx, lowYz, 0x31);
        columns[5] = Avx2.Permute2x128(highWx, highYz, 0x31);
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static unsafe void Expand(Word* schedule)
    {
        for (Word* w = schedule + 16; w < schedule + Rounds; w++)
        {
            Word x = w[-15], y = w[-2];
            *w = w[-16] + w[-7] + Xor(Rotate(x, 7), Rotate(x, 18), x >>> 3) + Xor(Rotate(y, 17), Rotate(y, 19), y >>> 10);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static unsafe void Compress(Span<Word> state, Word* schedule)
    {
        Word a = state[0], b = state[1], c = state[2], d = state[3], e = state[4], f = state[5], g = state[6], h = state[7];
        fixed (uint* constants = RoundConstants)
        {
            for (uint* k = constants; k < constants + Rounds; k += 4, schedule += 4)
            {
                Round(a, b, c, ref d, e, f, g, ref h, schedule[0] + Vector256.Create(k[0]));
                Round(h, a, b, ref c, d, e, f, ref g, schedule[1] + Vector256.Create(k[1]));
                Round(g, h, a, ref b, c, d, e, ref f, schedule[2] + Vector256.Create(k[2]));
                Round(f, g, h, ref a, b, c, d, ref e, schedule[3] + Vector256.Create(k[3]));
                (a, e) = (e, a);
                (b, f) = (f, b);
                (c, g) = (g, c);
                (d, h) = (h, d);
            }
        }

        (state[0], state[1], state[2], state[3]) = (state[0] + a, state[1] + b, state[2] + c, state[3] + d);
        (state[4], state[5], state[6], state[7]) = (state[4] + e, state[5] + f, state[6] + g, state[7] + h);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Round(Word a, Word b, Word c, ref Word d, Word e, Word f, Word g, ref Word h, Word input)
    {
        Word sum = h + input + Vector256.ConditionalSelect(e, f, g) + Xor(Rotate(e, 6), Rotate(e, 11), Rotate(e, 25));
        d += sum;
        h = sum + Vector256.ConditionalSelect(b ^ c, a, b) + Xor(Rotate(a, 2), Rotate(a, 13), Rotate(a, 22));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Xor(Word x, Word y, Word z) => x ^ y ^ z;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Rotate(Word x, [ConstantExpected] byte bits)
        => Avx512F.VL.IsSupported ? Avx512F.VL.RotateRight(x, bits) : (x >>> bits) | (x << (32 - bits));
}
