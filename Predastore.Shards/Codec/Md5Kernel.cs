using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Predastore.Shards.Codec;

/// <summary>
/// The blocks of MD5 (RFC 1321), for one message or for four in the lanes of a vector. Each step of MD5 waits for the one before,
/// so four messages take about as long as one. A state is the words A, B, C and D.
/// </summary>
internal static class Md5Kernel
{
    public const int BlockBytes = 64;
    public const int Lanes = 4;

    private const int Words = BlockBytes / sizeof(uint);

    private static readonly uint[] Sines = [.. Enumerable.Range(1, 64).Select(i => (uint)(Math.Abs(Math.Sin(i)) * (1L << 32)))];

    private interface IWords<T>
    {
        static abstract T Of(uint word);

        static abstract T Add(T x, T y);

        static abstract T Rotate(T x, int bits);

        // Adds the function of a round to a sum. B was computed last, so it is used last.
        static abstract T Mix(int round, T sum, T b, T c, T d);
    }

    public static Vector128<uint> Start => Vector128.Create(0x67452301u, 0xefcdab89, 0x98badcfe, 0x10325476);

    /// <summary>True if this processor can run <see cref="AppendFour"/>.</summary>
    public static bool IsSupported => Sse2.IsSupported;

    /// <summary>The state of one message after some whole blocks.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static Vector128<uint> Append(Vector128<uint> state, ReadOnlySpan<byte> blocks)
    {
        (uint a, uint b, uint c, uint d) = (state[0], state[1], state[2], state[3]);
        for (ReadOnlySpan<uint> words = MemoryMarshal.Cast<byte, uint>(blocks); !words.IsEmpty; words = words[Words..])
            Block<uint, One>(ref a, ref b, ref c, ref d, words[..Words]);
        return Vector128.Create(a, b, c, d);
    }

    /// <summary>Appends the same number of whole blocks to each of four messages.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void AppendFour(
        Span<Vector128<uint>> states, ReadOnlySpan<byte> w, ReadOnlySpan<byte> x, ReadOnlySpan<byte> y, ReadOnlySpan<byte> z)
    {
        Span<Vector128<uint>> words = stackalloc Vector128<uint>[Words];
        Transpose(states[0], states[1], states[2], states[3], states);
        Vector128<uint> a = states[0], b = states[1], c = states[2], d = states[3];
        for (int at = 0; at < w.Length; at += BlockBytes)
        {
            for (int word = 0; word < Words; word += Lanes)
            {
                int from = at + (word * sizeof(uint));
                Transpose(Load(w, from), Load(x, from), Load(y, from), Load(z, from), words[word..]);
            }

            Block<Vector128<uint>, Four>(ref a, ref b, ref c, ref d, words);
        }

        Transpose(a, b, c, d, states);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector128<uint> Load(ReadOnlySpan<byte> bytes, int at) => Vector128.Create(bytes[at..]).AsUInt32();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Transpose(
        Vector128<uint> w, Vector128<uint> x, Vector128<uint> y, Vector128<uint> z, Span<Vector128<uint>> columns)
    {
        Vector128<ulong> lowWx = Sse2.UnpackLow(w, x).AsUInt64(), lowYz = Sse2.UnpackLow(y, z).AsUInt64();
        Vector128<ulong> highWx = Sse2.UnpackHigh(w, x).AsUInt64(), highYz = Sse2.UnpackHigh(y, z).AsUInt64();
        columns[3] = Sse2.UnpackHigh(highWx, highYz).AsUInt32();
        columns[2] = Sse2.UnpackLow(highWx, highYz).AsUInt32();
        columns[1] = Sse2.UnpackHigh(lowWx, lowYz).AsUInt32();
        columns[0] = Sse2.UnpackLow(lowWx, lowYz).AsUInt32();
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Block<T, TWords>(ref T stateA, ref T stateB, ref T stateC, ref T stateD, ReadOnlySpan<T> words)
        where TWords : IWords<T>
    {
        (T a, T b, T c, T d) = (stateA, stateB, stateC, stateD);
        ReadOnlySpan<uint> sines = Sines.AsSpan(0, 64);
        words = words[..Words];
        for (int i = 0; i < 16; i += 4)
        {
            a = Step<T, TWords>(0, a, b, c, d, words[i & 15], sines[i], 7);
            d = Step<T, TWords>(0, d, a, b, c, words[(i + 1) & 15], sines[i + 1], 12);
            c = Step<T, TWords>(0, c, d, a, b, words[(i + 2) & 15], sines[i + 2], 17);
            b = Step<T, TWords>(0, b, c, d, a, words[(i + 3) & 15], sines[i + 3], 22);
        }

        for (int i = 16; i < 32; i += 4)
        {
            a = Step<T, TWords>(1, a, b, c, d, words[((5 * i) + 1) & 15], sines[i], 5);
            d = Step<T, TWords>(1, d, a, b, c, words[((5 * i) + 6) & 15], sines[i + 1], 9);
            c = Step<T, TWords>(1, c, d, a, b, words[((5 * i) + 11) & 15], sines[i + 2], 14);
            b = Step<T, TWords>(1, b, c, d, a, words[(5 * i) & 15], sines[i + 3], 20);
        }

        for (int i = 32; i < 48; i += 4)
        {
            a = Step<T, TWords>(2, a, b, c, d, words[((3 * i) + 5) & 15], sines[i], 4);
            d = Step<T, TWords>(2, d, a, b, c, words[((3 * i) + 8) & 15], sines[i + 1], 11);
            c = Step<T, TWords>(2, c, d, a, b, words[((3 * i) + 11) & 15], sines[i + 2], 16);
            b = Step<T, TWords>(2, b, c, d, a, words[((3 * i) + 14) & 15], sines[i + 3], 23);
        }

        for (int i = 48; i < 64; i += 4)
        {
            a = Step<T, TWords>(3, a, b, c, d, words[(7 * i) & 15], sines[i], 6);
            d = Step<T, TWords>(3, d, a, b, c, words[((7 * i) + 7) & 15], sines[i + 1], 10);
            c = Step<T, TWords>(3, c, d, a, b, words[((7 * i) + 14) & 15], sines[i + 2], 15);
            b = Step<T, TWords>(3, b, c, d, a, words[((7 * i) + 5) & 15], sines[i + 3], 21);
        }

        stateA = TWords.Add(stateA, a);
        stateB = TWords.Add(stateB, b);
        stateC = TWords.Add(stateC, c);
        stateD = TWords.Add(stateD, d);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static T Step<T, TWords>(int round, T a, T b, T c, T d, T word, uint sine, int bits)
        where TWords : IWords<T>
        => TWords.Add(b, TWords.Rotate(TWords.Mix(round, TWords.Add(a, TWords.Add(word, TWords.Of(sine))), b, c, d), bits));

    private readonly struct One : IWords<uint>
    {
        public static uint Of(uint word) => word;

        public static uint Add(uint x, uint y) => x + y;

        public static uint Rotate(uint x, int bits) => BitOperations.RotateLeft(x, bits);

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static uint Mix(int round, uint sum, uint b, uint c, uint d) =>
            round == 0 ? sum + (((c ^ d) & b) ^ d)
            : round == 1 ? sum + (c & ~d) + (b & d)
            : round == 2 ? sum + (c ^ d ^ b)
            : sum + ((~d | b) ^ c);
    }

    private readonly struct Four : IWords<Vector128<uint>>
    {
        public static Vector128<uint> Of(uint word) => Vector128.Create(word);

        public static Vector128<uint> Add(Vector128<uint> x, Vector128<uint> y) => x + y;

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static Vector128<uint> Rotate(Vector128<uint> x, int bits) => Avx512F.VL.IsSupported
            ? Avx512F.VL.RotateLeftVariable(x, Vector128.Create((uint)bits))
            : (x << bits) | (x >>> (32 - bits));

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public static Vector128<uint> Mix(
            int round, Vector128<uint> sum, Vector128<uint> b, Vector128<uint> c, Vector128<uint> d) =>
            round == 0 ? sum + Vector128.ConditionalSelect(b, c, d)
            : round == 1 ? sum + Vector128.ConditionalSelect(d, b, c)
            : round == 2 ? sum + (c ^ d ^ b)
            : sum + ((~d | b) ^ c);
    }
}
