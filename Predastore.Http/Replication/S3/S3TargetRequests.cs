using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication.S3;
using Predastore.Http.Protocol;
using Predastore.Http.Remotes;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Settings;

namespace Predastore.Http.Replication.S3;

/// <summary>
/// The headers and XML documents with which a version is written to a third-party S3 target. ACLs name accounts of the source, so
/// they are not replicated.
/// </summary>
internal static class S3TargetRequests
{
    public static RemoteCall CallOf(S3TargetObjectName name) => RemoteCall.Of(name.Bucket, name.Key).With("versionId", name.Id);

    public static RemoteCall WithCondition(this RemoteCall call, S3TargetObjectName name) => name.Replaces switch
    {
        null => call,
        "" => call.WithHeader("if-none-match", "*"),
        var etag => call.WithHeader("if-match", $"\"{etag}\""),
    };

    /// <summary>Adds the headers that describe an object.</summary>
    public static RemoteCall WithRow(this RemoteCall call, VersionRow row)
    {
        Attributes attributes = row.Attributes ?? new Attributes();
        (string Name, string? Value)[] headers =
        [
            ("content-type", attributes.ContentType),
            ("cache-control", attributes.CacheControl),
            ("content-disposition", attributes.ContentDisposition),
            ("content-encoding", attributes.ContentEncoding),
            ("content-language", attributes.ContentLanguage),
            ("expires", attributes.Expires),
            ("x-amz-storage-class", attributes.StorageClass),
            ("x-amz-website-redirect-location", attributes.WebsiteRedirect),
            ("x-amz-tagging", string.Join('&', row.Tags.Select(tag => $"{Encode(tag.Name)}={Encode(tag.Value)}"))),
            ("x-amz-object-lock-mode", row.Retention is null ? null : LockModes.Name(row.Retention.Mode)),
            ("x-amz-object-lock-retain-until-date", row.Retention is null ? null : HttpDate.FormatIsoExact(
                row.Retention.UntilMs)),
            ("x-amz-object-lock-legal-hold", row.LegalHold ? "ON" : null),
            (KmsHeaders.Method, EncryptionOf(row)),
            (KeyName.Header, row.InnerSeal?.KeyId),
            (KmsHeaders.ContextHeader, row.InnerSeal?.Context.ToBase64()),
        ];
        return call with
        {
            Headers =
            [
                .. call.Headers,
                .. headers.Where(header => header.Value is { Length: > 0 }).Select(header => (header.Name, header.Value!)),
                .. attributes.UserMetadata.Select(pair => ("x-amz-meta-" + pair.Name, pair.Value)),
            ],
        };

        static string Encode(string text) => PercentCoding.Encode(text, keepSlash: false);

        static string? EncryptionOf(VersionRow version) => version switch
        {
            { InnerSeal: not null } => KmsHeaders.Kms,
            { Attributes.SseS3: true } => KmsHeaders.Aes256,
            _ => null,
        };
    }

    /// <summary>Adds the digests that the target checks the body against.</summary>
    public static RemoteCall WithDigests(this RemoteCall call, PartRow body)
        => call.WithHeader("content-md5", Convert.ToBase64String(Convert.FromHexString(body.Etag))).WithChecksum(body.Checksum);

    public static RemoteCall WithChecksum(this RemoteCall call, Checksum? checksum)
        => checksum is null ? call : call.WithHeader(ChecksumNames.Header(checksum.Algorithm), checksum.Value.ToBase64());

    public static RemoteCall WithBypass(this RemoteCall call, bool bypassGovernance)
        => bypassGovernance ? call.WithHeader("x-amz-bypass-governance-retention", "true") : call;

    public static RemoteCall WithPart(this RemoteCall call, string upload, uint number)
        => call.With("uploadId", upload).With("partNumber", number.ToString(CultureInfo.InvariantCulture));

    public static void WriteParts(S3XmlWriter xml, IReadOnlyList<PartRow> parts)
    {
        foreach (PartRow part in parts)
        {
            xml.Open("Part").Element("PartNumber", part.Number).Element("ETag", ETags.Quote(part.Etag));
            if (part.Checksum is { } checksum)
                xml.Element(ChecksumNames.Element(checksum.Algorithm), checksum.Value.ToBase64());
            xml.Close();
        }
    }

    public static void WriteTags(S3XmlWriter xml, IReadOnlyList<Pair> tags)
    {
        xml.Open("TagSet");
        foreach (Pair tag in tags)
            xml.Open("Tag").Element("Key", tag.Name).Element("Value", tag.Value).Close();
        xml.Close();
    }
}
