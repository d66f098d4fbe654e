namespace Predastore.Shards.Crypto;

/// <summary>
/// The random key of one write. It never seals anything else, so that no nonce repeats after a restore or a clone. Immutable and safe from any thread
/// until disposed, which zeroes it.
/// </summary>
public sealed class DataKey : IDisposable
{
    /// <summary>Key size (AES-256).</summary>
    public const int SizeBytes = 32;

    private readonly SecretBytes _bytes;

    /// <summary>A key from its bytes.</summary>
    /// <exception cref="ArgumentException">Not 32 bytes.</exception>
    public DataKey(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != SizeBytes) throw new ArgumentException($"A data key has {SizeBytes} bytes.", nameof(bytes));
        _bytes = new SecretBytes(bytes);
    }

    private DataKey(SecretBytes bytes) => _bytes = bytes;

    /// <summary>A new random key, for a new write.</summary>
    public static DataKey Generate() => new(SecretBytes.Random(SizeBytes));

    /// <summary>The key bytes; do not copy them.</summary>
    internal ReadOnlySpan<byte> Bytes => _bytes.Span;

    /// <summary>A new cipher for one thread. On Linux two threads that share one corrupt data without an error.</summary>
    internal IFragmentCipher CreateCipher()
        => OpenSslCipher.IsSupported ? new OpenSslCipher(_bytes.Span) : new PortableCipher(_bytes.Span);

    /// <inheritdoc/>
    public void Dispose() => _bytes.Dispose();
}
