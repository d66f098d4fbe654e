using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity;

/// <summary>
/// The key that wraps those of session tokens in a pair of sites. Their master keys differ, and both have this one.
/// </summary>
internal static class SessionKeys
{
    /// <summary>For a new token; null if the cluster has no second site. The caller disposes it.</summary>
    public static async Task<KeyWrap?> ForSealingAsync(IObjectStore store, MasterKeys masters, CancellationToken cancel)
        => await ReadAsync(store, cancel) is { Row.Role: not SiteRole.SiteNone } site ? Of(site.SessionKey, masters) : null;

    /// <summary>
    /// For a token that no master key opens. Below <see cref="Feature.PairSessionsEnd"/> it outlasts the pair. The caller
    /// disposes it.
    /// </summary>
    public static async Task<KeyWrap?> ForOpeningAsync(IObjectStore store, MasterKeys masters, CancellationToken cancel)
        => await ReadAsync(store, cancel) is { } site ? Of(site.SessionKey, masters) : null;

    /// <summary>
    /// True if the key of a pair has opened the session, and the cluster no longer has that key. The record of a session ends
    /// only with the pair, so that a key rotation stops no restore.
    /// </summary>
    public static bool HasLostItsKey(Session session, PrincipalBuilder rows, MasterKeys masters)
    {
        if (session.SiteKeyId is null)
            return false;
        IdentityRow? row = rows.Find(IdentityType.IdentitySiteKey, SiteRow.SessionKeyId);
        using KeyWrap? now = row is null ? null : Of(row.Secret, masters);
        return session.IsRecord ? now is null : now?.KeyId != session.SiteKeyId;
    }

    private static async Task<SitePage?> ReadAsync(IObjectStore store, CancellationToken cancel)
        => store.FeatureLevel < Feature.Sites
        ? null
        : (await store.QueryAsync(new Query { GetSite = new GetSite { SessionKey = true } }, cancel)).Site;

    private static KeyWrap? Of(ByteString wrapped, MasterKeys masters)
    {
        if (wrapped.IsEmpty)
            return null;

        byte[] key = masters.Unwrap(KeyPurpose.StoredSecret, wrapped.Span);
        var wrap = new KeyWrap(key, "predastore/1/site-session");
        CryptographicOperations.ZeroMemory(key);
        return wrap;
    }
}
