using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;
using Word = System.Runtime.Intrinsics.Vector128<uint>;

namespace Predastore.Shards.Codec;

/// <summary>
/// The blocks of MD5 (RFC 1321), for four messages in the lanes of a vector. Each step of MD5 waits for the one before,
/// so four messages take about as long as one. A state is the words A, B, C and D.
/// </summary>
internal static unsafe class Md5Kernel
{
    public const int BlockBytes = 64;
    public const int Lanes = 4;

    private const int Words = BlockBytes / sizeof(uint);
    private const int PrefetchVectors = 32;

    public static readonly uint[] Sines = [.. Enumerable.Range(1, 64).Select(i => (uint)(Math.Abs(Math.Sin(i)) * (1L << 32)))];

    private static readonly Word[] SineVectors = Array.ConvertAll(Sines, Vector128.Create);

    public static Word Start => Vector128.Create(0x67452301u, 0xefcdab89, 0x98badcfe, 0x10325476);

    /// <summary>True if this processor can run <see cref="AppendFour"/>.</summary>
    public static bool IsSupported => Sse2.IsSupported || AdvSimd.Arm64.IsSupported;

    /// <summary>Appends as many whole blocks as <paramref name="w"/> has to each of four messages.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void AppendFour(
        Span<Word> states, ReadOnlySpan<byte> w, ReadOnlySpan<byte> x, ReadOnlySpan<byte> y, ReadOnlySpan<byte> z)
    {
        Word* words = stackalloc Word[Words];
        fixed (Word* state = states[..Lanes], sines = SineVectors)
        fixed (byte* first = w, second = x[..w.Length], third = y[..w.Length], fourth = z[..w.Length])
        {
            Transpose(state[0], state[1], state[2], state[3], state);
            Blocks(state, sines, words, (Word*)first, (Word*)second, (Word*)third, (Word*)fourth, w.Length / BlockBytes);
            Transpose(state[0], state[1], state[2], state[3], state);
        }
    }

    // The compiler stops inlining when a method has grown too much, and one call would move the state out of its registers.
    // So the helpers call no further helpers, and pointers replace the indexers of spans.
    [MethodImpl(MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining)]
    private static void Blocks(Word* state, Word* sines, Word* words, Word* w, Word* x, Word* y, Word* z, int count)
    {
        Word a = state[0], b = state[1], c = state[2], d = state[3];
        for (; count > 0; count--, w += 4, x += 4, y += 4, z += 4)
        {
            // The bytes have often left the cache, and the CPU's own prefetcher stops at each page.
            if (Sse.IsSupported)
            {
                Sse.Prefetch0(w + PrefetchVectors);
                Sse.Prefetch0(x + PrefetchVectors);
                Sse.Prefetch0(y + PrefetchVectors);
                Sse.Prefetch0(z + PrefetchVectors);
            }

            Transpose(w[0], x[0], y[0], z[0], words);
            Transpose(w[1], x[1], y[1], z[1], words + 4);
            Transpose(w[2], x[2], y[2], z[2], words + 8);
            Transpose(w[3], x[3], y[3], z[3], words + 12);

            a = b + Rotate(F(a + (words[0] + sines[0]), b, c, d), 7, 25);
            d = a + Rotate(F(d + (words[1] + sines[1]), a, b, c), 12, 20);
            c = d + Rotate(F(c + (words[2] + sines[2]), d, a, b), 17, 15);
            b = c + Rotate(F(b + (words[3] + sines[3]), c, d, a), 22, 10);
            a = b + Rotate(F(a + (words[4] + sines[4]), b, c, d), 7, 25);
            d = a + Rotate(F(d + (words[5] + sines[5]), a, b, c), 12, 20);
            c = d + Rotate(F(c + (words[6] + sines[6]), d, a, b), 17, 15);
            b = c + Rotate(F(b + (words[7] + sines[7]), c, d, a), 22, 10);
            a = b + Rotate(F(a + (words[8] + sines[8]), b, c, d), 7, 25);
            d = a + Rotate(F(d + (words[9] + sines[9]), a, b, c), 12, 20);
            c = d + Rotate(F(c + (words[10] + sines[10]), d, a, b), 17, 15);
            b = c + Rotate(F(b + (words[11] + sines[11]), c, d, a), 22, 10);
            a = b + Rotate(F(a + (words[12] + sines[12]), b, c, d), 7, 25);
            d = a + Rotate(F(d + (words[13] + sines[13]), a, b, c), 12, 20);
            c = d + Rotate(F(c + (words[14] + sines[14]), d, a, b), 17, 15);
            b = c + Rotate(F(b + (words[15] + sines[15]), c, d, a), 22, 10);

            a = b + Rotate(G(a + (words[1] + sines[16]), b, c, d), 5, 27);
            d = a + Rotate(G(d + (words[6] + sines[17]), a, b, c), 9, 23);
            c = d + Rotate(G(c + (words[11] + sines[18]), d, a, b), 14, 18);
            b = c + Rotate(G(b + (words[0] + sines[19]), c, d, a), 20, 12);
            a = b + Rotate(G(a + (words[5] + sines[20]), b, c, d), 5, 27);
            d = a + Rotate(G(d + (words[10] + sines[21]), a, b, c), 9, 23);
            c = d + Rotate(G(c + (words[15] + sines[22]), d, a, b), 14, 18);
            b = c + Rotate(G(b + (words[4] + sines[23]), c, d, a), 20, 12);
            a = b + Rotate(G(a + (words[9] + sines[24]), b, c, d), 5, 27);
            d = a + Rotate(G(d + (words[14] + sines[25]), a, b, c), 9, 23);
            c = d + Rotate(G(c + (words[3] + sines[26]), d, a, b), 14, 18);
            b = c + Rotate(G(b + (words[8] + sines[27]), c, d, a), 20, 12);
            a = b + Rotate(G(a + (words[13] + sines[28]), b, c, d), 5, 27);
            d = a + Rotate(G(d + (words[2] + sines[29]), a, b, c), 9, 23);
            c = d + Rotate(G(c + (words[7] + sines[30]), d, a, b), 14, 18);
            b = c + Rotate(G(b + (words[12] + sines[31]), c, d, a), 20, 12);

            a = b + Rotate(H(a + (words[5] + sines[32]), b, c, d), 4, 28);
            d = a + Rotate(H(d + (words[8] + sines[33]), a, b, c), 11, 21);
            c = d + Rotate(H(c + (words[11] + sines[34]), d, a, b), 16, 16);
            b = c + Rotate(H(b + (words[14] + sines[35]), c, d, a), 23, 9);
            a = b + Rotate(H(a + (words[1] + sines[36]), b, c, d), 4, 28);
            d = a + Rotate(H(d + (words[4] + sines[37]), a, b, c), 11, 21);
            c = d + Rotate(H(c + (words[7] + sines[38]), d, a, b), 16, 16);
            b = c + Rotate(H(b + (words[10] + sines[39]), c, d, a), 23, 9);
            a = b + Rotate(H(a + (words[13] + sines[40]), b, c, d), 4, 28);
            d = a + Rotate(H(d + (words[0] + sines[41]), a, b, c), 11, 21);
            c = d + Rotate(H(c + (words[3] + sines[42]), d, a, b), 16, 16);
            b = c + Rotate(H(b + (words[6] + sines[43]), c, d, a), 23, 9);
            a = b + Rotate(H(a + (words[9] + sines[44]), b, c, d), 4, 28);
            d = a + Rotate(H(d + (words[12] + sines[45]), a, b, c), 11, 21);
            c = d + Rotate(H(c + (words[15] + sines[46]), d, a, b), 16, 16);
            b = c + Rotate(H(b + (words[2] + sines[47]), c, d, a), 23, 9);

            a = b + Rotate(I(a + (words[0] + sines[48]), b, c, d), 6, 26);
            d = a + Rotate(I(d + (words[7] + sines[49]), a, b, c), 10, 22);
            c = d + Rotate(I(c + (words[14] + sines[50]), d, a, b), 15, 17);
            b = c + Rotate(I(b + (words[5] + sines[51]), c, d, a), 21, 11);
            a = b + Rotate(I(a + (words[12] + sines[52]), b, c, d), 6, 26);
            d = a + Rotate(I(d + (words[3] + sines[53]), a, b, c), 10, 22);
            c = d + Rotate(I(c + (words[10] + sines[54]), d, a, b), 15, 17);
            b = c + Rotate(I(b + (words[1] + sines[55]), c, d, a), 21, 11);
            a = b + Rotate(I(a + (words[8] + sines[56]), b, c, d), 6, 26);
            d = a + Rotate(I(d + (words[15] + sines[57]), a, b, c), 10, 22);
            c = d + Rotate(I(c + (words[6] + sines[58]), d, a, b), 15, 17);
            b = c + Rotate(I(b + (words[13] + sines[59]), c, d, a), 21, 11);
            a = b + Rotate(I(a + (words[4] + sines[60]), b, c, d), 6, 26);
            d = a + Rotate(I(d + (words[11] + sines[61]), a, b, c), 10, 22);
            c = d + Rotate(I(c + (words[2] + sines[62]), d, a, b), 15, 17);
            b = c + Rotate(I(b + (words[9] + sines[63]), c, d, a), 21, 11);

            state[0] = a += state[0];
            state[1] = b += state[1];
            state[2] = c += state[2];
            state[3] = d += state[3];
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static void Transpose(Word w, Word x, Word y, Word z, Word* columns)
    {
        if (Sse2.IsSupported)
        {
            Word lowWy = Sse2.UnpackLow(w, y), lowXz = Sse2.UnpackLow(x, z);
            Word highWy = Sse2.UnpackHigh(w, y), highXz = Sse2.UnpackHigh(x, z);
            columns[0] = Sse2.UnpackLow(lowWy, lowXz);
            columns[1] = Sse2.UnpackHigh(lowWy, lowXz);
            columns[2] = Sse2.UnpackLow(highWy, highXz);
            columns[3] = Sse2.UnpackHigh(highWy, highXz);
        }
        else
        {
            Word lowWy = AdvSimd.Arm64.ZipLow(w, y), lowXz = AdvSimd.Arm64.ZipLow(x, z);
            Word highWy = AdvSimd.Arm64.ZipHigh(w, y), highXz = AdvSimd.Arm64.ZipHigh(x, z);
            columns[0] = AdvSimd.Arm64.ZipLow(lowWy, lowXz);
            columns[1] = AdvSimd.Arm64.ZipHigh(lowWy, lowXz);
            columns[2] = AdvSimd.Arm64.ZipLow(highWy, highXz);
            columns[3] = AdvSimd.Arm64.ZipHigh(highWy, highXz);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word Rotate(Word x, [ConstantExpected] byte left, byte right)
        => Avx512F.VL.IsSupported ? Avx512F.VL.RotateLeft(x, left) : (x << left) | (x >>> right);

    // Each adds the function of its round to a sum. B was computed last, so it is used last. The constants are truth tables.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word F(Word sum, Word b, Word c, Word d)
        => Avx512F.VL.IsSupported ? sum + Avx512F.VL.TernaryLogic(d, b, c, 0xB8) : sum + (((c ^ d) & b) ^ d);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word G(Word sum, Word b, Word c, Word d)
        => Avx512F.VL.IsSupported ? sum + Avx512F.VL.TernaryLogic(d, b, c, 0xCA) : sum + (c & ~d) + (d & b);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word H(Word sum, Word b, Word c, Word d)
        => Avx512F.VL.IsSupported ? sum + Avx512F.VL.TernaryLogic(d, b, c, 0x96) : sum + (c ^ d ^ b);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Word I(Word sum, Word b, Word c, Word d)
        => Avx512F.VL.IsSupported ? sum + Avx512F.VL.TernaryLogic(d, b, c, 0x65) : sum + ((~d | b) ^ c);
}
