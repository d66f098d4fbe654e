using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Iam;

/// <summary>
/// Temporary or restricted credentials must not lead to a key that lasts longer or may do more, whatever their policies allow.
/// <see cref="AdminGuard"/> applies this to every key that a call writes.
/// </summary>
internal static class KeyLimits
{
    /// <summary>Checks a new or changed key. A new one inherits the limits of its owner's key that creates it.</summary>
    /// <exception cref="IamError">AccessDenied.</exception>
    public static async Task ApplyAsync(IamCall call, IdentityRow key, IdentityRow? old)
    {
        if (call.Caller.Key is not { ReadAt: < ulong.MaxValue } signer)
            return;
        IdentityRow? sibling = signer.Session is null
            ? (await call.FindAsync(IdentityType.IdentityKey, [signer.Id])).Find(own => own.Owner == key.Owner)
            : null;

        // The key with the signer's user name is their password in MinIO, so setting it counts as an edit.
        if (old is null && key.Id != signer.Principal.UserName)
        {
            if (FindBar(signer, isForOwner: sibling is not null) is { } bar)
                throw IamError.Denied(bar);
            if (sibling is not null)
                Inherit(key, sibling);
        }
        else if ((old is null || MayDoMore(old, key))
            && (FindBar(signer, isForOwner: false) is not null || sibling is { ExpiresMs: > 0 }))
        {
            throw IamError.Denied("The key or session that signed this call has a policy or an expiry, so it cannot enable this "
                + "key or change its secret, policy or expiry. Sign with an unrestricted key.");
        }
    }

    /// <summary>True if a change can give somebody access that they did not have with the stored key.</summary>
    public static bool MayDoMore(IdentityRow old, IdentityRow key) => (old.Inactive && !key.Inactive)
        || (old.Secret, old.Owner, old.Document, old.ExpiresMs) != (key.Secret, key.Owner, key.Document, key.ExpiresMs);

    /// <summary>Why a key or session may make no key although its policies allow that; null if it may.</summary>
    /// <param name="maker">The key or session that signs the call.</param>
    /// <param name="isForOwner">True if the new key is for the owner of that key.</param>
    public static string? FindBar(AccessKey maker, bool isForOwner) => maker switch
    {
        // A session from a directory password takes the place of the long-term key, which such a user does not have at first.
        { Session.Key: null, Principal: { Directory: not null, SessionPolicies: null } } => null,
        { Session.Kind: not IdentityType.IdentityRole }
            => "Temporary credentials of a user or root cannot create a long-term access key. Sign with a long-term access key.",
        { Principal.SessionPolicies: not null } when !isForOwner
            => "The key or session that signed this call is restricted by a policy. It cannot create a key for another identity.",
        _ => null,
    };

    private static void Inherit(IdentityRow key, IdentityRow sibling)
    {
        if (!sibling.Document.IsEmpty)
        {
            key.Document = key.Document.IsEmpty || PolicyTexts.AreSame(key.Document.Span, sibling.Document.Span)
                ? sibling.Document
                : throw IamError.Denied("A new key inherits the policy of the key that signed this call. Omit the policy.");
        }

        if (sibling.ExpiresMs > 0 && key.ExpiresMs > sibling.ExpiresMs)
            throw IamError.Denied("A new key cannot outlast the key that signed this call. Omit the expiry to inherit it.");
        if (key.ExpiresMs == 0)
            key.ExpiresMs = sibling.ExpiresMs;
    }
}
