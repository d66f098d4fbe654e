using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// An S3 store that links write to. Each call has a timeout of its own. Members and bodies throw <see cref="ReplicationException"/> if
/// the store or the bucket cannot be used, and <see cref="S3TargetRefusalException"/> if it refuses only this object. A call that
/// may make a version is sent once. Thread-safe.
/// </summary>
public interface IS3TargetStore : IDisposable
{
    /// <summary>What a bucket can hold.</summary>
    Task<S3TargetBucket> BucketAsync(string bucket, CancellationToken cancel);

    /// <summary>As <see cref="IMigrationSource.ListAsync"/>.</summary>
    Task<SourcePage> ListAsync(string bucket, string prefix, string after, object? next, CancellationToken cancel);

    /// <summary>
    /// A version or delete marker without its tags, and with its id in <c>ForeignId</c>; null if there is none. <c>SseS3</c>
    /// is true if the store has encrypted it in any way.
    /// </summary>
    Task<VersionRow?> HeadAsync(S3TargetObjectName name, CancellationToken cancel);

    /// <summary>All bytes of a version, as <see cref="HeadAsync"/> has shown it.</summary>
    Task<Stream> ReadAsync(string bucket, VersionRow head, CancellationToken cancel);

    /// <summary>The tags of a version.</summary>
    Task<IReadOnlyList<Pair>> TagsAsync(S3TargetObjectName name, CancellationToken cancel);

    /// <summary>
    /// Begins an upload with the headers of a row, and aborts it. So it shows the right to write, and stores nothing.
    /// </summary>
    /// <param name="name">Without an id.</param>
    /// <param name="row">What the headers say.</param>
    /// <param name="asksEncryption">True to find out how it would be encrypted. That may take one more request.</param>
    /// <param name="cancel">Ends the call.</param>
    Task<S3TargetTrial> TryWriteAsync(S3TargetObjectName name, VersionRow row, bool asksEncryption, CancellationToken cancel);

    /// <summary>Writes a version with the attributes, tags, locks and encryption of a row.</summary>
    /// <param name="name">Without an id.</param>
    /// <param name="row">What the headers say.</param>
    /// <param name="whole">Size and checksum of the body, and its MD5 as the ETag.</param>
    /// <param name="body">The plain bytes.</param>
    /// <param name="cancel">Ends the call.</param>
    Task<S3TargetVersion> PutAsync(S3TargetObjectName name, VersionRow row, PartRow whole, Stream body, CancellationToken cancel);

    /// <summary>
    /// Begins an upload in parts, and gives its id. The checksum of the row names the kind that the parts have.
    /// </summary>
    Task<string> BeginAsync(S3TargetObjectName name, VersionRow row, CancellationToken cancel);

    /// <summary>Number, size and ETag of the parts that an upload has; null if the upload is gone.</summary>
    Task<IReadOnlyList<PartRow>?> PartsAsync(S3TargetObjectName name, string upload, CancellationToken cancel);

    /// <summary>Writes a part, whose row has its MD5 as the ETag. It gives the ETag of the store.</summary>
    Task<string> PutPartAsync(S3TargetObjectName name, string upload, PartRow part, Stream body, CancellationToken cancel);

    /// <summary>Makes a version of parts, which have the ETags of the store.</summary>
    Task<S3TargetVersion> CompleteAsync(
        S3TargetObjectName name, string upload, VersionRow row, IReadOnlyList<PartRow> parts, CancellationToken cancel);

    /// <summary>Ends an upload, if it is still there.</summary>
    Task AbortAsync(S3TargetObjectName name, string upload, CancellationToken cancel);

    /// <summary>Deletes a version for ever, or without an id the current object.</summary>
    /// <param name="name">What to delete.</param>
    /// <param name="bypasses">True to override a retention in governance mode.</param>
    /// <param name="cancel">Ends the call.</param>
    /// <returns>The id of the delete marker; empty if the store names none.</returns>
    Task<string> DeleteAsync(S3TargetObjectName name, bool bypasses, CancellationToken cancel);

    /// <summary>Replaces the tags of a version.</summary>
    Task SetTagsAsync(S3TargetObjectName name, IReadOnlyList<Pair> tags, CancellationToken cancel);

    /// <summary>Sets the retention of a version, or removes it.</summary>
    Task SetRetentionAsync(S3TargetObjectName name, Retention? retention, bool bypasses, CancellationToken cancel);

    /// <summary>Sets or ends the legal hold of a version.</summary>
    Task SetHoldAsync(S3TargetObjectName name, bool isHeld, CancellationToken cancel);
}

/// <summary>An object of a foreign store.</summary>
/// <param name="Bucket">Its bucket.</param>
/// <param name="Key">Its key.</param>
/// <param name="Id">Of a version; null for the current one.</param>
public sealed record S3TargetObjectName(string Bucket, string Key, string? Id = null);

/// <summary>What a bucket of a foreign store can hold.</summary>
/// <param name="HasVersions">Its versioning is enabled.</param>
/// <param name="HasLocks">It has Object Lock.</param>
/// <param name="HasTags">The store keeps the tags of objects.</param>
/// <param name="MaySendOn">It is in a Predastore, and has rules of replication or does not tell.</param>
public sealed record S3TargetBucket(bool HasVersions, bool HasLocks, bool HasTags, bool MaySendOn);

/// <summary>A version that a foreign store has taken.</summary>
/// <param name="Id">"null" without versioning.</param>
/// <param name="Etag">Without quotes.</param>
/// <param name="IsEncrypted">True if the response names a server-side encryption.</param>
public sealed record S3TargetVersion(string Id, string Etag, bool IsEncrypted = false);

/// <summary>How a foreign store would write an object.</summary>
/// <param name="Key">Under which it would store it; empty if it does not say.</param>
/// <param name="IsEncrypted">True for any server-side encryption.</param>
/// <param name="HasKmsKey">True for SSE-KMS.</param>
public sealed record S3TargetTrial(string Key, bool IsEncrypted, bool HasKmsKey);
