namespace Predastore.Http.Policies;

/// <summary>
/// Decides whether a principal may do an action, and says why. A Deny anywhere ends it. Within an account either side is enough, the
/// caller's policies or the resource's; between accounts both must allow. Boundary and session policies only ever take away.
/// </summary>
public static class PolicyEngine
{
    // An owner whose bucket's policy denies him everything can still mend it.
    private static readonly string[] AlwaysForRoot = ["s3:getbucketpolicy", "s3:putbucketpolicy", "s3:deletebucketpolicy"];

    public static Decision Decide(AccessRequest request, AccessTarget target)
    {
        PolicyPrincipal caller = request.Principal;
        string bucketOwner = target.BucketOwner ?? target.Owner;

        // The caller's side: what each kind of policy says, first of all whether one denies.
        if (!AskAll(caller.Policies, request, out PolicyAnswer identity, out Policy? identityPolicy))
            return Denied(identityPolicy, identity);
        PolicyAnswer boundary = caller.Boundary?.Ask(request) ?? default;
        if (boundary.IsDenied)
            return Denied(caller.Boundary, boundary);
        if (!AskAll(caller.SessionPolicies ?? [], request, out PolicyAnswer session, out Policy? sessionPolicy))
            return Denied(sessionPolicy, session);
        bool isInBounds = session.IsAllowed;
        for (int at = 0; at < caller.InheritedBounds.Count; at++)
        {
            if (!AskAll(caller.InheritedBounds[at], request, out PolicyAnswer bound, out Policy? boundPolicy))
                return Denied(boundPolicy, bound);
            isInBounds &= bound.IsAllowed;
        }

        // The resource's side.
        PolicyAnswer resource = target.Policy?.Ask(request) ?? default;
        if (resource.IsDenied)
        {
            if (target.LocksOutRoot || caller.Kind != PrincipalKind.Root || caller.Account != bucketOwner || !AlwaysForRoot.Contains(request.ActionInLowerCase))
                return Denied(target.Policy, resource);
            resource = default;
        }

        // Only an identity policy grants a scoped action.
        if (request.Scope != ActionScope.Account && !identity.IsAllowed)
            return NotGranted(request);
        if (request.Scope == ActionScope.Cluster && caller.AdminBar is not null)
            return new Decision(DecisionReason.NoAdminCredential);

        bool isRestricted = target is { RestrictsPublicPolicy: true, Policy.IsPublic: true }
            && resource.IsAllowed && caller.Account != bucketOwner && caller.Kind != PrincipalKind.Service;
        PolicyAnswer restricted = isRestricted ? resource : default;
        if (isRestricted || bucketOwner != target.Owner)
            resource = default;
        Reach acl = target.Acl switch { AclGrant.Account => Reach.Account, AclGrant.Group => Reach.Shared, _ => Reach.None };
        Reach reach = resource.Reach >= acl ? resource.Reach : acl;

        // Nobody assumes a role whose trust policy does not let him, not even in its own account.
        bool isOwn = caller.Account == target.Owner, isEitherEnough = isOwn && target.Policy?.Kind != PolicyKind.Trust;
        bool isIdentityAllowed = caller.Kind == PrincipalKind.Root || identity.IsAllowed;
        MissingPolicies missing = MissingPolicies.None;
        if (caller.Account.Length == 0)
        {
            // Nobody, a service, a user of a provider: they have no account whose policies could allow anything.
            if (reach < Reach.Shared)
                missing = MissingPolicies.Resource;
        }
        else if (!isOwn || reach != Reach.Direct)
        {
            if (!isEitherEnough && reach == Reach.None)
                missing |= MissingPolicies.Resource;
            if (!isIdentityAllowed && (!isOwn || reach < Reach.Shared))
                missing |= MissingPolicies.Identity;
            if (caller.Boundary is not null && !boundary.IsAllowed)
                missing |= MissingPolicies.Boundary;
            if (caller.SessionPolicies is not null && !isInBounds)
                missing |= MissingPolicies.Session;
        }

        if (missing.HasFlag(MissingPolicies.Resource) && restricted.IsAllowed)
            return new Decision(DecisionReason.PublicPolicyRestricted, target.Policy, restricted.Statement, missing);
        if (missing != MissingPolicies.None)
            return new Decision(DecisionReason.NotAllowed, Missing: missing);
        if (isEitherEnough && isIdentityAllowed)
            return identity.IsAllowed ? new Decision(DecisionReason.IdentityPolicy, identityPolicy, identity.Statement) : new Decision(DecisionReason.Owner);
        return resource.Reach >= acl ? new Decision(DecisionReason.ResourcePolicy, target.Policy, resource.Statement) : new Decision(DecisionReason.Acl);
    }

    /// <summary>
    /// What became of every statement, policy by policy: shows which one nearly allowed the request. Slow beside <see cref="Decide"/>.
    /// </summary>
    public static IReadOnlyList<StatementFinding> Trace(AccessRequest request, AccessTarget target)
        => [.. PoliciesOf(request.Principal, target.Policy).SelectMany(policy => policy.Trace(request))];

    /// <summary>All policies that apply to a caller at a resource.</summary>
    /// <param name="caller">Who asks.</param>
    /// <param name="ofResource">The bucket's policy or the role's trust policy; null for none.</param>
    public static IEnumerable<Policy> PoliciesOf(PolicyPrincipal caller, Policy? ofResource)
        => ofResource is null ? caller.AllPolicies : caller.AllPolicies.Append(ofResource);

    // False if one denies. One that allows is enough.
    private static bool AskAll(IReadOnlyList<Policy> policies, AccessRequest request, out PolicyAnswer answer, out Policy? decided)
    {
        answer = default;
        decided = null;
        for (int at = 0; at < policies.Count; at++)
        {
            PolicyAnswer one = policies[at].Ask(request);
            if (one.Statement is null || (answer.IsAllowed && !one.IsDenied))
                continue;
            answer = one;
            decided = policies[at];
            if (one.IsDenied)
                return false;
        }

        return true;
    }

    private static Decision NotGranted(AccessRequest request)
        => request.Principal.Policies.SelectMany(policy => policy.Trace(request))
            .FirstOrDefault(finding => finding.Outcome == StatementOutcome.OutOfScope) is { } idle
            ? new Decision(DecisionReason.OutOfScope, idle.Policy, idle.Statement)
            : new Decision(DecisionReason.NotAllowed, Missing: MissingPolicies.Identity);

    private static Decision Denied(Policy? policy, PolicyAnswer answer) => new(DecisionReason.ExplicitDeny, policy, answer.Statement);
}
