using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Remotes;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Migration;

/// <summary>A remote as the source of a migration: its S3 client, and the listings for the verification. Thread-safe.</summary>
public sealed class RemoteMigrationSource(RemoteStore store) : IMigrationSource
{
    /// <inheritdoc cref="RemoteStore.Open"/>
    public static RemoteMigrationSource Open(RemoteRow row, MasterKeys masters, TimeProvider time)
        => new(RemoteStore.Open(row, masters, time));

    /// <inheritdoc/>
    public Task<RemotePage> ListAsync(
        string bucket, string prefix, string after, object? next, int limit, CancellationToken cancel)
        => store.ListAsync(bucket, prefix, after, next, limit, cancel);

    /// <inheritdoc/>
    public async Task<VerificationPage> ListForVerificationAsync(
        string bucket, bool history, string cursor, CancellationToken cancel)
    {
        var listing = new VerificationListing(store, bucket);
        bool hasVersions = await store.HasVersionsAsync(bucket, cancel);
        if (!history)
            return await listing.CurrentAsync(cursor, hasVersions, cancel);
        return hasVersions ? await listing.HistoryAsync(cursor, cancel) : new VerificationPage([], "");
    }

    /// <inheritdoc/>
    public IMigrationSource CurrentOnly() => new RemoteMigrationSource(store.CurrentOnly());

    /// <inheritdoc/>
    public Task<ListedVersion?> FindAsync(string bucket, string key, CancellationToken cancel)
        => store.FindAsync(bucket, key, cancel);

    /// <inheritdoc/>
    public Task<RemoteObject> OpenAsync(RemoteVersion version, bool withBytes, CancellationToken cancel)
        => store.OpenAsync(version, withBytes, cancel);

    /// <inheritdoc/>
    public Task<IReadOnlyList<PartRow>> PartsAsync(RemoteVersion version, CancellationToken cancel)
        => store.PartsAsync(version, cancel);

    /// <inheritdoc/>
    public Task<Stream> ReadAsync(RemoteVersion version, long offset, long length, CancellationToken cancel)
        => store.ReadAsync(version, offset, length, cancel);
}
