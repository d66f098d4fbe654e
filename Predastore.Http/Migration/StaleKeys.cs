using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity;
using Predastore.Http.Minio;
using Predastore.Http.Remotes;

namespace Predastore.Http.Migration;

/// <summary>
/// Finds access keys that work on this cluster but not in the source. A migration removes none of them, because it cannot tell a
/// key that was revoked in the source from one that was created on this cluster.
/// </summary>
internal static class StaleKeys
{
    /// <summary>One warning that names them, or none if there is no such key.</summary>
    public static async Task<string[]> WarningsAsync(
        IObjectStore store, string account, MinioImport source, CancellationToken cancel)
    {
        HashSet<string> known =
        [
            .. source.Items.OfType<ImportedKey>().Where(key => !key.Inactive).Select(key => key.Name),
            .. source.Losses.Where(loss => loss.Kind == "key").Select(loss => loss.Name),
        ];
        List<string> stale = await store
            .ListIdentitiesAsync(new ListIdentities { Account = account, Kind = IdentityType.IdentityKey }, cancel)
            .Where(key => !key.Inactive && !known.Contains(key.Id)).Select(key => key.Id).ToListAsync(cancel);
        return stale.Count == 0 ? [] :
        [
            $"These access keys work on this cluster, but not in the source: {RemoteResponse.QuoteAll(stale)}. If they were "
            + "revoked in the source, run 's3d admin key disable --id ID' for each.",
        ];
    }
}
