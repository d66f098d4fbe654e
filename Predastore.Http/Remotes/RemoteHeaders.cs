using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>
/// Converts the response headers of an object into version metadata. Tags and locks may need separate requests.
/// </summary>
internal static class RemoteHeaders
{
    private const string MetaPrefix = "x-amz-meta-";
    private const int DigestBytesMin = 4, DigestBytesMax = 64, KeyNameBytesMax = 2048;

    public static RemoteObject Read(RemoteResponse response, ulong size) => Read(response.Headers, name => response[name], size);

    /// <summary>The same for headers with names in lower case, and a function that finds one of them.</summary>
    public static RemoteObject Read(IEnumerable<(string Name, string Value)> headers, Func<string, string?> find, ulong size)
    {
        var row = new VersionRow { Size = size, Attributes = new Attributes() };
        List<string> losses = [];
        foreach ((string name, string value) in headers)
        {
            // The S3 gateway could not send such a header back, so the object could never be read.
            if (value.Any(character => character is < ' ' and not '\t' or '\x7F'))
                losses.Add($"Its header {RemoteResponse.Quote(name)} contains a control character and was omitted.");
            else if (name.StartsWith(MetaPrefix, StringComparison.Ordinal))
                row.Attributes.UserMetadata.Add(new Pair { Name = name[MetaPrefix.Length..], Value = value });
            else if (name.StartsWith(ChecksumNames.HeaderPrefix, StringComparison.Ordinal) && name != "x-amz-checksum-type")
                SetChecksum(name[ChecksumNames.HeaderPrefix.Length..], value);
            else
                SetAttribute(row.Attributes, name, value);
        }

        bool hasKmsKey = find("x-amz-server-side-encryption")?.StartsWith("aws:kms", StringComparison.Ordinal) == true;
        if (hasKmsKey)
        {
            string key = find("x-amz-server-side-encryption-aws-kms-key-id") ?? "";
            row.OldKmsKey = key.Length > 0 && VersionRules.IsPlain(key, KeyNameBytesMax) ? key : "unknown";
            losses.Add($"It was encrypted with the KMS key {row.OldKmsKey}. This cluster encrypts it with its own keys.");
        }

        if (find("x-amz-missing-meta") is { } missing and not "0")
            losses.Add($"The source cannot return {RemoteResponse.Quote(missing)} entries of its user metadata.");
        bool hasClientKey = find("x-amz-server-side-encryption-customer-algorithm") is not null;
        return new RemoteObject(row) { HasOpaqueEtag = hasKmsKey || hasClientKey, Loss = string.Join(' ', losses) };

        void SetChecksum(string name, string value)
        {
            if (ChecksumNames.TryParse(name, out ChecksumAlgorithm algorithm) && ChecksumOf(algorithm, value) is { } checksum)
            {
                if (find("x-amz-checksum-type") == "COMPOSITE")
                    checksum.Type = ChecksumType.ChecksumComposite;
                row.Checksum ??= checksum;
            }
            else if (name is not ("algorithm" or "mode"))
            {
                losses.Add($"Its checksum {RemoteResponse.Quote(name)} is invalid or unsupported, and was omitted.");
            }
        }
    }

    /// <summary>
    /// Parses a Base64 checksum. The suffix "-N" marks a composite checksum of N parts. Returns null if it is invalid.
    /// </summary>
    public static Checksum? ChecksumOf(ChecksumAlgorithm algorithm, string text)
    {
        string[] pieces = text.Split('-', 2);
        Span<byte> digest = stackalloc byte[DigestBytesMax];
        if (!Convert.TryFromBase64String(pieces[0], digest, out int length) || length < DigestBytesMin)
            return null;
        return new Checksum
        {
            Algorithm = algorithm,
            Type = pieces.Length > 1 ? ChecksumType.ChecksumComposite : ChecksumType.ChecksumFullObject,
            Value = ByteString.CopyFrom(digest[..length]),
        };
    }

    private static void SetAttribute(Attributes attributes, string name, string value) => _ = name switch
    {
        "content-type" => attributes.ContentType = value,
        "cache-control" => attributes.CacheControl = value,
        "content-disposition" => attributes.ContentDisposition = value,
        "content-encoding" => attributes.ContentEncoding = value,
        "content-language" => attributes.ContentLanguage = value,
        "expires" => attributes.Expires = value,
        "x-amz-storage-class" when value != "STANDARD" => attributes.StorageClass = value,
        "x-amz-website-redirect-location" => attributes.WebsiteRedirect = value,
        _ => value,
    };
}
