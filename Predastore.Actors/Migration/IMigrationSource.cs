using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// The S3 store that buckets move in from. It is only read. Each call has a timeout of its own, and so has each read of a body.
/// Members and bodies throw <see cref="RemoteStoreException"/>. Thread-safe.
/// </summary>
public interface IMigrationSource
{
    /// <summary>
    /// One page of versions and delete markers. A store without ListObjectVersions gives its objects as null versions.
    /// </summary>
    /// <param name="bucket">Its name.</param>
    /// <param name="prefix">Of all keys.</param>
    /// <param name="after">The page begins behind this key; empty for the first key.</param>
    /// <param name="next">Instead of <paramref name="after"/>: <see cref="SourcePage.Next"/> of the page before.</param>
    /// <param name="limit">Of entries.</param>
    /// <param name="cancel">Ends the call.</param>
    Task<SourcePage> ListAsync(string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel);

    /// <summary>
    /// One page of a second listing, which is asked for in another way than <see cref="ListAsync"/>. Entries come in any order,
    /// and may repeat.
    /// </summary>
    /// <param name="bucket">Its name.</param>
    /// <param name="history">True for all versions and delete markers, false for the current objects without their ids.</param>
    /// <param name="cursor">Empty, or <see cref="SecondPage.Next"/> of the page before.</param>
    /// <param name="cancel">Ends the call.</param>
    Task<SecondPage> ListAgainAsync(string bucket, bool history, string cursor, CancellationToken cancel);

    /// <summary>The same store, as if it had only its current objects and no version ids.</summary>
    IMigrationSource CurrentOnly();

    /// <summary>The current version or delete marker of a key, asked for without a listing; null if there is none.</summary>
    Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel);

    /// <summary>The headers, tags and locks of a version.</summary>
    /// <param name="version">It must still have its ETag.</param>
    /// <param name="withBytes">True for <see cref="SourceObject.Body"/> as well.</param>
    /// <param name="cancel">Ends the call.</param>
    Task<SourceObject> OpenAsync(SourceVersion version, bool withBytes, CancellationToken cancel);

    /// <summary>
    /// Number and size of each part, in order, and its checksum if the store tells. Empty if it tells no parts.
    /// </summary>
    Task<IReadOnlyList<PartRow>> PartsAsync(SourceVersion version, CancellationToken cancel);

    /// <summary>A range of at least one byte. The version must still have its ETag.</summary>
    Task<Stream> ReadAsync(SourceVersion version, long offset, long length, CancellationToken cancel);
}

/// <summary>A page of a listing.</summary>
/// <param name="Versions">By key, and within a key newest first.</param>
/// <param name="Next">The markers of the next page as the store sent them; null on the last page.</param>
public sealed record SourcePage(IReadOnlyList<ListedVersion> Versions, object? Next)
{
    /// <summary>True if the store sent the keys in another order. Its key markers may then skip keys.</summary>
    public bool WasUnsorted { get; init; }
}

/// <summary>A page of a second listing.</summary>
/// <param name="Versions">In any order.</param>
/// <param name="Next">A cursor that can be stored; empty on the last page.</param>
public sealed record SecondPage(IReadOnlyList<ListedVersion> Versions, string Next);

/// <summary>Names a version in the old store.</summary>
/// <param name="Bucket">Its bucket.</param>
/// <param name="Listed">Its key, id, size and ETag.</param>
/// <param name="HasLocks">
/// The bucket has object lock, so a key that may not see locks must not look like a version without.
/// </param>
public sealed record SourceVersion(string Bucket, ListedVersion Listed, bool HasLocks)
{
    /// <summary>The key of a client (SSE-C), if one has brought it.</summary>
    public ClientKey? Key { get; init; }
}

/// <summary>What the old store says of a version.</summary>
/// <param name="Headers">Size, attributes, tags, retention, legal hold, checksum and KMS key.</param>
public sealed record SourceObject(VersionRow Headers)
{
    /// <summary>All bytes, if they were asked for. The caller disposes it.</summary>
    public Stream? Body { get; init; }

    /// <summary>True if the store has encrypted it in a way that makes its ETag no MD5.</summary>
    public bool HasOpaqueEtag { get; init; }

    /// <summary>What does not carry over, as a sentence; empty for nothing.</summary>
    public string Loss { get; init; } = "";
}
