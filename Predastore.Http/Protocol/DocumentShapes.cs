using System.Collections.Frozen;

namespace Predastore.Http.Protocol;

/// <summary>The elements of every XML document that the server takes. Source: botocore's models of S3 and S3 Control.</summary>
internal static class DocumentShapes
{
    private static readonly XmlShape Tags = Many("Tag", "Key", "Value");

    // Some SDKs write the attribute xsi:type as an element.
    private static readonly XmlShape Grants = Many(
        "Grant", One("Grantee", "ID", "DisplayName", "EmailAddress", "URI", "Type", "type"), "Permission");

    private static readonly XmlShape[] Conditions = ["Prefix", Tags, "ObjectSizeGreaterThan", "ObjectSizeLessThan"];

    private static readonly XmlShape LifecycleRule = Many(
        "Rule", "ID", "Status", "Prefix", One("Filter", [.. Conditions, One("And", Conditions)]),
        One("Expiration", "Days", "Date", "ExpiredObjectDeleteMarker",
            Foreign("ExpiredObjectAllVersions", "Leave it out, and add NoncurrentVersionExpiration to delete older versions.")),
        Many("Transition", "Days", "Date", "StorageClass"),
        One("NoncurrentVersionExpiration", "NoncurrentDays", "NewerNoncurrentVersions"),
        Many("NoncurrentVersionTransition", "NoncurrentDays", "NewerNoncurrentVersions", "StorageClass"),
        One("AbortIncompleteMultipartUpload", "DaysAfterInitiation"),
        Foreign("DelMarkerExpiration", "Use NoncurrentVersionExpiration and ExpiredObjectDeleteMarker."),
        Foreign("AllVersionsExpiration", "Use Expiration and NoncurrentVersionExpiration."));

    private static readonly XmlShape[] Events =
        ["Id", Texts("Event"), One("Filter", One("S3Key", Many("FilterRule", "Name", "Value")))];

    /// <summary>The shape of each document, by the name of its root.</summary>
    public static readonly FrozenDictionary<string, XmlShape> All = new[]
    {
        One("AccelerateConfiguration", "Status"),
        One("AccessControlPolicy", One("Owner", "ID", "DisplayName"), One("AccessControlList", Grants)),
        One("BucketLoggingStatus", One(
            "LoggingEnabled", "TargetBucket", "TargetPrefix", One("TargetGrants", Grants),
            One("TargetObjectKeyFormat", One("SimplePrefix"), One("PartitionedPrefix", "PartitionDateSource")))),

        // MinIO's SDKs send a part back as ListParts showed it, with its size and time.
        One("CompleteMultipartUpload", Many(
            "Part", ["PartNumber", "ETag", .. ChecksumNames.All.Select(ChecksumNames.Element), "Size", "LastModified"])),
        One("CORSConfiguration", Many(
            "CORSRule", "ID", Texts("AllowedMethod"), Texts("AllowedOrigin"), Texts("AllowedHeader"), Texts("ExposeHeader"),
            "MaxAgeSeconds")),
        One("CreateBucketConfiguration",
            "LocationConstraint", One("Location", "Type", "Name"), One("Bucket", "DataRedundancy", "Type"), One("Tags", Tags)),
        One("Delete", Many("Object", "Key", "VersionId", "ETag", "LastModifiedTime", "Size"), "Quiet"),
        One("LegalHold", "Status"),
        One("LifecycleConfiguration", LifecycleRule),
        One("NotificationConfiguration",
            Many("QueueConfiguration", ["Queue", .. Events]), Many("TopicConfiguration", ["Topic", .. Events]),
            Many("CloudFunctionConfiguration", ["CloudFunction", "InvocationRole", .. Events]), One("EventBridgeConfiguration")),
        One("ObjectLockConfiguration", "ObjectLockEnabled", One("Rule", One("DefaultRetention", "Mode", "Days", "Years"))),
        One("OwnershipControls", One("Rule", "ObjectOwnership")),
        One("PublicAccessBlockConfiguration", "BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy",
            "RestrictPublicBuckets"),
        One("RequestPaymentConfiguration", "Payer"),
        One("Retention", "Mode", "RetainUntilDate"),
        One("ServerSideEncryptionConfiguration", One(
            "Rule", One("ApplyServerSideEncryptionByDefault", "SSEAlgorithm", "KMSMasterKeyID"), "BucketKeyEnabled",
            One("BlockedEncryptionTypes", "EncryptionType"))),
        One("Tagging", One("TagSet", Tags)),
        One("TagResourceRequest", One("Tags", Tags)),

        // An SDK for Java writes MFADelete.
        One("VersioningConfiguration", "Status", "MfaDelete", "MFADelete",
            Foreign("ExcludedPrefixes", "All keys of a bucket have versions. Put the others into a bucket without versioning."),
            Foreign("ExcludeFolders", "All keys of a bucket have versions. Leave it out.")),
        One("WebsiteConfiguration",
            One("IndexDocument", "Suffix"), One("ErrorDocument", "Key"), One("RedirectAllRequestsTo", "HostName", "Protocol"),
            One("RoutingRules", Many(
                "RoutingRule", One("Condition", "KeyPrefixEquals", "HttpErrorCodeReturnedEquals"),
                One("Redirect", "Protocol", "HostName", "ReplaceKeyPrefixWith", "ReplaceKeyWith", "HttpRedirectCode")))),
    }.ToFrozenDictionary(shape => shape.Name);

    private static XmlShape One(string name, params XmlShape[] children) => new(name, children);

    private static XmlShape Many(string name, params XmlShape[] children) => new(name, children) { Repeats = true };

    private static XmlShape Texts(string name) => new(name) { Repeats = true };

    private static XmlShape Foreign(string name, string advice) => new(name) { Advice = advice };
}
