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
    public static IAsyncEnumerable<IdentityRow> ListIdentitiesAsync(
        this IObjectStore store, ListIdentities query, CancellationToken cancel)
        => store.PagesAsync(new Query { ListIdentities = query }, cancel).SelectMany(page => page.Identities);

    /// <summary>The access keys of a user.</summary>
    public static IAsyncEnumerable<IdentityRow> KeysOfAsync(this IObjectStore store, IdentityRow user, CancellationToken cancel)
        => store.ListIdentitiesAsync(
            new ListIdentities { Kind = IdentityType.IdentityKey, Account = user.Account, Prefix = user.Id + "/" }, cancel);
}
