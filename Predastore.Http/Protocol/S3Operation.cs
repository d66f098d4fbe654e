namespace Predastore.Http.Protocol;

/// <summary>Every S3 action that is recognised. One without a handler answers what its route says: never another document.</summary>
public enum S3Operation
{
    None = 0,

    // Service.
    ListBuckets,

    // Buckets.
    CreateBucket,
    HeadBucket,
    DeleteBucket,
    GetBucketLocation,
    ListObjects,
    ListObjectsV2,
    ListObjectVersions,
    ListMultipartUploads,
    DeleteObjects,
    GetBucketAcl,
    PutBucketAcl,
    GetBucketAccelerateConfiguration,
    GetBucketRequestPayment,
    PostObject,
    GetBucketPolicyStatus,

    /// <summary>GET, PUT or DELETE of a row of the table of settings. <see cref="Route.Name"/> says which.</summary>
    BucketSetting,
    BucketSubresource,

    // Objects.
    GetObject,
    HeadObject,
    PutObject,
    CopyObject,
    RenameObject,
    DeleteObject,
    GetObjectAttributes,
    GetObjectTagging,
    PutObjectTagging,
    DeleteObjectTagging,
    GetObjectAcl,
    PutObjectAcl,
    GetObjectRetention,
    PutObjectRetention,
    GetObjectLegalHold,
    PutObjectLegalHold,
    CreateMultipartUpload,
    UploadPart,
    UploadPartCopy,
    CompleteMultipartUpload,
    AbortMultipartUpload,
    ListParts,
    ObjectSubresource,

    // Browsers.
    Preflight,

    // S3 Control.
    ListTagsForResource,
    TagResource,
    UntagResource,

    // MinIO's extensions.
    ListenBucketNotification,
}
