using System.Security.Cryptography;

namespace Predastore.Shards.Crypto;

/// <summary>AES-256-GCM for fragments. Input and output may be the same bytes. For one thread.</summary>
internal interface IFragmentCipher : IDisposable
{
    void Encrypt(ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, Span<byte> output, Span<byte> tag, ReadOnlySpan<byte> aad);

    /// <summary>Returns false, with zeros in the output, if the tag does not match.</summary>
    bool TryDecrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, ReadOnlySpan<byte> tag, Span<byte> output, ReadOnlySpan<byte> aad);
}

/// <summary>The cipher of .NET, for systems without OpenSSL 3.</summary>
internal sealed class PortableCipher(ReadOnlySpan<byte> key) : IFragmentCipher
{
    private readonly AesGcm _cipher = new(key, FragmentLayout.TagBytes);

    public void Encrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, Span<byte> output, Span<byte> tag, ReadOnlySpan<byte> aad)
        => _cipher.Encrypt(nonce, input, output, tag, aad);

    public bool TryDecrypt(
        ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> input, ReadOnlySpan<byte> tag, Span<byte> output, ReadOnlySpan<byte> aad)
    {
        try
        {
            _cipher.Decrypt(nonce, input, tag, output, aad);
            return true;
        }
        catch (AuthenticationTagMismatchException)
        {
            CryptographicOperations.ZeroMemory(output);
            return false;
        }
    }

    public void Dispose() => _cipher.Dispose();
}
