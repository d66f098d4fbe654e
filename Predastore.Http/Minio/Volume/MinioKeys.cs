using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Predastore.Actors.Metadata;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// The keys of one encrypted version. A data key of the KMS, or the client's SSE-C key, opens the object key. The keys of the
/// parts, the ETag, the checksum and the seek index derive from that. Members throw <see cref="InvalidDataException"/>.
/// </summary>
internal sealed class MinioKeys
{
    public const string SealAlgorithm = "DAREv2-HMAC-SHA256";

    private const string Sse = $"{XlVersion.Internal}server-side-encryption-";

    private readonly byte[] _objectKey;
    private readonly bool _isMultipart;

    /// <param name="bucket">The bucket.</param>
    /// <param name="key">The key. The object key is bound to it.</param>
    /// <param name="version">An encrypted version.</param>
    /// <param name="kms">For SSE-S3 and SSE-KMS.</param>
    /// <param name="clientKey">For SSE-C.</param>
    public MinioKeys(string bucket, string key, XlVersion version, MinioKms kms, ReadOnlySpan<byte> clientKey)
    {
        string path = $"{bucket}/{key.TrimEnd('/')}", kind = version.Encryption!;
        SortedDictionary<string, string> context = new(Comparer<string>.Create(KeyRange.Compare)) { [bucket] = path };
        if (kind == "SSE-KMS" && version.System.ContainsKey($"{Sse}context"))
        {
            foreach ((string name, string value) in MinioKms.Json(
                () => JsonSerializer.Deserialize(Field($"{Sse}context"), VolumeJson.Default.DictionaryStringString)) ?? [])
                context[name] = value ?? "";
        }

        byte[] outer = kind == "SSE-C" ? [.. clientKey] : kms.Open(KmsKeyOf(version), Field($"{Sse}s3-kms-sealed-key"), context);
        byte[] binding = [.. Field($"{Sse}iv"), .. Encoding.UTF8.GetBytes($"{kind}{SealAlgorithm}{path}")];
        _objectKey = Dare.Decrypt(Field(XlMeta.SealedKeyField(kind)), HMACSHA256.HashData(outer, binding));
        CryptographicOperations.ZeroMemory(outer);
        if (_objectKey.Length != 32)
            throw new InvalidDataException("its object key has the wrong size");
        _isMultipart = version.System.ContainsKey($"{XlVersion.Internal}encrypted-multipart");

        byte[] Field(string name) => MinioKms.Json(() => Convert.FromBase64String(version.System.GetValueOrDefault(name, "")));
    }

    public static string KmsKeyOf(XlVersion version) => version.System.GetValueOrDefault($"{Sse}s3-kms-key-id", "");

    public byte[] OfPart(uint number)
    {
        byte[] bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, number);
        return _isMultipart ? HMACSHA256.HashData(_objectKey, bytes) : _objectKey;
    }

    public byte[] OpenEtag(ReadOnlySpan<byte> stored) => Open("SSE-etag"u8, stored);

    public byte[] OpenChecksum(ReadOnlySpan<byte> stored) => Open("object-checksum"u8, stored);

    public byte[] OpenIndex(ReadOnlySpan<byte> stored) => Open("compression-index"u8, stored);

    private byte[] Open(ReadOnlySpan<byte> purpose, ReadOnlySpan<byte> stored)
        => stored.IsEmpty ? [] : Dare.Decrypt(stored, HMACSHA256.HashData(_objectKey, purpose));
}
