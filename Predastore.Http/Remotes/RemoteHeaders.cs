using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>Reads what the headers of an object say of it. Tags and locks may need requests of their own.</summary>
internal static class RemoteHeaders
{
    private const string MetaPrefix = "x-amz-meta-";
    private const int DigestBytesMin = 4, DigestBytesMax = 64, KeyNameBytesMax = 2048;

    public static SourceObject Read(RemoteResponse answer, ulong size)
    {
        var row = new VersionRow { Size = size, Attributes = new Attributes() };
        List<string> losses = [];
        foreach ((string name, string value) in answer.Headers)
        {
            // The gate could not send it back, so the object could never be read.
            if (value.Any(letter => letter is < ' ' and not '\t' or '\x7F'))
                losses.Add($"Its header {RemoteResponse.Quote(name)} has a control character, and was left out.");
            else if (name.StartsWith(MetaPrefix, StringComparison.Ordinal))
                row.Attributes.UserMetadata.Add(new Pair { Name = name[MetaPrefix.Length..], Value = value });
            else if (name.StartsWith(ChecksumNames.HeaderPrefix, StringComparison.Ordinal) && name != "x-amz-checksum-type")
                TakeChecksum(name[ChecksumNames.HeaderPrefix.Length..], value);
            else
                Take(row.Attributes, name, value);
        }

        bool hasKmsKey = answer["x-amz-server-side-encryption"]?.StartsWith("aws:kms", StringComparison.Ordinal) == true;
        if (hasKmsKey)
        {
            string key = answer["x-amz-server-side-encryption-aws-kms-key-id"] ?? "";
            row.OldKmsKey = key.Length > 0 && RemoteListing.IsPlain(key, KeyNameBytesMax) ? key : "unknown";
            losses.Add($"It was encrypted with the KMS key {row.OldKmsKey}. Here the keys of the cluster encrypt it.");
        }

        if (answer["x-amz-missing-meta"] is { } missing and not "0")
            losses.Add($"The old store cannot send {RemoteResponse.Quote(missing)} entries of its metadata.");
        bool hasClientKey = answer["x-amz-server-side-encryption-customer-algorithm"] is not null;
        return new SourceObject(row) { HasOpaqueEtag = hasKmsKey || hasClientKey, Loss = string.Join(' ', losses) };

        void TakeChecksum(string name, string value)
        {
            if (ChecksumNames.TryParse(name, out ChecksumAlgorithm algorithm) && ChecksumOf(algorithm, value) is { } checksum)
            {
                if (answer["x-amz-checksum-type"] == "COMPOSITE")
                    checksum.Type = ChecksumType.ChecksumComposite;
                row.Checksum ??= checksum;
            }
            else if (name is not ("algorithm" or "mode"))
            {
                losses.Add($"Its checksum {RemoteResponse.Quote(name)} cannot be read here, and was left out.");
            }
        }
    }

    /// <summary>Reads base64, which has "-N" behind it if it is of N parts. Null if it is no checksum.</summary>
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

    private static void Take(Attributes attributes, string name, string value) => _ = name switch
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
