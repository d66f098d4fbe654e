using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The S3 client for a third-party target. Each call has its own timeout. Members and bodies throw
/// <see cref="ReplicationException"/> if the target or the bucket cannot be used, and <see cref="S3TargetRefusalException"/> if
/// it refuses only this object. A call that may create a version is never retried. Thread-safe.
/// </summary>
public interface IS3TargetStore : IDisposable
{
    /// <summary>Reads the capabilities of a bucket.</summary>
    Task<S3TargetBucket> BucketAsync(string bucket, CancellationToken cancel);

    /// <summary>As <see cref="IMigrationSource.ListAsync"/>.</summary>
    Task<RemotePage> ListAsync(string bucket, string prefix, string after, object? next, CancellationToken cancel);

    /// <summary>
    /// A version or delete marker without its tags, and with its id in <c>ForeignId</c>; null if there is none. <c>SseS3</c> is
    /// true if the target has encrypted it in any way.
    /// </summary>
    Task<VersionRow?> HeadAsync(S3TargetObjectName name, CancellationToken cancel);

    /// <summary>Reads the data of a version that <see cref="HeadAsync"/> has returned, or the range of one part.</summary>
    Task<Stream> ReadAsync(string bucket, VersionRow head, PartRow? part, CancellationToken cancel);

    /// <summary>The tags of a version.</summary>
    Task<IReadOnlyList<Pair>> TagsAsync(S3TargetObjectName name, CancellationToken cancel);

    /// <summary>
    /// A trial write: creates a multipart upload with the headers of a row, and aborts it. This tests permissions and headers,
    /// and stores nothing.
    /// </summary>
    /// <param name="name">Without an id.</param>
    /// <param name="row">The source of the request headers.</param>
    /// <param name="asksEncryption">True to find out how it would be encrypted. That may take one more request.</param>
    /// <param name="cancel">Cancels the request.</param>
    Task<S3TargetTrial> TryWriteAsync(S3TargetObjectName name, VersionRow row, bool asksEncryption, CancellationToken cancel);

    /// <summary>Writes a version with the attributes, tags, locks and encryption of a row.</summary>
    /// <param name="name">Without an id.</param>
    /// <param name="row">The source of the request headers.</param>
    /// <param name="whole">Size and checksum of the body, and its MD5 as the ETag.</param>
    /// <param name="body">The plaintext.</param>
    /// <param name="cancel">Cancels the request.</param>
    Task<S3TargetVersion> PutAsync(S3TargetObjectName name, VersionRow row, PartRow whole, Stream body, CancellationToken cancel);

    /// <summary>Creates a multipart upload, and returns its id. The row's checksum names the algorithm of the parts.</summary>
    Task<string> BeginAsync(S3TargetObjectName name, VersionRow row, CancellationToken cancel);

    /// <summary>Number, size and ETag of the parts that an upload has; null if the upload is gone.</summary>
    Task<IReadOnlyList<PartRow>?> PartsAsync(S3TargetObjectName name, string upload, CancellationToken cancel);

    /// <summary>Uploads a part whose row has its MD5 as the ETag. Returns the target's ETag.</summary>
    Task<string> PutPartAsync(S3TargetObjectName name, string upload, PartRow part, Stream body, CancellationToken cancel);

    /// <summary>Completes a multipart upload. The parts carry the target's ETags.</summary>
    Task<S3TargetVersion> CompleteAsync(
        S3TargetObjectName name, string upload, VersionRow row, IReadOnlyList<PartRow> parts, CancellationToken cancel);

    /// <summary>Aborts a multipart upload, if it still exists.</summary>
    Task AbortAsync(S3TargetObjectName name, string upload, CancellationToken cancel);

    /// <summary>Deletes a version permanently, or without an id the current object.</summary>
    /// <param name="name">What to delete.</param>
    /// <param name="bypassGovernance">True to override a retention in governance mode.</param>
    /// <param name="cancel">Cancels the request.</param>
    /// <returns>The id of the delete marker; empty if the target returns none.</returns>
    Task<string> DeleteAsync(S3TargetObjectName name, bool bypassGovernance, CancellationToken cancel);

    /// <summary>Replaces the tags of a version.</summary>
    Task SetTagsAsync(S3TargetObjectName name, IReadOnlyList<Pair> tags, CancellationToken cancel);

    /// <summary>Sets the retention of a version, or removes it.</summary>
    Task SetRetentionAsync(S3TargetObjectName name, Retention? retention, bool bypassGovernance, CancellationToken cancel);

    /// <summary>Sets or releases the legal hold of a version.</summary>
    Task SetHoldAsync(S3TargetObjectName name, bool isHeld, CancellationToken cancel);
}

/// <summary>An object at a third-party S3 target.</summary>
/// <param name="Bucket">Its bucket.</param>
/// <param name="Key">Its key.</param>
/// <param name="Id">The version id; null for the current version.</param>
public sealed record S3TargetObjectName(string Bucket, string Key, string? Id = null)
{
    /// <summary>For a write: the ETag that the current object must have, or empty if there must be none. Null for any.</summary>
    public string? Replaces { get; init; }
}

/// <summary>The capabilities of a bucket at a third-party S3 target.</summary>
/// <param name="HasVersions">Its versioning is enabled.</param>
/// <param name="HasLocks">It has Object Lock.</param>
/// <param name="HasTags">The target supports object tags.</param>
/// <param name="MayReplicateOnward">It is in a Predastore, and has replication rules or does not let them be read.</param>
public sealed record S3TargetBucket(bool HasVersions, bool HasLocks, bool HasTags, bool MayReplicateOnward);

/// <summary>A version that a third-party S3 target has stored.</summary>
/// <param name="Id">"null" without versioning.</param>
/// <param name="Etag">Without quotes.</param>
/// <param name="IsEncrypted">True if the response names a server-side encryption.</param>
public sealed record S3TargetVersion(string Id, string Etag, bool IsEncrypted = false);

/// <summary>The result of a trial write.</summary>
/// <param name="Key">The key under which the target would store the object; empty if it does not say.</param>
/// <param name="IsEncrypted">True for any server-side encryption.</param>
/// <param name="HasKmsKey">True for SSE-KMS.</param>
public sealed record S3TargetTrial(string Key, bool IsEncrypted, bool HasKmsKey);
