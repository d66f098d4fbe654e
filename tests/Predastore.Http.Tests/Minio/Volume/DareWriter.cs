using System.Security.Cryptography;

namespace Predastore.Http.Tests.Minio.Volume;

/// <summary>Encrypts with DARE 2.0.</summary>
internal static class DareWriter
{
    public const int DataBytes = 65_536, HeaderBytes = 16, TagBytes = 16;

    public static List<byte[]> Packages(byte[] plain, byte[] key, Random random)
    {
        (int cipher, byte[] nonce) = (random.Next(2), random.Bytes(12));
        return [.. plain.Chunk(DataBytes).Select((data, number) => Seal(
            Header(cipher, data.Length, nonce, isLast: (number + 1) * DataBytes >= plain.Length), data, key, (uint)number))];
    }

    public static byte[] Encrypt(byte[] plain, byte[] key, Random random) => Join(Packages(plain, key, random));

    public static byte[] Join(IEnumerable<byte[]> packages)
        => packages.Aggregate(Array.Empty<byte>(), (all, next) => [.. all, .. next]);

    public static byte[] Header(int cipher, int length, byte[] nonce, bool isLast) =>
        [0x20, (byte)cipher, (byte)(length - 1), (byte)((length - 1) >> 8), (byte)(isLast ? nonce[0] | 0x80 : nonce[0] & 0x7f),
            .. nonce[1..]];

    /// <summary>A package whose tag is right, whatever its header says.</summary>
    public static byte[] Seal(byte[] header, byte[] data, byte[] key, uint number)
    {
        byte[] nonce = [.. header[4..12], .. BitConverter.GetBytes(BitConverter.ToUInt32(header, 12) ^ number)];
        byte[] package = [.. header, .. data, .. new byte[TagBytes]];
        Span<byte> output = package.AsSpan(HeaderBytes..^TagBytes), tag = package.AsSpan(^TagBytes);
        if (header[1] == 1)
        {
            using var chaCha = new ChaCha20Poly1305(key);
            chaCha.Encrypt(nonce, data, output, tag, header.AsSpan(0, 4));
        }
        else
        {
            using var aes = new AesGcm(key, TagBytes);
            aes.Encrypt(nonce, data, output, tag, header.AsSpan(0, 4));
        }

        return package;
    }
}
