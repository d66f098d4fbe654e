using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Compresses and seals the blocks of one layer. Numbers are big-endian.
/// <code>
/// block   AES-256-GCM of (plain length 4, Brotli of the plain bytes), tag 16
/// key     HKDF-SHA256 of the RowsKey, with the name of the layer as info. That name is random, so no nonce repeats
/// nonce   number of the file 4, offset of the block in it 4, zeros 4
/// </code>
/// </summary>
internal sealed class BlockSeal(RowsKey key, string layer)
{
    /// <summary>One row may be as long as a chunk of a snapshot.</summary>
    public const int PlainBytesMax = 17 << 20;

    private const int TagBytes = 16, LengthBytes = 4, Quality = 1, WindowBits = 18;

    private readonly byte[] _key =
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Bytes.ToArray(), 32, info: Encoding.UTF8.GetBytes(layer));

    public byte[] Seal(int file, int offset, ReadOnlySpan<byte> plain)
    {
        byte[] packed = new byte[LengthBytes + BrotliEncoder.GetMaxCompressedLength(plain.Length)];
        BinaryPrimitives.WriteInt32BigEndian(packed, plain.Length);
        if (plain.Length > PlainBytesMax
            || !BrotliEncoder.TryCompress(plain, packed.AsSpan(LengthBytes), out int length, Quality, WindowBits))
            throw new InvalidOperationException($"A block of {plain.Length} bytes cannot be stored.");
        length += LengthBytes;
        byte[] block = new byte[length + TagBytes];
        using var cipher = new AesGcm(_key, TagBytes);
        cipher.Encrypt(Nonce(file, offset), packed.AsSpan(0, length), block.AsSpan(0, length), block.AsSpan(length));
        return block;
    }

    /// <summary>Null if it is damaged, or of another key or place.</summary>
    public byte[]? Open(int file, int offset, ReadOnlySpan<byte> block)
    {
        if (block.Length < LengthBytes + TagBytes)
            return null;
        byte[] packed = new byte[block.Length - TagBytes];
        try
        {
            using var cipher = new AesGcm(_key, TagBytes);
            cipher.Decrypt(Nonce(file, offset), block[..^TagBytes], block[^TagBytes..], packed);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(packed);
        if (length is < 0 or > PlainBytesMax)
            return null;
        byte[] plain = new byte[length];
        return BrotliDecoder.TryDecompress(packed.AsSpan(LengthBytes), plain, out int written) && written == length
            ? plain
            : null;
    }

    private static byte[] Nonce(int file, int offset)
    {
        byte[] nonce = new byte[12];
        BinaryPrimitives.WriteInt32BigEndian(nonce, file);
        BinaryPrimitives.WriteInt32BigEndian(nonce.AsSpan(4), offset);
        return nonce;
    }
}
