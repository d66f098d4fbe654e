using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace Predastore.Shards.Crypto;

/// <summary>
/// AES for the key wraps of one key, one at a time. The library's RFC 5649 asks for 24 single blocks, and the ordinary <see cref="Aes"/> sets up a native cipher for each of
/// them. That takes as long as a whole small request of a web server. This class sets up one. Wrap and cipher remain the library's.
/// </summary>
[SuppressMessage("Security", "CA5358", Justification = "A key wrap is built from single blocks")]
internal sealed class BlockAes : Aes
{
    private const int BlockBytes = 16;

    private readonly Aes _cipher = Create();
    private readonly byte[] _block = new byte[BlockBytes];
    private ICryptoTransform? _encryptor;
    private ICryptoTransform? _decryptor;

    public BlockAes(ReadOnlySpan<byte> key)
    {
        (_cipher.Mode, _cipher.Padding) = (CipherMode.ECB, PaddingMode.None);
        _cipher.SetKey(key);
    }

    public override ICryptoTransform CreateDecryptor(byte[] rgbKey, byte[]? rgbIV) => throw new NotSupportedException();

    public override ICryptoTransform CreateEncryptor(byte[] rgbKey, byte[]? rgbIV) => throw new NotSupportedException();

    public override void GenerateIV() => throw new NotSupportedException();

    public override void GenerateKey() => throw new NotSupportedException();

    protected override bool TryEncryptEcbCore(ReadOnlySpan<byte> plaintext, Span<byte> destination, PaddingMode paddingMode, out int bytesWritten)
        => TryTransform(_encryptor ??= _cipher.CreateEncryptor(), plaintext, destination, out bytesWritten);

    protected override bool TryDecryptEcbCore(ReadOnlySpan<byte> ciphertext, Span<byte> destination, PaddingMode paddingMode, out int bytesWritten)
        => TryTransform(_decryptor ??= _cipher.CreateDecryptor(), ciphertext, destination, out bytesWritten);

    protected override void Dispose(bool disposing)
    {
        _encryptor?.Dispose();
        _decryptor?.Dispose();
        _cipher.Dispose();
        base.Dispose(disposing);
    }

    private bool TryTransform(ICryptoTransform transform, ReadOnlySpan<byte> block, Span<byte> destination, out int bytesWritten)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(block.Length, BlockBytes, nameof(block));
        block.CopyTo(_block);
        bytesWritten = transform.TransformBlock(_block, 0, BlockBytes, _block, 0);
        bool fits = _block.AsSpan().TryCopyTo(destination);
        CryptographicOperations.ZeroMemory(_block);
        return fits;
    }
}
