using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Iam;

/// <summary>
/// A directory user has only a password, and their programs need keys. So, as in MinIO, they create, list and delete their own
/// keys without an Allow. A Deny of either name of the action stops that in both IAM and mc.
/// </summary>
internal static class OwnKeys
{
    private static readonly (string Iam, string Admin)[] Actions =
    [
        ("iam:CreateAccessKey", "admin:CreateServiceAccount"),
        ("iam:ListAccessKeys", "admin:ListServiceAccounts"),
        ("iam:DeleteAccessKey", "admin:RemoveServiceAccount"),
    ];

    /// <summary>True if the caller needs no Allow for this IAM or admin action on their own keys.</summary>
    public static bool Allows(AccessKey? key, string action, IRequestKeys facts)
        => key is not null && Allows(key.Principal, action, facts);

    /// <inheritdoc cref="Allows(AccessKey?, string, IRequestKeys)"/>
    public static bool Allows(PolicyPrincipal user, string action, IRequestKeys facts)
    {
        if (user is not { Directory: not null, SessionPolicies: null, Policies.Count: > 0 }
            || Array.Find(Actions, one => one.Iam == action || one.Admin == action) is not ({ } iam, { } admin))
            return false;
        Decision ofIam =
            PolicyEngine.Decide(new AccessRequest(user, iam, user.Arn, facts), new AccessTarget { Owner = user.Account });
        return ofIam.Reason != DecisionReason.ExplicitDeny && !ofIam.Missing.HasFlag(MissingPolicies.Boundary)
            && AdminRights.Decide(user, admin, facts, out _).Reason != DecisionReason.ExplicitDeny;
    }

    /// <summary>The user or root whose keys an IAM call is about, if the caller may make the call.</summary>
    public static async Task<IdentityRow> OwnerAsync(IamCall call)
    {
        PolicyPrincipal caller = call.Caller.Principal;
        if (caller.Directory is null || (call["UserName"] ?? caller.UserName) != caller.UserName
            || await call.FindAsync(IdentityType.IdentityUser, [caller.UniqueId!]) is not [var own]
            || !Allows(caller, "iam:" + call.Action, new IamFacts(call, own)))
            return await UserActions.CallerOrNamedAsync(call);
        call.RequireNothing(caller.Arn);
        return own;
    }
}
