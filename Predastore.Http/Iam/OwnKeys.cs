using System.Text.RegularExpressions;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Iam;

/// <summary>
/// As in MinIO, a user who has a policy creates, lists and deletes their own keys without an Allow. A Deny of either name of the
/// action stops that in both IAM and mc.
/// </summary>
internal static partial class OwnKeys
{
    private static readonly (string Iam, string Admin) Removal = ("iam:DeleteAccessKey", "admin:RemoveServiceAccount");

    private static readonly (string Iam, string Admin)[] Actions =
    [
        ("iam:CreateAccessKey", "admin:CreateServiceAccount"),
        ("iam:ListAccessKeys", "admin:ListServiceAccounts"),
        Removal,
    ];

    /// <summary>As below, but credentials that expire must not remove the lasting keys of a local user.</summary>
    public static bool Allows(AccessKey signer, string action, IRequestKeys facts)
        => (signer is not { ExpiresMs: > 0, Principal.Directory: null } || (action != Removal.Iam && action != Removal.Admin))
            && Allows(signer.Principal, action, facts);

    /// <summary>True if the caller needs no Allow for this IAM or admin action on their own keys.</summary>
    public static bool Allows(PolicyPrincipal user, string action, IRequestKeys facts)
    {
        if (user is not { Kind: PrincipalKind.User, Policies.Count: > 0 }
            || Array.Find(Actions, one => one.Iam == action || one.Admin == action) is not ({ } iam, { } admin))
            return false;
        Decision ofIam =
            PolicyEngine.Decide(new AccessRequest(user, iam, user.Arn, facts), new AccessTarget { Owner = user.Account });

        // A boundary, and the policy of a key or session, must allow it.
        return ofIam.Reason != DecisionReason.ExplicitDeny && (ofIam.Missing & ~MissingPolicies.Identity) == MissingPolicies.None
            && AdminRights.Decide(user, admin, facts, out _).Reason != DecisionReason.ExplicitDeny;
    }

    /// <summary>
    /// True if the caller has chosen an ID that others take for somebody else's: a user's name, or one of the generated form.
    /// The latter may be that of a removed key, which logs, clients and the NATS settings still name.
    /// </summary>
    public static async Task<bool> IsReservedAsync(IamCall call, string keyId) => call.ChosenKeyIds.Contains(keyId)
        && (GeneratedId().IsMatch(keyId) || (await call.PeekAsync(IdentityType.IdentityUser, keyId))?.Name == keyId);

    /// <summary>The user or root whose keys an IAM call is about, if the caller may make the call.</summary>
    public static async Task<IdentityRow> OwnerAsync(IamCall call)
    {
        PolicyPrincipal caller = call.Caller.Principal;

        // The key with a user's name is their password in MinIO, and no service account.
        if (caller.UserName is null || (call["UserName"] ?? caller.UserName) != caller.UserName
            || call["AccessKeyId"] == caller.UserName
            || await call.FindAsync(IdentityType.IdentityUser, [caller.UniqueId!]) is not [var own]
            || call.Caller.Key is not { } signer || !Allows(signer, "iam:" + call.Action, new IamFacts(call, own)))
            return await UserActions.CallerOrNamedAsync(call);
        call.RequireNoDeny("iam:" + call.Action, caller.Arn, new IamFacts(call, own));
        return own;
    }

    [GeneratedRegex("^A[KS]IA[A-Z2-7]{16}$")]
    public static partial Regex GeneratedId();
}
