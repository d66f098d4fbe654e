using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Compresses and encrypts the blocks of one layer. Numbers are big-endian.
/// <code>
/// block   AES-256-GCM of (plain length 4, Brotli of the plain bytes), tag 16
/// key     HKDF-SHA256 of the RowsKey, with the name of the layer as info. That name is random, so no nonce repeats
/// nonce   number of the file 4, offset of the block in it 4, zeros 4
/// </code>
/// </summary>
internal sealed class BlockCipher(RowsKey key, string layer)
{
    /// <summary>One row may be as long as a chunk of a snapshot.</summary>
    public const int PlainBytesMax = 17 << 20;

    private const int TagBytes = 16, LengthBytes = 4, Quality = 1, WindowBits = 18;
    private const int StoredBytesMax = 1 << 16, StoredHeaderBytes = 3, StoredFlag = 1 << 19;

    private readonly byte[] _key =
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Bytes.ToArray(), 32, info: Encoding.UTF8.GetBytes(layer));

    public byte[] Encrypt(int file, int offset, ReadOnlySpan<byte> plain)
    {
        byte[] compressed = new byte[LengthBytes + BrotliEncoder.GetMaxCompressedLength(plain.Length)];
        BinaryPrimitives.WriteInt32BigEndian(compressed, plain.Length);
        if (plain.Length > PlainBytesMax
            || !BrotliEncoder.TryCompress(plain, compressed.AsSpan(LengthBytes), out int length, Quality, WindowBits))
            throw new InvalidOperationException($"A block of {plain.Length} bytes cannot be stored.");
        length += LengthBytes;
        byte[] block = new byte[length + TagBytes];
        using var cipher = new AesGcm(_key, TagBytes);
        cipher.Encrypt(Nonce(file, offset), compressed.AsSpan(0, length), block.AsSpan(0, length), block.AsSpan(length));
        return block;
    }

    /// <summary>
    /// As <see cref="Encrypt"/>, for bytes that do not compress. The Brotli encoder cannot be told to skip its search, so this
    /// writes the uncompressed meta-blocks of RFC 7932, section 9.2.
    /// </summary>
    public byte[] EncryptUncompressed(int file, int offset, ReadOnlySpan<byte> plain)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(plain.Length, PlainBytesMax);

        // The window size with an empty meta-block that pads it to whole bytes, and the empty last meta-block.
        ReadOnlySpan<byte> start = [0x21, 0x03], end = [0x03];
        int metaBlocks = (plain.Length + StoredBytesMax - 1) / StoredBytesMax;
        int length = LengthBytes + start.Length + (metaBlocks * StoredHeaderBytes) + plain.Length + end.Length;
        byte[] block = GC.AllocateUninitializedArray<byte>(length + TagBytes);
        BinaryPrimitives.WriteInt32BigEndian(block, plain.Length);
        start.CopyTo(block.AsSpan(LengthBytes));
        Span<byte> rest = block.AsSpan(LengthBytes + start.Length);
        while (Math.Min(plain.Length, StoredBytesMax) is > 0 and var count)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, ((count - 1) << 3) | StoredFlag);
            plain[..count].CopyTo(rest[StoredHeaderBytes..]);
            plain = plain[count..];
            rest = rest[(StoredHeaderBytes + count)..];
        }

        end.CopyTo(rest);
        using var cipher = new AesGcm(_key, TagBytes);
        cipher.Encrypt(Nonce(file, offset), block.AsSpan(0, length), block.AsSpan(0, length), block.AsSpan(length));
        return block;
    }

    /// <summary>Null if the block is damaged, or was encrypted with another key or for another position.</summary>
    public byte[]? Decrypt(int file, int offset, ReadOnlySpan<byte> block)
    {
        if (block.Length < LengthBytes + TagBytes)
            return null;
        byte[] compressed = new byte[block.Length - TagBytes];
        try
        {
            using var cipher = new AesGcm(_key, TagBytes);
            cipher.Decrypt(Nonce(file, offset), block[..^TagBytes], block[^TagBytes..], compressed);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt32BigEndian(compressed);
        if (length is < 0 or > PlainBytesMax)
            return null;
        byte[] plain = new byte[length];
        return BrotliDecoder.TryDecompress(compressed.AsSpan(LengthBytes), plain, out int written) && written == length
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
