using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary><see cref="QueryPages"/> for an <see cref="IObjectStore"/>.</summary>
public static class StorePages
{
    /// <summary>All pages of a query, read on demand. A refusal is the last page.</summary>
    public static IAsyncEnumerable<QueryResult> PagesAsync(this IObjectStore store, Query query, CancellationToken cancel)
        => query.PagesAsync(next => store.QueryAsync(next, cancel));
}
