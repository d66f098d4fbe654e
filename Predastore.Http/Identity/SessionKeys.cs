using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity;

/// <summary>
/// The key that wraps those of session tokens in a pair of sites. Their master keys differ, and both have this one.
/// </summary>
internal static class SessionKeys
{
    /// <summary>For a new token; null if the cluster has no second site. The caller disposes it.</summary>
    public static async Task<KeyWrap?> ForSealingAsync(IObjectStore store, MasterKeys masters, CancellationToken cancel)
        => await ReadAsync(store, cancel) is { Row.Role: not SiteRole.SiteNone } site ? Of(site, masters) : null;

    /// <summary>For a token that no master key opens. Sessions outlast a pair of sites. The caller disposes it.</summary>
    public static async Task<KeyWrap?> ForOpeningAsync(IObjectStore store, MasterKeys masters, CancellationToken cancel)
        => await ReadAsync(store, cancel) is { } site ? Of(site, masters) : null;

    private static async Task<SitePage?> ReadAsync(IObjectStore store, CancellationToken cancel)
        => store.FeatureLevel < Feature.Sites
        ? null
        : (await store.QueryAsync(new Query { GetSite = new GetSite { SessionKey = true } }, cancel)).Site;

    private static KeyWrap? Of(SitePage site, MasterKeys masters)
    {
        if (site.SessionKey.IsEmpty)
            return null;

        byte[] key = masters.Unwrap(KeyPurpose.StoredSecret, site.SessionKey.Span);
        var wrap = new KeyWrap(key, "predastore/1/site-session");
        CryptographicOperations.ZeroMemory(key);
        return wrap;
    }
}
