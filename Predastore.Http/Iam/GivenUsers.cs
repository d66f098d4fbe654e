using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>Users and keys that a script declares, and declares again each time that it runs.</summary>
internal static class GivenUsers
{
    /// <summary>The user of that name. He is new if there is none.</summary>
    /// <exception cref="IamError">Another user's name differs only in case.</exception>
    public static async Task<IdentityRow> FindOrAddAsync(IamCall call, string name)
    {
        if (await call.PeekAsync(IdentityType.IdentityUser, name) is { } known)
            return known.Name == name ? known : throw IamError.Exists($"Names are case-insensitive, and the user {known.Name}");
        await DirectoryRows.RequireNoLoginAsync(call, name);
        IdentityRow user = call.New(IdentityType.IdentityUser, name);
        call.Put(user);
        return user;
    }

    /// <summary>Gives a user this key. One that he has already keeps its limits and its state, and gets the secret.</summary>
    /// <exception cref="IamError">It cannot be a key, or it is another's.</exception>
    public static async Task SetKeyAsync(IamCall call, IdentityRow user, string id, string secret)
    {
        KeyActions.CheckImported(call, id, secret);
        IdentityRow fresh = KeyActions.New(call, user, id, secret).Key;
        if ((await call.FindAsync(IdentityType.IdentityKey, [id])).FirstOrDefault() is not { } known)
        {
            await KeyActions.PutAsync(call, fresh);
            return;
        }

        if (known.Owner != user.Id)
            throw IamError.Exists($"Another identity has the access key {id}, so it");
        if (HasSecret(call, known, secret))
            return;
        known.Secret = fresh.Secret;
        call.Put(known);
    }

    /// <summary>Removes a user with his keys.</summary>
    public static async Task RemoveAsync(IamCall call, IdentityRow user)
    {
        foreach (IdentityRow key in await call.KeysOfAsync(user.Id))
            call.Delete(key);
        call.Delete(user);
    }

    /// <summary>True if a stored key has this secret.</summary>
    public static bool HasSecret(IamCall call, IdentityRow key, string secret)
    {
        byte[] old;
        try
        {
            old = call.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, key.Secret.Span);
        }
        catch (KeyUnwrapException)
        {
            return false;
        }

        bool same = CryptographicOperations.FixedTimeEquals(old, Encoding.UTF8.GetBytes(secret));
        CryptographicOperations.ZeroMemory(old);
        return same;
    }
}
