using System.Collections.Frozen;
using static Predastore.Http.Protocol.XmlShape;

namespace Predastore.Http.Protocol;

/// <summary>
/// The elements of the XML documents that the server takes. A bucket setting has its shape beside its reader. Source: botocore's
/// models of S3 and S3 Control.
/// </summary>
internal static class DocumentShapes
{
    public static readonly XmlShape Tags = Many("Tag", "Key", "Value");

    // Some SDKs write the attribute xsi:type as an element.
    public static readonly XmlShape Grants = Many(
        "Grant", One("Grantee", "ID", "DisplayName", "EmailAddress", "URI", "Type", "type"), "Permission");

    /// <summary>The shape of each document, by the name of its root.</summary>
    public static readonly FrozenDictionary<string, XmlShape> All = new[]
    {
        One("AccelerateConfiguration", "Status"),
        One("AccessControlPolicy", One("Owner", "ID", "DisplayName"), One("AccessControlList", Grants)),

        // MinIO's SDKs send a part back as ListParts showed it, with its size and time.
        One("CompleteMultipartUpload", Many(
            "Part", ["PartNumber", "ETag", .. ChecksumNames.All.Select(ChecksumNames.Element), "Size", "LastModified"])),
        One("CreateBucketConfiguration",
            "LocationConstraint", One("Location", "Type", "Name"), One("Bucket", "DataRedundancy", "Type"), One("Tags", Tags)),
        One("Delete", Many("Object", "Key", "VersionId", "ETag", "LastModifiedTime", "Size"), "Quiet"),
        One("LegalHold", "Status"),
        One("RequestPaymentConfiguration", "Payer"),
        One("Retention", "Mode", "RetainUntilDate"),
        One("Tagging", One("TagSet", Tags)),
        One("TagResourceRequest", One("Tags", Tags)),
    }.ToFrozenDictionary(shape => shape.Name);
}
