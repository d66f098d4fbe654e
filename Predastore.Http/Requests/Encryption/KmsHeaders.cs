using System.Text.Json;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Encryption;

/// <summary>What a request or the settings of its bucket say of SSE-KMS.</summary>
/// <param name="KeyId">Key of the keyring, as it was named.</param>
/// <param name="Context">Encryption context: JSON, or empty.</param>
/// <param name="HasBucketKey">True if a bucket key was asked for. The keyring is at hand anyway, so it changes nothing.</param>
internal sealed record KmsHeaders(string KeyId, byte[] Context, bool HasBucketKey)
{
    /// <summary>The header that names the kind of encryption.</summary>
    public const string Method = "x-amz-server-side-encryption";

    /// <summary>Value of <see cref="Method"/> for SSE-KMS.</summary>
    public const string Kms = "aws:kms";

    /// <summary>Value of <see cref="Method"/> for SSE-S3.</summary>
    public const string Aes256 = "AES256";

    /// <summary>The header with the encryption context: base64 of JSON.</summary>
    public const string ContextHeader = "x-amz-server-side-encryption-context";

    /// <summary>The header that asks for a bucket key.</summary>
    public const string BucketKeyHeader = "x-amz-server-side-encryption-bucket-key-enabled";

    /// <summary>How the key of a new object is wrapped; null if no key of the keyring does.</summary>
    /// <param name="request">The request.</param>
    /// <param name="settings">Settings of its bucket, for a request that names no kind of encryption.</param>
    /// <exception cref="S3Exception">InvalidArgument.</exception>
    public static KmsHeaders? Read(S3Request request, DefaultEncryption? settings)
    {
        string? method = request.Header(Method);
        if (method is null)
            return settings?.KeyId is { } keyId ? new KmsHeaders(keyId, [], IsTrue(request, settings.HasBucketKey)) : null;
        if (method != Kms)
            return null;
        string named = KeyName.Checked(request.Header(KeyName.Header) ?? KeyName.Default);
        return new KmsHeaders(named, ReadContext(request), IsTrue(request, settings?.HasBucketKey ?? false));
    }

    /// <summary>The encryption context of a request; empty for none.</summary>
    /// <exception cref="S3Exception">InvalidArgument.</exception>
    public static byte[] ReadContext(S3Request request) => request.Header(ContextHeader) is { } text ? ParseContext(text) : [];

    /// <summary>Reads the text of <see cref="ContextHeader"/>.</summary>
    /// <exception cref="S3Exception">InvalidArgument.</exception>
    public static byte[] ParseContext(string text)
    {
        byte[] context = new byte[text.Length];
        if (Convert.TryFromBase64String(text, context, out int count) && IsContext(context.AsMemory(0, count)))
            return context[..count];
        throw S3Error.InvalidArgument.With("ArgumentName", ContextHeader, "The encryption context must be the base64 of a JSON object whose values are strings.");
    }

    private static bool IsContext(ReadOnlyMemory<byte> json)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(json);
            return document.RootElement.ValueKind == JsonValueKind.Object
                && document.RootElement.EnumerateObject().All(member => member.Value.ValueKind == JsonValueKind.String);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static bool IsTrue(S3Request request, bool otherwise) => request.Header(BucketKeyHeader) switch
    {
        null => otherwise,
        "true" => true,
        "false" => false,
        _ => throw S3Error.InvalidArgument.With("ArgumentName", BucketKeyHeader, "The value must be true or false."),
    };
}
