using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>The operations of a migrating store that depend on the client: its permissions, and its SSE-C key.</summary>
public interface IMigratingStore
{
    /// <summary>Like <see cref="IObjectStore.QueryAsync"/>, for a client that has not been authorized yet.</summary>
    Task<QueryResult> QueryAsync(Query query, IMigrationSourceGuard? guard, CancellationToken cancel);

    /// <summary>Like <see cref="IObjectStore.OpenAsync"/>, for a client that has not been authorized yet.</summary>
    Task<IObjectReader> OpenAsync(GetVersion query, IMigrationSourceGuard? guard, CancellationToken cancel);

    /// <summary>Fetches a version that has failed with <see cref="RemoteStoreFault.NeedsKey"/>, and disposes the key.</summary>
    /// <exception cref="StoreException">The version has not been fetched yet, or the source rejects the key.</exception>
    Task FetchAsync(GetVersion query, ClientKey key, CancellationToken cancel);
}

/// <summary>Keeps unauthorized clients from causing requests to the source.</summary>
public interface IMigrationSourceGuard
{
    /// <summary>Throws if the client will be denied regardless of what the source returns.</summary>
    /// <param name="query">The client's query.</param>
    /// <param name="found">The result from the local metadata alone.</param>
    Task AdmitAsync(GetVersion query, QueryResult found);
}
