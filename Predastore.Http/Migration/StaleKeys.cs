using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin.Users;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Minio;
using Predastore.Http.Remotes;

namespace Predastore.Http.Migration;

/// <summary>
/// Finds access keys and LDAP mappings that work on this cluster but not in the source. A migration removes none of them, because
/// it cannot tell one that was revoked in the source from one that was created on this cluster.
/// </summary>
internal static class StaleKeys
{
    /// <summary>A warning that names the keys, and one that names the mappings, if there are any.</summary>
    public static async Task<string[]> WarningsAsync(
        IObjectStore store, string account, MinioImport source, CancellationToken cancel)
        => [.. await OfKeysAsync(store, account, source, cancel), .. await OfMappingsAsync(store, account, source, cancel)];

    // A DN that has lost its last policy is missing from the export, so --replace does not reach it.
    private static async Task<string[]> OfMappingsAsync(
        IObjectStore store, string account, MinioImport source, CancellationToken cancel)
    {
        HashSet<string> known = source.Items
            .Where(item => item is ImportedUser { Policies.Count: > 0 } or ImportedGroup { Policies.Count: > 0 })
            .Select(item => item.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        List<string> stale = await new[] { IdentityType.IdentityUser, IdentityType.IdentityGroup }.ToAsyncEnumerable()
            .SelectMany(kind => store.ListIdentitiesAsync(
                new ListIdentities { Account = account, Kind = kind, Prefix = DirectoryNames.Prefix }, cancel))
            .Where(row => row.Policies.Count > 0 && !known.Contains(row.Name)).Select(row => row.Directory.Dn)
            .ToListAsync(cancel);
        return stale.Count == 0 ? [] :
        [
            $"These DNs have policies on this cluster, but none in the source: {RemoteResponse.QuoteAll(stale)}. If the "
            + "policies were detached in the source, use 'mc idp ldap policy detach' on this cluster too.",
        ];
    }

    private static async Task<string[]> OfKeysAsync(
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
