using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Identity.Ldap;

/// <summary>The LDAP configuration. Its row belongs to no account, so no call of the IAM API can see or change it.</summary>
internal static class LdapProvider
{
    public const string Id = "LDAP";

    public const string NotConfigured = "LDAP is not configured. An administrator can do that with 's3d admin ldap set'.";

    public const string TlsVerify = "verify", TlsUnverified = "unverified", TlsOff = "off";

    public static async Task<bool> IsConfiguredAsync(IObjectStore store, CancellationToken cancel)
        => await FindAsync(store, cancel) is not null;

    public static async Task<IdentityRow?> FindAsync(IObjectStore store, CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.Ldap)
            return null;
        var query = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityProvider, Id = Id } } };
        return (await store.FindIdentitiesAsync(query, cancel)).FirstOrDefault(row => row.Ldap is not null);
    }

    public static string PasswordOf(IdentityRow provider, MasterKeys masters)
        => provider.Secret.IsEmpty ? "" : Encoding.UTF8.GetString(masters.Unwrap(KeyPurpose.StoredSecret, provider.Secret.Span));
}
