using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;

namespace Predastore.Http.Identity;

/// <summary>What a session depends on: its user, role or root, and the key and the sessions that it was made with.</summary>
internal static class SessionGrounds
{
    private const int MarkBytes = 12;

    /// <summary>Asks for all rows that decide about a session.</summary>
    public static FindIdentities QueryOf(Session session)
    {
        IEnumerable<IdentityName> names =
        [
            Name(IdentityType.IdentityAccount, session.Account),
            RowOf(session.Kind, session.Principal),
            .. (session.Grounds ?? []).Select(ground => RowOf(ground.Kind, ground.Id)),
            .. session.AllBounds().SelectMany(bound => bound.PolicyIds).Select(id => Name(IdentityType.IdentityPolicy, id)),
            .. session.Key is { } key ? [Name(IdentityType.IdentityKey, key.Id)] : (IdentityName[])[],
            .. session.SiteKeyId is null ? (IdentityName[])[] : [Name(IdentityType.IdentitySiteKey, SiteRow.SessionKeyId)],

            // The references of a root's key do not lead to its account.
            .. (session.Grounds ?? []).Where(ground => ground.Kind == IdentityType.IdentityAccount)
                .Select(ground => Name(ground.Kind, ground.Id)),
        ];
        return new FindIdentities { WithReferences = true, Names = { names.Distinct() } };
    }

    /// <summary>
    /// The row that says when the sessions of somebody were ended. That of a root is the settings of its account.
    /// </summary>
    public static IdentityName RowOf(IdentityType kind, string id)
        => Name(kind == IdentityType.IdentityAccount ? IdentityType.IdentitySettings : kind, id);

    /// <summary>When the sessions of somebody were last ended, 0 for never; null if he is gone.</summary>
    public static long? EndedMs(PrincipalBuilder rows, IdentityType kind, string id)
        => rows.Find(RowOf(kind, id).Kind, id)?.SessionsFromMs ?? (kind == IdentityType.IdentityAccount ? 0 : null);

    /// <summary>False if somebody whom the session depends on is gone, or if his sessions were ended since.</summary>
    public static bool Hold(Session session, PrincipalBuilder rows) => session.Grounds is { } grounds
        ? grounds.All(ground => EndedMs(rows, ground.Kind, ground.Id) == ground.EndedMs)
        : EndedMs(rows, session.Kind, session.Principal) <= session.IssuedMs;

    /// <summary>Ends the sessions that depend on a row.</summary>
    public static void End(IdentityRow row, long nowMs) => row.SessionsFromMs = Math.Max(nowMs, row.SessionsFromMs + 1);

    /// <summary>A lasting key as sessions remember it.</summary>
    public static SessionKey Of(AccessKey key, PrincipalBuilder rows)
    {
        IdentityRow? row = rows.Find(IdentityType.IdentityKey, key.Id);
        byte[] hash = SHA256.HashData(
            Encoding.UTF8.GetBytes($"{key.Account.Id}/{row?.CreatedMs}/{row?.SessionsFromMs}/{key.Secret}"));
        return new SessionKey(key.Id, Convert.ToBase64String(hash, 0, MarkBytes));
    }

    private static IdentityName Name(IdentityType kind, string id) => new() { Kind = kind, Id = id };
}
