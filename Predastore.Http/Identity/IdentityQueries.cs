using System.Runtime.CompilerServices;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Http.Identity;

/// <summary>Queries about identities.</summary>
internal static class IdentityQueries
{
    /// <summary>The rows that a query names, for callers who change none of them.</summary>
    public static async Task<IList<IdentityRow>> FindIdentitiesAsync(
        this IObjectStore store, FindIdentities query, CancellationToken cancel)
        => (await store.QueryAsync(new Query { FindIdentities = query }, cancel)).Identities;

    /// <summary>All rows that a query asks for, page by page.</summary>
    public static async IAsyncEnumerable<IdentityRow> ListIdentitiesAsync(
        this IObjectStore store, ListIdentities query, [EnumeratorCancellation] CancellationToken cancel)
    {
        query = query.Clone();
        QueryResult page;
        do
        {
            page = await store.QueryAsync(new Query { ListIdentities = query }, cancel);
            foreach (IdentityRow row in page.Identities)
                yield return row;
            query.After = page.NextAfter;
        }
        while (page.Truncated);
    }
}
