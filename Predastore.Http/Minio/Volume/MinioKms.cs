using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// The key of <c>MINIO_KMS_SECRET_KEY</c>. It opens the data keys of SSE-S3 and SSE-KMS objects, and MinIO's users and
/// configuration. Members throw <see cref="InvalidDataException"/>.
/// </summary>
public sealed class MinioKms
{
    public const string Variable = "MINIO_KMS_SECRET_KEY";

    private const string Algorithm = "AES-256-GCM-HMAC-SHA-256";
    private const int KeyBytes = 32, IvBytes = 16, NonceBytes = 12, TagBytes = MinioCipher.TagBytes;

    private readonly byte[] _key;

    private MinioKms(string name, byte[] key) => (Name, _key) = (name, key);

    /// <summary>Opens nothing, and says which key is missing.</summary>
    public static MinioKms None { get; } = new("", []);

    /// <summary>Empty for <see cref="None"/>.</summary>
    public string Name { get; }

    /// <summary>As in the variable.</summary>
    internal string Text => $"{Name}:{Convert.ToBase64String(_key)}";

    /// <summary>Reads <c>NAME:BASE64</c>; null if the text is something else.</summary>
    public static MinioKms? TryParse(string text)
    {
        byte[] key = new byte[KeyBytes];
        return text.Trim().Split(':') is [{ Length: > 0 } name, var encoded]
            && Convert.TryFromBase64String(encoded, key, out int length) && length == KeyBytes ? new MinioKms(name, key) : null;
    }

    /// <summary>Opens a data key. MinIO wrapped it in JSON until 2024, and since appends the IV and the nonce.</summary>
    internal byte[] Open(string keyName, byte[] wrapped, SortedDictionary<string, string> context)
    {
        if (keyName != Name || _key.Length == 0)
        {
            throw new InvalidDataException($"it is encrypted with the KMS key {keyName}, which {Variable} does not have. The "
                + "keys of KES and other key servers cannot be used");
        }

        if (wrapped is [(byte)'{', .., (byte)'}'] && Ascii.IsValid(wrapped))
        {
            wrapped = Json(() => JsonSerializer.Deserialize(wrapped, VolumeJson.Default.WrappedKmsKey)) switch
            {
                { Aead: Algorithm, Bytes: { } bytes, Iv: { } iv, Nonce: { } nonce } => [.. bytes, .. iv, .. nonce],
                _ => throw new InvalidDataException($"its key is encrypted with an old cipher, and not with {Algorithm}"),
            };
        }

        if (wrapped.Length != KeyBytes + TagBytes + IvBytes + NonceBytes)
            throw new InvalidDataException("its key was not encrypted with a static KMS key");
        byte[] key = new byte[KeyBytes];
        using var cipher = new AesGcm(HMACSHA256.HashData(_key, wrapped.AsSpan(KeyBytes + TagBytes, IvBytes)), TagBytes);
        try
        {
            cipher.Decrypt(
                wrapped.AsSpan(^NonceBytes), wrapped.AsSpan(0, KeyBytes), wrapped.AsSpan(KeyBytes, TagBytes),
                key, Encode(context));
            return key;
        }
        catch (CryptographicException error)
        {
            throw new InvalidDataException($"{Variable} is not the key {keyName} that it is encrypted with", error);
        }
    }

    /// <summary>
    /// Decrypts an object below <c>.minio.sys/config</c>, unless it is plain JSON. It has the byte 1, the length of a JSON header
    /// (4 bytes, little-endian), that header, and <see cref="MinioFragments"/>.
    /// </summary>
    internal byte[] OpenConfiguration(string key, byte[] stored)
    {
        if (stored is [] or [(byte)'{', ..])
            return stored;
        if (stored is not [1, _, _, _, _, (byte)'{', ..]
            || BinaryPrimitives.ReadUInt32LittleEndian(stored.AsSpan(1)) > stored.Length - 5)
            throw new InvalidDataException("it is encrypted with MinIO's root password, as releases before April 2021 did");
        int end = 5 + BinaryPrimitives.ReadInt32LittleEndian(stored.AsSpan(1));
        if (Json(() => JsonSerializer.Deserialize(stored.AsSpan(5..end), VolumeJson.Default.ConfigurationHeader)) is not
            { KeyId: { } name, KmsKey: { } wrapped, Algorithm: { } algorithm, Nonce: { } nonce }
            || nonce.Length != MinioFragments.NonceBytes)
            throw new InvalidDataException("its encryption header is incomplete");
        const string Bucket = MinioDrive.SystemBucket;
        using var cipher = new MinioFragments(
            Open(name, wrapped, new() { [Bucket] = $"{Bucket}/{key}" }), nonce,
            !algorithm.StartsWith("AES", StringComparison.Ordinal));
        try
        {
            return cipher.Decrypt(stored.AsSpan(end));
        }
        catch (CryptographicException error)
        {
            throw new InvalidDataException("its encrypted data is damaged", error);
        }
    }

    internal static T Json<T>(Func<T> parse)
    {
        try
        {
            return parse();
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            throw new InvalidDataException("its encryption fields are invalid", error);
        }
    }

    // Compact JSON as Go writes it: text outside ASCII stays raw, but what is special in HTML is escaped.
    private static byte[] Encode(SortedDictionary<string, string> context)
    {
        return Encoding.UTF8.GetBytes($"{{{string.Join(',', context.Select(one => $"{Quote(one.Key)}:{Quote(one.Value)}"))}}}");

        static string Quote(string text) => $"\"{string.Concat(text.Select(Escape))}\"";

        static string Escape(char letter) => letter switch
        {
            '"' or '\\' => $"\\{letter}",
            '\n' => "\\n",
            '\r' => "\\r",
            '\t' => "\\t",
            < ' ' or '<' or '>' or '&' or '\u2028' or '\u2029'
                => "\\u" + ((int)letter).ToString("x4", CultureInfo.InvariantCulture),
            _ => letter.ToString(),
        };
    }
}
