using System.Collections.Frozen;
using Predastore.Http.Protocol;

namespace Predastore.Http.Remotes;

/// <summary>
/// Identifies the XML documents of a remote by their child elements. SDKs ignore the name of the root element, so some stores use
/// their own, such as <c>GetBucketVersioningResponse</c>.
/// </summary>
internal static class RemoteRoots
{
    private const string Versioning = "VersioningConfiguration";

    // The first entry whose children are all present wins.
    private static readonly (string Root, string[] Children)[] Kinds =
    [
        ("Error", ["Code", "Message"]),
        ("ListPartsResult", ["UploadId", "IsTruncated"]),
        ("ListPartsResult", ["UploadId", "Part"]),
        ("InitiateMultipartUploadResult", ["UploadId", "Key"]),
        ("CompleteMultipartUploadResult", ["Key", "ETag"]),
        (RemoteListing.OfVersions, ["IsTruncated", "Version"]),
        (RemoteListing.OfVersions, ["IsTruncated", "DeleteMarker"]),
        (RemoteListing.OfVersions, ["IsTruncated", "VersionIdMarker"]),
        (RemoteListing.OfObjects, ["IsTruncated", "Contents"]),
        (RemoteListing.OfObjects, ["IsTruncated", "KeyCount"]),
        ("ListAllMyBucketsResult", ["Buckets"]),
        ("Tagging", ["TagSet"]),
        ("ObjectLockConfiguration", ["ObjectLockEnabled"]),
        ("Retention", ["Mode", "RetainUntilDate"]),
    ];

    private static readonly FrozenSet<string> Known = [Versioning, "LegalHold", .. Kinds.Select(kind => kind.Root)];

    /// <summary>The root element name that S3 uses for this document; its own name if it is not recognized.</summary>
    public static string NameOf(XmlNode root)
    {
        if (Known.Contains(root.Name))
            return root.Name;
        if (Kinds.FirstOrDefault(kind => kind.Children.All(child => root[child] is not null)).Root is { } name)
            return name;
        return root.TextOf("Status") switch
        {
            "Enabled" or "Suspended" => Versioning,
            "ON" or "OFF" => "LegalHold",

            // A bucket that never had versioning returns a document without a status.
            null or "" when root.Name.Contains("Versioning", StringComparison.Ordinal) => Versioning,
            _ => RootNames.Proper(root.Name),
        };
    }
}
