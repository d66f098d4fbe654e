using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>
/// Two sites that are cut off can each create a KMS key of one name. A rejoin keeps both: the former primary's gets the name
/// NAME~FINGERPRINT, which no client can use. It wraps nothing new, and reads of objects that name NAME try it too.
/// </summary>
internal static class TwinKeys
{
    private const char Separator = '~';

    /// <summary>Stores a key of the former primary that differs from the key of its name, or has none.</summary>
    /// <returns>The name under which it is kept; null if a node or the other site would not find it.</returns>
    public static async Task<string?> KeepAsync(IamCall call, IdentityRow key)
    {
        if (await call.LevelOfSitesAsync() < Feature.TwinKmsKeys)
            return null;
        string name = key.Id;
        if ((await call.PeekAsync(key.Kind, [name])).Count > 0)
        {
            byte[] secret = call.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, key.Secret.Span);
            name += Separator + Convert.ToHexStringLower(SHA256.HashData(secret), 0, 8);
            CryptographicOperations.ZeroMemory(secret);
            if ((await call.FindAsync(key.Kind, [name])).Count > 0)
                return name;
        }

        call.Put(new IdentityRow(key) { Id = name, Name = name });
        return name;
    }

    /// <summary>The other keys that have had this name.</summary>
    public static IAsyncEnumerable<IdentityRow> OfAsync(IObjectStore store, string name, CancellationToken cancel)
        => store.ListIdentitiesAsync(
            new ListIdentities { Kind = IdentityType.IdentityEncryptionKey, Prefix = Arns.Fold(name + Separator) }, cancel);
}
