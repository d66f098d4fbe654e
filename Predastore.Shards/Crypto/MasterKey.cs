using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Predastore.Shards.Crypto;

/// <summary>
/// One master key: a wrapping key for each <see cref="KeyPurpose"/>. Immutable and safe from any thread until disposed, which
/// zeroes it. Nodes use <see cref="MasterKeys"/>, which knows several during a rotation.
/// </summary>
public sealed class MasterKey : IDisposable
{
    /// <summary>Key size.</summary>
    public const int SizeBytes = 32;

    /// <summary>Size of a fingerprint.</summary>
    public const int FingerprintBytes = 16;

    private const string FingerprintPurpose = "predastore/1/fingerprint";
    private const string MarkPurpose = "predastore/1/mark";

    private readonly SecretBytes _bytes;
    private readonly KeyWrap _bucketKeys, _storedSecrets, _sessionTokens;

    /// <summary>A key from its bytes; see <see cref="MasterKeyFile"/> for the file.</summary>
    /// <exception cref="ArgumentException">Not 32 bytes.</exception>
    public MasterKey(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length != SizeBytes) throw new ArgumentException($"A master key has {SizeBytes} bytes.", nameof(bytes));
        _bytes = new SecretBytes(bytes);
        _bucketKeys = new KeyWrap(bytes, "predastore/1/bucket-key");
        _storedSecrets = new KeyWrap(bytes, "predastore/1/secret");
        _sessionTokens = new KeyWrap(bytes, "predastore/1/session-token");
    }

    /// <summary>
    /// What nodes compare when they join, to learn that they hold the same key without showing it: HKDF-SHA256 of the key with the
    /// cluster id (16 bytes, big-endian) as salt, cut to 16 bytes.
    /// </summary>
    public byte[] Fingerprint(Guid clusterId) => HKDF.DeriveKey(HashAlgorithmName.SHA256, _bytes.Span.ToArray(), FingerprintBytes,
        clusterId.ToByteArray(bigEndian: true), Encoding.ASCII.GetBytes(FingerprintPurpose));

    /// <summary>
    /// By which nodes compare a text that holds secrets: HMAC-SHA256 under a key derived from this one, cut to 16 bytes. Whoever sees it
    /// cannot test guesses of a weak secret.
    /// </summary>
    public byte[] Mark(ReadOnlySpan<byte> text)
    {
        byte[] key = HKDF.DeriveKey(HashAlgorithmName.SHA256, _bytes.Span.ToArray(), SizeBytes, info: Encoding.ASCII.GetBytes(MarkPurpose));
        try
        {
            return HMACSHA256.HashData(key, text)[..FingerprintBytes];
        }
        finally
        {
            CryptographicOperations.ZeroMemory(key);
        }
    }

    /// <summary>Names the key to people and in messages between nodes; says nothing about its bytes. It is the key id of wrapped bucket keys.</summary>
    public ulong Id => _bucketKeys.KeyId;

    /// <summary>Key id of stored secrets.</summary>
    public ulong SecretsId => _storedSecrets.KeyId;

    /// <summary>An <see cref="Id"/> as people see and type it: 16 hex digits.</summary>
    public static string NameOf(ulong id) => id.ToString("x16", CultureInfo.InvariantCulture);

    internal ReadOnlySpan<byte> Bytes => _bytes.Span;

    internal KeyWrap For(KeyPurpose purpose) => purpose switch
    {
        KeyPurpose.BucketKey => _bucketKeys,
        KeyPurpose.StoredSecret => _storedSecrets,
        KeyPurpose.SessionToken => _sessionTokens,
        _ => throw new ArgumentOutOfRangeException(nameof(purpose)),
    };

    /// <inheritdoc/>
    public void Dispose()
    {
        _bytes.Dispose();
        _bucketKeys.Dispose();
        _storedSecrets.Dispose();
        _sessionTokens.Dispose();
    }
}
