using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Migration;

/// <summary>What a store that moves buckets in needs to know of a client.</summary>
public interface IMigratingStore
{
    /// <summary>As <see cref="IObjectStore.QueryAsync"/>, for a client whose rights are not checked yet.</summary>
    Task<QueryResult> QueryAsync(Query query, IMigrationSourceGuard? guard, CancellationToken cancel);

    /// <summary>As <see cref="IObjectStore.OpenAsync"/>, for a client whose rights are not checked yet.</summary>
    Task<IObjectReader> OpenAsync(GetVersion query, IMigrationSourceGuard? guard, CancellationToken cancel);

    /// <summary>Fetches a version that has failed with <see cref="RemoteStoreFault.NeedsKey"/>, and disposes the key.</summary>
    /// <exception cref="StoreException">It has not come yet, or the old store refuses the key.</exception>
    Task FetchAsync(GetVersion query, ClientKey key, CancellationToken cancel);
}

/// <summary>Keeps clients without rights from making work for the old store.</summary>
public interface IMigrationSourceGuard
{
    /// <summary>Throws if the client will be refused whatever the old store says.</summary>
    /// <param name="query">What the client asks for.</param>
    /// <param name="found">What the rows say of it.</param>
    Task AdmitAsync(GetVersion query, QueryResult found);
}
