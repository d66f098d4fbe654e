using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity;
using Predastore.Http.Migration;
using Predastore.Http.Minio;

namespace Predastore.Http.Remotes;

/// <summary>
/// Finds keys that work here and not in the old store. A move removes none, because it cannot tell a key that was revoked there
/// from one that was made here.
/// </summary>
internal static class StaleKeys
{
    /// <summary>One warning that names them; none if there is no such key.</summary>
    public static async Task<string[]> WarningsAsync(
        IObjectStore store, string account, MinioImport old, CancellationToken cancel)
    {
        HashSet<string> known =
        [
            .. old.Items.OfType<ImportedKey>().Where(key => !key.Inactive).Select(key => key.Name),
            .. old.Losses.Where(loss => loss.Kind == "key").Select(loss => loss.Name),
        ];
        List<string> stale = await store
            .ListIdentitiesAsync(new ListIdentities { Account = account, Kind = IdentityType.IdentityKey }, cancel)
            .Where(key => !key.Inactive && !known.Contains(key.Id)).Select(key => key.Id).ToListAsync(cancel);
        return stale.Count == 0 ? [] :
        [
            $"These keys work here, and not in the old store: {MigrationAdmin.Names(stale)}. "
            + "If they were revoked there, run 's3d admin key disable --id ID' for each.",
        ];
    }
}
