using System.Security.Cryptography;

namespace Predastore.Http.Minio;

/// <summary>One of the two ciphers between which MinIO chooses: AES-256-GCM, or ChaCha20-Poly1305.</summary>
internal sealed class MinioCipher(byte[] key, bool isChaCha) : IDisposable
{
    public const int TagBytes = 16;

    private readonly AesGcm? _aes = isChaCha ? null : new AesGcm(key, TagBytes);
    private readonly ChaCha20Poly1305? _chaCha = isChaCha ? new ChaCha20Poly1305(key) : null;

    public void Encrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> plain, Span<byte> output, Span<byte> tag, ReadOnlySpan<byte> associated)
    {
        _aes?.Encrypt(nonce, plain, output, tag, associated);
        _chaCha?.Encrypt(nonce, plain, output, tag, associated);
    }

    /// <exception cref="CryptographicException">The tag is wrong.</exception>
    public void Decrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> data, ReadOnlySpan<byte> tag, Span<byte> plain,
        ReadOnlySpan<byte> associated)
    {
        _aes?.Decrypt(nonce, data, tag, plain, associated);
        _chaCha?.Decrypt(nonce, data, tag, plain, associated);
    }

    public void Dispose()
    {
        _aes?.Dispose();
        _chaCha?.Dispose();
    }
}
