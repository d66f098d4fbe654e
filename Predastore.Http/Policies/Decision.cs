namespace Predastore.Http.Policies;

/// <summary>Why a request is allowed or denied.</summary>
public enum DecisionReason
{
    /// <summary>Nothing allows it; <see cref="Decision.Missing"/> says what would have to.</summary>
    NotAllowed,

    /// <summary>A statement denies it, and no Allow outweighs that.</summary>
    ExplicitDeny,

    /// <summary>The bucket's policy would allow it, but it is public, and its bucket restricts public policies.</summary>
    PublicPolicyRestricted,

    /// <summary>A policy of the caller would allow it, but is not enabled for such actions.</summary>
    OutOfScope,

    /// <summary>The caller's policies allow an admin action, but this key or session never carries one.</summary>
    NoAdminCredential,

    /// <summary>A policy of the caller allows it.</summary>
    IdentityPolicy,

    /// <summary>The policy of the resource allows it.</summary>
    ResourcePolicy,

    /// <summary>An access control list allows it.</summary>
    Acl,

    /// <summary>The caller is the root of the account that owns the resource.</summary>
    Owner,
}

/// <summary>Policies that would all have to allow what was denied.</summary>
[Flags]
public enum MissingPolicies
{
    None = 0,

    /// <summary>One of the user, his groups or his role.</summary>
    Identity = 1 << 0,

    /// <summary>The bucket's policy or an access control list; of a role its trust policy.</summary>
    Resource = 1 << 1,

    /// <summary>The boundary of the user or role.</summary>
    Boundary = 1 << 2,

    /// <summary>The policies of the session or access key.</summary>
    Session = 1 << 3,
}

/// <summary>The answer to a request, and what decided it.</summary>
/// <param name="Reason">Why.</param>
/// <param name="Policy">The policy that decided; null if none did.</param>
/// <param name="Statement">Its statement; null if none did.</param>
/// <param name="Missing">If nothing allows it: what would have to.</param>
public readonly record struct Decision(
    DecisionReason Reason, Policy? Policy = null, PolicyStatement? Statement = null, MissingPolicies Missing = MissingPolicies.None)
{
    public bool IsAllowed => Reason >= DecisionReason.IdentityPolicy;

    /// <summary>The answer as a sentence for administrators. Clients are told no more than "Access Denied".</summary>
    public string Explain(AccessRequest request)
        => IsAllowed || request.Doubt is null ? Describe(request) : $"{Describe(request)} {request.Doubt}";

    private string Describe(AccessRequest request)
    {
        string who = request.Principal.Arn.Length > 0 ? request.Principal.Title : "An anonymous request";
        string what = $"{request.Action} on {request.Resource}{(request.IsPrefix ? "*" : "")}";
        return Reason switch
        {
            DecisionReason.ExplicitDeny => $"{who} may not perform {what}: {Statement} of {Policy?.Name} denies it.",
            DecisionReason.PublicPolicyRestricted =>
                $"{who} may not perform {what}: "
                    + $"{Statement} of {Policy?.Name} allows it, but the policy is public and RestrictPublicBuckets is on.",
            DecisionReason.OutOfScope => $"{who} may not perform {what}: {Statement} of {Policy?.Name} would allow it, but "
                + (ScopedActions.IsAdmin(request.Action)
                    ? "its admin actions are not enabled. An administrator can run 's3d admin policy enable-admin' for a managed "
                        + "policy, or delete an inline policy and add it again."
                    : $"it was written before that action existed. Add {RewindAction.Restore} to it by name."),
            DecisionReason.NoAdminCredential => $"{who} may not perform {what}: {request.Principal.AdminBar}",
            DecisionReason.NotAllowed => $"{who} may not perform {what}: "
                + $"no statement of {string.Join(", and none of ", MissingNames(request.Principal))} allows it.",
            DecisionReason.Acl => $"{who} may perform {what}: an access control list allows it.",
            DecisionReason.Owner => $"{who} may perform {what}: the account owns it.",
            _ => $"{who} may perform {what}: {Statement} of {Policy?.Name} allows it.",
        };
    }

    private IEnumerable<string> MissingNames(PolicyPrincipal principal)
    {
        if (Missing.HasFlag(MissingPolicies.Identity))
            yield return "the caller's policies";
        if (Missing.HasFlag(MissingPolicies.Resource))
            yield return "the resource's policy or access control list";
        if (Missing.HasFlag(MissingPolicies.Boundary))
            yield return $"the permissions boundary {principal.Boundary?.Name}";
        if (Missing.HasFlag(MissingPolicies.Session))
            yield return "the policies of the session or access key";
    }
}
