using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using static System.Numerics.BitOperations;

namespace Predastore.Shards.Codec;

/// <summary>
/// The blocks of MD5 (RFC 1321) for one message. This limits the speed of a single upload, so the 64 steps are unrolled. Each
/// step first adds the terms that do not depend on the previous step.
/// </summary>
internal static class Md5Scalar
{
    /// <summary>The state after some whole blocks.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static Vector128<uint> Append(Vector128<uint> state, ReadOnlySpan<byte> blocks)
    {
        // With literals, the compiler adds the constant last, which makes each step a third slower.
        ReadOnlySpan<uint> sines = Md5Kernel.Sines.AsSpan(0, 64);
        uint a = state[0], b = state[1], c = state[2], d = state[3];
        for (ReadOnlySpan<uint> words = MemoryMarshal.Cast<byte, uint>(blocks); words.Length >= 16; words = words[16..])
        {
            uint oldA = a, oldB = b, oldC = c, oldD = d;

            a += words[0] + sines[0];
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[1] + sines[1];
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[2] + sines[2];
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[3] + sines[3];
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);
            a += words[4] + sines[4];
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[5] + sines[5];
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[6] + sines[6];
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[7] + sines[7];
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);
            a += words[8] + sines[8];
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[9] + sines[9];
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[10] + sines[10];
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[11] + sines[11];
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);
            a += words[12] + sines[12];
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[13] + sines[13];
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[14] + sines[14];
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[15] + sines[15];
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);

            a += words[1] + sines[16];
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[6] + sines[17];
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[11] + sines[18];
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[0] + sines[19];
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);
            a += words[5] + sines[20];
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[10] + sines[21];
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[15] + sines[22];
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[4] + sines[23];
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);
            a += words[9] + sines[24];
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[14] + sines[25];
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[3] + sines[26];
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[8] + sines[27];
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);
            a += words[13] + sines[28];
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[2] + sines[29];
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[7] + sines[30];
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[12] + sines[31];
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);

            a += words[5] + sines[32];
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[8] + sines[33];
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[11] + sines[34];
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[14] + sines[35];
            b = c + RotateLeft(b + (d ^ a ^ c), 23);
            a += words[1] + sines[36];
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[4] + sines[37];
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[7] + sines[38];
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[10] + sines[39];
            b = c + RotateLeft(b + (d ^ a ^ c), 23);
            a += words[13] + sines[40];
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[0] + sines[41];
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[3] + sines[42];
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[6] + sines[43];
            b = c + RotateLeft(b + (d ^ a ^ c), 23);
            a += words[9] + sines[44];
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[12] + sines[45];
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[15] + sines[46];
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[2] + sines[47];
            b = c + RotateLeft(b + (d ^ a ^ c), 23);

            a += words[0] + sines[48];
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[7] + sines[49];
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[14] + sines[50];
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[5] + sines[51];
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);
            a += words[12] + sines[52];
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[3] + sines[53];
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[10] + sines[54];
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[1] + sines[55];
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);
            a += words[8] + sines[56];
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[15] + sines[57];
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[6] + sines[58];
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[13] + sines[59];
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);
            a += words[4] + sines[60];
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[11] + sines[61];
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[2] + sines[62];
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[9] + sines[63];
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);

            (a, b, c, d) = (a + oldA, b + oldB, c + oldC, d + oldD);
        }

        return Vector128.Create(a, b, c, d);
    }
}
