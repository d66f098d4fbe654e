using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>Reads what <see cref="Admission"/> needs, for code that runs outside the state machine and the gateway.</summary>
internal static class AccessQueries
{
    /// <summary>The effective public access block and the ownership of a bucket.</summary>
    public static async Task<BucketAccess> AccessOfAsync(this IObjectStore store, BucketRow bucket, CancellationToken cancel)
    {
        var find = new FindIdentities();
        find.Names.AddRange(
            PublicAccess.SettingsOf(bucket).Select(id => new IdentityName { Kind = IdentityType.IdentitySettings, Id = id }));
        QueryResult found = await store.QueryAsync(new Query { FindIdentities = find }, cancel).ConfigureAwait(false);
        return BucketAccess.Of(bucket, id => PublicAccess.Of(found.Identities.FirstOrDefault(row => row.Id == id)));
    }
}
