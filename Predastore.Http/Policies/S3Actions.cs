using System.Collections.Frozen;

namespace Predastore.Http.Policies;

/// <summary>What kind of resource an action is done to, and so which ARN a policy must name for it.</summary>
public enum S3ResourceType
{
    /// <summary>No bucket: the ARN is <c>*</c>.</summary>
    Service,

    /// <summary><c>arn:aws:s3:::BUCKET</c></summary>
    Bucket,

    /// <summary><c>arn:aws:s3:::BUCKET/KEY</c></summary>
    Object,
}

/// <summary>An S3 action that a policy can name.</summary>
/// <param name="Name">With its prefix: <c>s3:GetObject</c>.</param>
/// <param name="Resource">What it is done to.</param>
/// <param name="Keys">Which of S3's condition keys a request for it can have, besides those that every request has.</param>
public sealed record S3Action(string Name, S3ResourceType Resource, S3KeyGroups Keys)
{
    internal string InLowerCase { get; } = Name.ToLowerInvariant();
}

/// <summary>All S3 actions that concern buckets and objects, as AWS's service authorisation reference has them.</summary>
public static class S3Actions
{
    private const S3KeyGroups Written = S3KeyGroups.RequestTags | S3KeyGroups.Acl | S3KeyGroups.Copy | S3KeyGroups.Encryption | S3KeyGroups.StorageClass
        | S3KeyGroups.Lock | S3KeyGroups.LegalHold | S3KeyGroups.Redirect | S3KeyGroups.Conditional;

    /// <summary>In the order of their names.</summary>
    public static IReadOnlyList<S3Action> All { get; } =
    [
        .. Of(S3ResourceType.Service, S3KeyGroups.None, "GetAccountPublicAccessBlock", "ListAllMyBuckets", "PutAccountPublicAccessBlock"),
        .. Of(S3ResourceType.Bucket, S3KeyGroups.Location | S3KeyGroups.Acl | S3KeyGroups.Ownership, "CreateBucket"),
        .. Of(S3ResourceType.Bucket, S3KeyGroups.Listing, "ListBucket", "ListBucketMultipartUploads", "ListBucketVersions"),
        .. Of(S3ResourceType.Bucket, S3KeyGroups.Acl, "PutBucketAcl"),
        .. Of(
            S3ResourceType.Bucket, S3KeyGroups.None,
            "DeleteBucket", "DeleteBucketPolicy", "DeleteBucketWebsite",
            "GetAccelerateConfiguration", "GetAnalyticsConfiguration", "GetBucketAcl", "GetBucketCORS", "GetBucketLocation", "GetBucketLogging",
            "GetBucketNotification", "GetBucketObjectLockConfiguration", "GetBucketOwnershipControls", "GetBucketPolicy", "GetBucketPolicyStatus",
            "GetBucketPublicAccessBlock", "GetBucketRequestPayment", "GetBucketTagging", "GetBucketVersioning", "GetBucketWebsite",
            "GetEncryptionConfiguration", "GetIntelligentTieringConfiguration", "GetInventoryConfiguration", "GetLifecycleConfiguration",
            "GetMetricsConfiguration", "GetReplicationConfiguration", "ListTagsForResource", "ListenBucketNotification",
            "PutAccelerateConfiguration", "PutAnalyticsConfiguration", "PutBucketCORS", "PutBucketLogging", "PutBucketNotification",
            "PutBucketObjectLockConfiguration", "PutBucketOwnershipControls", "PutBucketPolicy", "PutBucketPublicAccessBlock",
            "PutBucketRequestPayment", "PutBucketTagging", "PutBucketVersioning", "PutBucketWebsite", "PutEncryptionConfiguration",
            "PutIntelligentTieringConfiguration", "PutInventoryConfiguration", "PutLifecycleConfiguration", "PutMetricsConfiguration",
            "PutReplicationConfiguration", "TagResource", "UntagResource"),
        .. Of(
            S3ResourceType.Object, S3KeyGroups.ExistingTags,
            "DeleteObjectTagging", "GetObject", "GetObjectAcl", "GetObjectAttributes", "GetObjectTagging"),
        .. Of(
            S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.Version,
            "DeleteObjectVersionTagging", "GetObjectVersion", "GetObjectVersionAcl", "GetObjectVersionAttributes", "GetObjectVersionTagging"),
        .. Of(S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.Conditional, "DeleteObject"),
        .. Of(S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.Version, "DeleteObjectVersion"),
        .. Of(S3ResourceType.Object, S3KeyGroups.Version, "GetObjectVersionTorrent"),
        .. Of(
            S3ResourceType.Object, S3KeyGroups.None,
            "AbortMultipartUpload", "GetObjectLegalHold", "GetObjectRetention", "GetObjectTorrent", "GetObjectVersionForReplication",
            "ListMultipartUploadParts", "ObjectOwnerOverrideToBucketOwner", "ReplicateDelete", "ReplicateTags", "RestoreObject"),
        .. Of(S3ResourceType.Object, S3KeyGroups.Encryption, "ReplicateObject"),
        .. Of(S3ResourceType.Object, Written, "BypassGovernanceRetention", "PutObject"),
        .. Of(S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.Acl | S3KeyGroups.StorageClass, "PutObjectAcl"),
        .. Of(S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.Acl | S3KeyGroups.StorageClass | S3KeyGroups.Version, "PutObjectVersionAcl"),
        .. Of(S3ResourceType.Object, S3KeyGroups.LegalHold, "PutObjectLegalHold"),
        .. Of(S3ResourceType.Object, S3KeyGroups.Lock, "PutObjectRetention"),
        .. Of(S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.RequestTags, "PutObjectTagging"),
        .. Of(S3ResourceType.Object, S3KeyGroups.ExistingTags | S3KeyGroups.RequestTags | S3KeyGroups.Version, "PutObjectVersionTagging"),
    ];

    private static readonly FrozenDictionary<string, S3Action> Names = All.ToFrozenDictionary(action => action.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The action of that name, which has no case; null if there is none.</summary>
    public static S3Action? Find(string name) => Names.GetValueOrDefault(name);

    private static IEnumerable<S3Action> Of(S3ResourceType resource, S3KeyGroups keys, params string[] names)
        => names.Select(name => new S3Action("s3:" + name, resource, keys));
}
