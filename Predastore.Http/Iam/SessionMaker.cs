using System.Security.Cryptography;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Iam;

/// <summary>Makes sessions. None lasts longer than the key or session that asks for it.</summary>
internal static class SessionMaker
{
    private const int BoundsMax = 5;

    /// <summary>A token travels in a header, or in a URL.</summary>
    private const int TokenCharactersMax = 6144;

    /// <summary>A session that is not bounded, and has no token yet.</summary>
    public static Session New(IamCall call, string account, IdentityType kind, string principal, string name, int seconds)
    {
        long now = call.NowMs, makerEnds = call.Caller.Key is { ExpiresMs: > 0 } maker ? maker.ExpiresMs : long.MaxValue;
        return new Session
        {
            Id = "ASIA" + RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 16),
            Secret = Convert.ToBase64String(RandomNumberGenerator.GetBytes(30)),
            Account = account, Kind = kind, Principal = principal, Name = name,
            IssuedMs = now, ExpiresMs = Math.Min((now / 1000 * 1000) + (seconds * 1000L), makerEnds),
        };
    }

    /// <summary>A session of the user or root who calls, inside all bounds that he has.</summary>
    /// <exception cref="IamError">The bounds cannot be kept.</exception>
    public static Session OfCaller(IamCall call, int seconds)
    {
        PolicyPrincipal caller = call.Caller.Principal;
        if (caller.SessionPolicies is not null)
            call.RequireLevel(Feature.SessionFacts, "A session created by a key or session that is restricted by a policy");

        // The policy of a key is not copied: whoever reads the session reads its key.
        Session? maker = call.Caller.Key?.Session;
        SessionBound[] bounds = [.. maker?.AllBounds() ?? []];
        if (bounds.Length >= BoundsMax)
            throw IamError.Invalid(
                $"A chain of sessions can have at most {BoundsMax} policies. Request this session with a long-term access key.");
        (IdentityType kind, string id) = KindOf(caller);
        return New(call, caller.Account, kind, id, caller.UserName ?? "root", seconds) with
        {
            Bounds = bounds.Length > 0 ? bounds : null, IsBarredFromIam = maker?.IsBarredFromIam ?? false,
        };
    }

    /// <summary>The session with its token.</summary>
    /// <exception cref="IamError">PackedPolicyTooLarge.</exception>
    public static async Task<Session> SealAsync(IamCall call, Session session)
    {
        // Older nodes would pass over what they do not know. Callers have refused what cannot be left out.
        session = call.Gate.Store.FeatureLevel >= Feature.SessionFacts
            ? await GroundAsync(call, session)
            : session with { IsBarredFromIam = false, Provider = null, Claims = null };
        using (KeyWrap? ofSites = await SessionKeys.ForSealingAsync(call.Gate.Store, call.Gate.Masters, call.Cancel))
            session = SessionTokens.Seal(call.Gate.Masters, call.Gate.Store.FeatureLevel, session, ofSites);

        return session.Token.Length <= TokenCharactersMax ? session : throw new IamError(
            "PackedPolicyTooLarge", 400,
            $"The token would have {session.Token.Length} characters, and the limit is {TokenCharactersMax}. "
            + "Send fewer tags or policies"
            + (session.Claims is null ? "." : ", or have the provider send fewer values in the claims that policies test."));
    }

    private static async Task<Session> GroundAsync(IamCall call, Session session)
    {
        AccessKey? maker = call.Caller.Key;
        IReadOnlyList<SessionGround> inherited = maker?.Session?.Grounds ?? [];
        List<(IdentityType Kind, string Id)> added = [(session.Kind, session.Principal)];
        if (maker is not null)
            added.Add(KindOf(maker.Principal));
        added = [.. added.Distinct().Except(inherited.Select(ground => (ground.Kind, ground.Id)))];

        var query = new FindIdentities { Names = { added.Select(one => SessionGrounds.RowOf(one.Kind, one.Id)) } };
        if (maker is { Session: null })
            query.Names.Add(new IdentityName { Kind = IdentityType.IdentityKey, Id = maker.Id });
        var rows = new PrincipalBuilder(await call.Gate.Store.FindIdentitiesAsync(query, call.Cancel));
        return session with
        {
            Grounds = [.. inherited,
                .. added.Select(one => new SessionGround(one.Kind, one.Id, SessionGrounds.EndedMs(rows, one.Kind, one.Id) ?? 0))],
            Key = maker is { Session: null } ? SessionGrounds.Of(maker, rows) : maker?.Session?.Key,
        };
    }

    private static (IdentityType Kind, string Id) KindOf(PolicyPrincipal caller) => caller.Kind switch
    {
        PrincipalKind.User => (IdentityType.IdentityUser, caller.UniqueId!),
        PrincipalKind.RoleSession => (IdentityType.IdentityRole, caller.UniqueId!),
        _ => (IdentityType.IdentityAccount, caller.Account),
    };
}
