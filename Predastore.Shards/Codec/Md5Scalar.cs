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
        uint a = state[0], b = state[1], c = state[2], d = state[3];
        for (ReadOnlySpan<uint> words = MemoryMarshal.Cast<byte, uint>(blocks); words.Length >= 16; words = words[16..])
        {
            uint oldA = a, oldB = b, oldC = c, oldD = d;

            a += words[0] + 0xd76aa478;
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[1] + 0xe8c7b756;
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[2] + 0x242070db;
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[3] + 0xc1bdceee;
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);
            a += words[4] + 0xf57c0faf;
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[5] + 0x4787c62a;
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[6] + 0xa8304613;
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[7] + 0xfd469501;
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);
            a += words[8] + 0x698098d8;
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[9] + 0x8b44f7af;
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[10] + 0xffff5bb1;
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[11] + 0x895cd7be;
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);
            a += words[12] + 0x6b901122;
            a = b + RotateLeft(a + (((c ^ d) & b) ^ d), 7);
            d += words[13] + 0xfd987193;
            d = a + RotateLeft(d + (((b ^ c) & a) ^ c), 12);
            c += words[14] + 0xa679438e;
            c = d + RotateLeft(c + (((a ^ b) & d) ^ b), 17);
            b += words[15] + 0x49b40821;
            b = c + RotateLeft(b + (((d ^ a) & c) ^ a), 22);

            a += words[1] + 0xf61e2562;
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[6] + 0xc040b340;
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[11] + 0x265e5a51;
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[0] + 0xe9b6c7aa;
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);
            a += words[5] + 0xd62f105d;
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[10] + 0x02441453;
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[15] + 0xd8a1e681;
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[4] + 0xe7d3fbc8;
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);
            a += words[9] + 0x21e1cde6;
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[14] + 0xc33707d6;
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[3] + 0xf4d50d87;
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[8] + 0x455a14ed;
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);
            a += words[13] + 0xa9e3e905;
            a = b + RotateLeft(a + (c & ~d) + (b & d), 5);
            d += words[2] + 0xfcefa3f8;
            d = a + RotateLeft(d + (b & ~c) + (a & c), 9);
            c += words[7] + 0x676f02d9;
            c = d + RotateLeft(c + (a & ~b) + (d & b), 14);
            b += words[12] + 0x8d2a4c8a;
            b = c + RotateLeft(b + (d & ~a) + (c & a), 20);

            a += words[5] + 0xfffa3942;
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[8] + 0x8771f681;
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[11] + 0x6d9d6122;
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[14] + 0xfde5380c;
            b = c + RotateLeft(b + (d ^ a ^ c), 23);
            a += words[1] + 0xa4beea44;
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[4] + 0x4bdecfa9;
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[7] + 0xf6bb4b60;
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[10] + 0xbebfbc70;
            b = c + RotateLeft(b + (d ^ a ^ c), 23);
            a += words[13] + 0x289b7ec6;
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[0] + 0xeaa127fa;
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[3] + 0xd4ef3085;
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[6] + 0x04881d05;
            b = c + RotateLeft(b + (d ^ a ^ c), 23);
            a += words[9] + 0xd9d4d039;
            a = b + RotateLeft(a + (c ^ d ^ b), 4);
            d += words[12] + 0xe6db99e5;
            d = a + RotateLeft(d + (b ^ c ^ a), 11);
            c += words[15] + 0x1fa27cf8;
            c = d + RotateLeft(c + (a ^ b ^ d), 16);
            b += words[2] + 0xc4ac5665;
            b = c + RotateLeft(b + (d ^ a ^ c), 23);

            a += words[0] + 0xf4292244;
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[7] + 0x432aff97;
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[14] + 0xab9423a7;
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[5] + 0xfc93a039;
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);
            a += words[12] + 0x655b59c3;
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[3] + 0x8f0ccc92;
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[10] + 0xffeff47d;
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[1] + 0x85845dd1;
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);
            a += words[8] + 0x6fa87e4f;
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[15] + 0xfe2ce6e0;
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[6] + 0xa3014314;
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[13] + 0x4e0811a1;
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);
            a += words[4] + 0xf7537e82;
            a = b + RotateLeft(a + ((~d | b) ^ c), 6);
            d += words[11] + 0xbd3af235;
            d = a + RotateLeft(d + ((~c | a) ^ b), 10);
            c += words[2] + 0x2ad7d2bb;
            c = d + RotateLeft(c + ((~b | d) ^ a), 15);
            b += words[9] + 0xeb86d391;
            b = c + RotateLeft(b + ((~a | c) ^ d), 21);

            (a, b, c, d) = (a + oldA, b + oldB, c + oldC, d + oldD);
        }

        return Vector128.Create(a, b, c, d);
    }
}
