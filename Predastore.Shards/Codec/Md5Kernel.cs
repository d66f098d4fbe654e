using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using Word = System.Runtime.Intrinsics.Vector128<uint>;

namespace Predastore.Shards.Codec;

/// <summary>
/// The blocks of MD5 (RFC 1321), for four messages in the lanes of a vector. Each step of MD5 waits for the one before,
/// so four messages take about as long as one. A state is the words A, B, C and D.
/// </summary>
internal static class Md5Kernel
{
    public const int BlockBytes = 64;
    public const int Lanes = 4;

    private const int Words = BlockBytes / sizeof(uint);

    public static readonly uint[] Sines = [.. Enumerable.Range(1, 64).Select(i => (uint)(Math.Abs(Math.Sin(i)) * (1L << 32)))];

    public static Word Start => Vector128.Create(0x67452301u, 0xefcdab89, 0x98badcfe, 0x10325476);

    /// <summary>True if this processor can run <see cref="AppendFour"/>.</summary>
    public static bool IsSupported => Sse2.IsSupported;

    /// <summary>Appends the same number of whole blocks to each of four messages.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void AppendFour(
        Span<Word> states, ReadOnlySpan<byte> w, ReadOnlySpan<byte> x, ReadOnlySpan<byte> y, ReadOnlySpan<byte> z)
    {
        Span<Word> words = stackalloc Word[Words];
        Transpose(states[0], states[1], states[2], states[3], states);
        Word a = states[0], b = states[1], c = states[2], d = states[3];
        for (int at = 0; at < w.Length; at += BlockBytes)
        {
            for (int word = 0; word < Words; word += Lanes)
            {
                int from = at + (word * sizeof(uint));
                Transpose(Load(w, from), Load(x, from), Load(y, from), Load(z, from), words[word..]);
            }

            Block(ref a, ref b, ref c, ref d, words);
        }

        Transpose(a, b, c, d, states);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Load(ReadOnlySpan<byte> bytes, int at) => Vector128.Create(bytes[at..]).AsUInt32();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Transpose(
        Word w, Word x, Word y, Word z, Span<Word> columns)
    {
        Vector128<ulong> lowWx = Sse2.UnpackLow(w, x).AsUInt64(), lowYz = Sse2.UnpackLow(y, z).AsUInt64();
        Vector128<ulong> highWx = Sse2.UnpackHigh(w, x).AsUInt64(), highYz = Sse2.UnpackHigh(y, z).AsUInt64();
        columns[3] = Sse2.UnpackHigh(highWx, highYz).AsUInt32();
        columns[2] = Sse2.UnpackLow(highWx, highYz).AsUInt32();
        columns[1] = Sse2.UnpackHigh(lowWx, lowYz).AsUInt32();
        columns[0] = Sse2.UnpackLow(lowWx, lowYz).AsUInt32();
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Block(ref Word stateA, ref Word stateB, ref Word stateC, ref Word stateD, ReadOnlySpan<Word> words)
    {
        (Word a, Word b, Word c, Word d) = (stateA, stateB, stateC, stateD);
        ReadOnlySpan<uint> sines = Sines.AsSpan(0, 64);
        words = words[..Words];
        for (int i = 0; i < 16; i += 4)
        {
            a = Step(0, a, b, c, d, words[i & 15], sines[i], 7);
            d = Step(0, d, a, b, c, words[(i + 1) & 15], sines[i + 1], 12);
            c = Step(0, c, d, a, b, words[(i + 2) & 15], sines[i + 2], 17);
            b = Step(0, b, c, d, a, words[(i + 3) & 15], sines[i + 3], 22);
        }

        for (int i = 16; i < 32; i += 4)
        {
            a = Step(1, a, b, c, d, words[((5 * i) + 1) & 15], sines[i], 5);
            d = Step(1, d, a, b, c, words[((5 * i) + 6) & 15], sines[i + 1], 9);
            c = Step(1, c, d, a, b, words[((5 * i) + 11) & 15], sines[i + 2], 14);
            b = Step(1, b, c, d, a, words[(5 * i) & 15], sines[i + 3], 20);
        }

        for (int i = 32; i < 48; i += 4)
        {
            a = Step(2, a, b, c, d, words[((3 * i) + 5) & 15], sines[i], 4);
            d = Step(2, d, a, b, c, words[((3 * i) + 8) & 15], sines[i + 1], 11);
            c = Step(2, c, d, a, b, words[((3 * i) + 11) & 15], sines[i + 2], 16);
            b = Step(2, b, c, d, a, words[((3 * i) + 14) & 15], sines[i + 3], 23);
        }

        for (int i = 48; i < 64; i += 4)
        {
            a = Step(3, a, b, c, d, words[(7 * i) & 15], sines[i], 6);
            d = Step(3, d, a, b, c, words[((7 * i) + 7) & 15], sines[i + 1], 10);
            c = Step(3, c, d, a, b, words[((7 * i) + 14) & 15], sines[i + 2], 15);
            b = Step(3, b, c, d, a, words[((7 * i) + 5) & 15], sines[i + 3], 21);
        }

        stateA += a;
        stateB += b;
        stateC += c;
        stateD += d;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Step(int round, Word a, Word b, Word c, Word d, Word word, uint sine, int bits)
        => b + Rotate(Mix(round, a + (word + Vector128.Create(sine)), b, c, d), bits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Rotate(Word x, int bits) => Avx512F.VL.IsSupported
        ? Avx512F.VL.RotateLeftVariable(x, Vector128.Create((uint)bits))
        : (x << bits) | (x >>> (32 - bits));

    // Adds the function of a round to a sum. B was computed last, so it is used last.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Mix(int round, Word sum, Word b, Word c, Word d) =>
        round == 0 ? sum + Vector128.ConditionalSelect(b, c, d)
        : round == 1 ? sum + Vector128.ConditionalSelect(d, b, c)
        : round == 2 ? sum + (c ^ d ^ b)
        : sum + ((~d | b) ^ c);
}
