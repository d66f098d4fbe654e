using System.Collections.Frozen;

namespace Predastore.Http.Policies;

/// <summary>What a right of an operation is about.</summary>
public enum RightOn
{
    /// <summary>No bucket: <see cref="S3Arn.Everything"/>.</summary>
    Service,

    /// <summary>The bucket of the request.</summary>
    Bucket,

    /// <summary>The object of the request; of DeleteObjects each key by itself.</summary>
    Object,

    /// <summary>The object that is copied or renamed.</summary>
    Source,
}

/// <summary>When an operation needs a right.</summary>
public enum RightWhen
{
    Always,

    /// <summary>An access control list that is not private is sent, canned or as grants.</summary>
    Acl,

    /// <summary>Tags are sent, or copied along.</summary>
    Tags,

    /// <summary>A retention is sent.</summary>
    Retention,

    /// <summary>A legal hold is sent.</summary>
    LegalHold,

    /// <summary><c>x-amz-bypass-governance-retention</c> is sent.</summary>
    Bypass,

    /// <summary><c>x-amz-bucket-object-lock-enabled</c> is sent.</summary>
    ObjectLock,

    /// <summary><c>x-amz-object-ownership</c> is sent.</summary>
    Ownership,
}

/// <summary>A right that an operation needs.</summary>
/// <param name="Action">Name of the action, with its prefix.</param>
/// <param name="On">What it is needed on.</param>
/// <param name="When">When it is needed.</param>
/// <param name="VersionAction">Needed instead where a version id is given; null if that makes no difference.</param>
public sealed record S3Right(string Action, RightOn On, RightWhen When = RightWhen.Always, string? VersionAction = null)
{
    /// <summary>The action for a request that names a version, or does not.</summary>
    public string ActionFor(bool hasVersionId) => hasVersionId && VersionAction is not null ? VersionAction : Action;
}

/// <summary>
/// Which rights each S3 operation needs: all of them whose occasion arises. Operations have the names that AWS's API gives them.
/// A bucket setting names its actions in its own row.
/// </summary>
public static class OperationActions
{
    private static readonly S3Right[] Put =
    [
        Object("PutObject"), Object("PutObjectAcl", when: RightWhen.Acl), Object("PutObjectTagging", when: RightWhen.Tags),
        Object("PutObjectRetention", when: RightWhen.Retention), Object("PutObjectLegalHold", when: RightWhen.LegalHold),
    ];

    private static readonly S3Right[] Read = [Object("GetObject", "GetObjectVersion")];

    private static readonly S3Right[] Delete = [Object("DeleteObject", "DeleteObjectVersion"), Object("BypassGovernanceRetention", when: RightWhen.Bypass)];

    private static readonly S3Right Source = new("s3:GetObject", RightOn.Source, VersionAction: "s3:GetObjectVersion");

    private static readonly FrozenDictionary<string, S3Right[]> Table = new Dictionary<string, S3Right[]>
    {
        ["ListBuckets"] = [new("s3:ListAllMyBuckets", RightOn.Service)],
        ["CreateBucket"] =
        [
            .. Bucket("CreateBucket"), Bucket("PutBucketAcl", RightWhen.Acl), Bucket("PutBucketObjectLockConfiguration", RightWhen.ObjectLock),
            Bucket("PutBucketVersioning", RightWhen.ObjectLock), Bucket("PutBucketOwnershipControls", RightWhen.Ownership),
            Bucket("TagResource", RightWhen.Tags),
        ],
        ["HeadBucket"] = Bucket("ListBucket"),
        ["DeleteBucket"] = Bucket("DeleteBucket"),
        ["ListObjects"] = Bucket("ListBucket"),
        ["ListObjectsV2"] = Bucket("ListBucket"),
        ["ListObjectVersions"] = Bucket("ListBucketVersions"),
        ["ListMultipartUploads"] = Bucket("ListBucketMultipartUploads"),

        ["GetObject"] = Read,
        ["HeadObject"] = Read,
        ["SelectObjectContent"] = Read,
        ["GetObjectTorrent"] = [Object("GetObjectTorrent", "GetObjectVersionTorrent")],
        ["GetObjectAttributes"] = [.. Read, Object("GetObjectAttributes", "GetObjectVersionAttributes")],
        ["PutObject"] = Put,
        ["PostObject"] = Put,
        ["CopyObject"] = [Source, new("s3:GetObjectTagging", RightOn.Source, RightWhen.Tags, "s3:GetObjectVersionTagging"), .. Put],
        ["RenameObject"] =
        [
            new("s3:GetObject", RightOn.Source), new("s3:DeleteObject", RightOn.Source),
            new("s3:GetObjectTagging", RightOn.Source, RightWhen.Tags),
            Object("PutObject"), Object("PutObjectTagging", when: RightWhen.Tags),
        ],
        ["DeleteObject"] = Delete,
        ["DeleteObjects"] = Delete,
        ["CreateMultipartUpload"] = Put,
        ["UploadPart"] = [Object("PutObject")],
        ["UploadPartCopy"] = [Source, Object("PutObject")],
        ["CompleteMultipartUpload"] = [Object("PutObject")],
        ["AbortMultipartUpload"] = [Object("AbortMultipartUpload")],
        ["ListParts"] = [Object("ListMultipartUploadParts")],
        ["GetObjectTagging"] = [Object("GetObjectTagging", "GetObjectVersionTagging")],
        ["PutObjectTagging"] = [Object("PutObjectTagging", "PutObjectVersionTagging")],
        ["DeleteObjectTagging"] = [Object("DeleteObjectTagging", "DeleteObjectVersionTagging")],
        ["GetObjectAcl"] = [Object("GetObjectAcl", "GetObjectVersionAcl")],
        ["PutObjectAcl"] = [Object("PutObjectAcl", "PutObjectVersionAcl")],
        ["GetObjectRetention"] = [Object("GetObjectRetention")],
        ["PutObjectRetention"] = [Object("PutObjectRetention"), Object("BypassGovernanceRetention", when: RightWhen.Bypass)],
        ["GetObjectLegalHold"] = [Object("GetObjectLegalHold")],
        ["PutObjectLegalHold"] = [Object("PutObjectLegalHold")],
        ["RestoreObject"] = [Object("RestoreObject")],

        ["ListTagsForResource"] = Bucket("ListTagsForResource"),
        ["TagResource"] = Bucket("TagResource"),
        ["UntagResource"] = Bucket("UntagResource"),
        ["ListenBucketNotification"] = Bucket("ListenBucketNotification"),
        ["GetBucketLocation"] = Bucket("GetBucketLocation"),
        ["GetBucketPolicyStatus"] = Bucket("GetBucketPolicyStatus"),
        ["GetBucketAcl"] = Bucket("GetBucketAcl"),
        ["PutBucketAcl"] = Bucket("PutBucketAcl"),
        ["GetBucketRequestPayment"] = Bucket("GetBucketRequestPayment"),
        ["GetBucketAccelerateConfiguration"] = Bucket("GetAccelerateConfiguration"),
    }.ToFrozenDictionary();

    /// <summary>Names of all operations.</summary>
    public static IEnumerable<string> All => Table.Keys;

    /// <summary>The rights that an operation needs.</summary>
    /// <exception cref="KeyNotFoundException">There is no such operation: nothing may be allowed for want of a row.</exception>
    public static IReadOnlyList<S3Right> Of(string operation) => Table[operation];

    private static S3Right Bucket(string action, RightWhen when) => new("s3:" + action, RightOn.Bucket, when);

    private static S3Right[] Bucket(string action) => [Bucket(action, RightWhen.Always)];

    private static S3Right Object(string action, string? version = null, RightWhen when = RightWhen.Always)
        => new("s3:" + action, RightOn.Object, when, version is null ? null : "s3:" + version);
}
