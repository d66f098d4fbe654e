using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// The store that buckets are migrated from. These members only read. Each call and each read of a body has its own timeout.
/// Members and bodies throw <see cref="RemoteStoreException"/>. Thread-safe.
/// </summary>
public interface IMigrationSource
{
    /// <summary>
    /// True for the drives of a stopped program. They are as fast as a copy, and usually share their space with this cluster. So
    /// reads trigger no copies, and without a consent to delete there, nothing is copied unless all of it fits.
    /// </summary>
    bool IsOnDrives => false;

    /// <summary>All versions of one key, newest first, if the source can find them without a listing; else null.</summary>
    Task<IReadOnlyList<ListedVersion>?> ReadKeyAsync(string bucket, string key, CancellationToken cancel)
        => Task.FromResult<IReadOnlyList<ListedVersion>?>(null);

    /// <summary>
    /// Tells the keys that have lost more redundancy than others, and are copied first. Null if there are none.
    /// </summary>
    Task<Func<string, bool>?> FindWeakestKeysAsync(CancellationToken cancel) => Task.FromResult<Func<string, bool>?>(null);

    /// <summary>When each bucket was created, in milliseconds. Empty unless the source is known to report true times.</summary>
    Task<IReadOnlyDictionary<string, long>> ListCreationTimesAsync(CancellationToken cancel)
        => Task.FromResult<IReadOnlyDictionary<string, long>>(new Dictionary<string, long>());

    /// <summary>
    /// One page of versions and delete markers. Without ListObjectVersions, objects are listed as null versions.
    /// </summary>
    /// <param name="bucket">The bucket name.</param>
    /// <param name="prefix">Only keys with this prefix are listed.</param>
    /// <param name="after">The page starts after this key; empty to start at the first key.</param>
    /// <param name="next"><see cref="RemotePage.Next"/> of the previous page. It overrides <paramref name="after"/>.</param>
    /// <param name="limit">The maximum number of entries.</param>
    /// <param name="cancel">Cancels the request.</param>
    Task<RemotePage> ListAsync(string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel);

    /// <summary>
    /// One page of a second listing, which is requested in a different way than <see cref="ListAsync"/> so that it does not miss
    /// the same keys. Entries come in any order, and may repeat.
    /// </summary>
    /// <param name="bucket">The bucket name.</param>
    /// <param name="history">True for all versions and delete markers, false for the current objects without version IDs.</param>
    /// <param name="cursor">Empty, or <see cref="VerificationPage.Next"/> of the previous page.</param>
    /// <param name="cancel">Cancels the request.</param>
    Task<VerificationPage> ListForVerificationAsync(string bucket, bool history, string cursor, CancellationToken cancel);

    /// <summary>A view of the same store with only its current objects, and without version IDs.</summary>
    IMigrationSource CurrentOnly();

    /// <summary>The current version or delete marker of a key, read without a listing; null if there is none.</summary>
    Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel);

    /// <summary>The headers, tags and locks of a version.</summary>
    /// <param name="version">The version, which must still have its ETag.</param>
    /// <param name="withBytes">True to open <see cref="RemoteObject.Body"/> too.</param>
    /// <param name="cancel">Cancels the request.</param>
    Task<RemoteObject> OpenAsync(RemoteVersion version, bool withBytes, CancellationToken cancel);

    /// <summary>The number, size and any checksum of each part, in order. Empty if the store does not report the parts.</summary>
    Task<IReadOnlyList<PartRow>> PartsAsync(RemoteVersion version, CancellationToken cancel);

    /// <summary>A range of at least one byte. The version must still have its ETag.</summary>
    Task<Stream> ReadAsync(RemoteVersion version, long offset, long length, CancellationToken cancel);
}

/// <summary>A page of a verification listing.</summary>
/// <param name="Versions">In any order.</param>
/// <param name="Next">A cursor that can be persisted; empty on the last page.</param>
public sealed record VerificationPage(IReadOnlyList<ListedVersion> Versions, string Next);
