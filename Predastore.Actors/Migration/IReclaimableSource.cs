using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// A source at which migrated keys can be deleted. It only carries a deletion out: <see cref="ReclaimWorker"/> decides which
/// keys may go. Members throw <see cref="RemoteStoreException"/>. Thread-safe.
/// </summary>
public interface IReclaimableSource : IMigrationSource
{
    /// <summary>Checks that keys of a bucket can safely be deleted, and changes nothing.</summary>
    Task<ReclaimTerms> GetReclaimTermsAsync(MigrationRow migration, CancellationToken cancel);

    /// <summary>The next keys that the source still has. The first call prepares the bucket for deletions.</summary>
    /// <param name="migration">The migration, with a consent. The call fails if its mark no longer fits.</param>
    /// <param name="after">The page starts after this key; empty to start at the first key.</param>
    /// <param name="limit">The number of versions after which the page ends.</param>
    /// <param name="cancel">Cancels the request.</param>
    Task<LeftoverPage> ListLeftoversAsync(MigrationRow migration, string after, int limit, CancellationToken cancel);

    /// <summary>Deletes keys as they were listed, and no version that the source has got since.</summary>
    /// <returns>For each key, null if it was deleted, and else a sentence that says why not.</returns>
    Task<string?[]> DeleteAsync(MigrationRow migration, IReadOnlyList<Leftover> keys, CancellationToken cancel);

    /// <summary>All bytes of a version, with every check that the source can make without an ETag.</summary>
    Task<Stream> ReadConfirmedAsync(RemoteVersion version, CancellationToken cancel);
}

/// <summary>What an administrator agrees to.</summary>
/// <param name="SourceMark">For <see cref="Consent.SourceMark"/>.</param>
public sealed record ReclaimTerms(string SourceMark)
{
    /// <summary>
    /// True if the source, which should be stopped, has run since the migration began or since the last consent.
    /// </summary>
    public bool HasRun { get; init; }
}

/// <summary>A key that the source still has.</summary>
/// <param name="Key">The key.</param>
/// <param name="Versions">Newest first. Empty if only the remains of a deleted key are left.</param>
public sealed record Leftover(string Key, IReadOnlyList<ListedVersion> Versions)
{
    /// <summary>
    /// A sentence that says why the key must stay, whatever has been copied; null if the source knows no reason.
    /// </summary>
    public string? Objection { get; init; }

    /// <summary>What the source needs to delete exactly what it has listed.</summary>
    public object? Files { get; init; }
}

/// <summary>A page of the keys that the source still has.</summary>
/// <param name="Keys">In S3's order.</param>
/// <param name="Last">The page covers all keys up to this one; null on the last page.</param>
public sealed record LeftoverPage(IReadOnlyList<Leftover> Keys, string? Last)
{
    /// <summary>A sentence about a part of the source that may have further files; null if all of it has responded.</summary>
    public string? Unseen { get; init; }
}
