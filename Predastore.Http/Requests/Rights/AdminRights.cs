using Predastore.Actors.Tracing;
using Predastore.Http.Auth;
using Predastore.Http.Policies;

namespace Predastore.Http.Requests.Rights;

/// <summary>Who may administer the cluster: the root key always, and others as their policies say.</summary>
internal static class AdminRights
{
    /// <summary>
    /// True for the root credentials of the server, or an admin key of the cluster file. They work without the metadata, and no
    /// policy can lock them out. Stored keys and sessions of the same account are not root keys.
    /// </summary>
    public static bool IsRootKey(AccessKey? key) => key is { Account.IsAdmin: true, ReadAt: ulong.MaxValue };

    public static bool Allows(AccessKey? key, string action, IRequestKeys facts)
        => IsRootKey(key) || (key is not null && Decide(key.Principal, action, facts, out _).IsAllowed);

    /// <summary>Whether the caller has all actions of a route of <see cref="AdminRoutes"/>.</summary>
    public static bool AllowsRoute(AccessKey? key, string route, IRequestKeys facts)
        => IsRootKey(key) || (AdminRoutes.All.Contains(route) && AdminRoutes.All[route].All(one => Allows(key, one, facts)));

    /// <summary>The same for a route that may change identities. The route must not decide what the effects decide.</summary>
    public static RouteAccess AccessTo(AccessKey? key, string route, IRequestKeys facts)
    {
        if (AllowsRoute(key, route, facts) || AdminRoutes.AlternativesTo(route).Any(one => Allows(key, one, facts)))
            return RouteAccess.Full;
        return AdminRoutes.All[route].Intersect(AdminRoutes.OfEffects).Any()
            && AdminRoutes.OfEffects.Any(one => Allows(key, one, facts))
            ? RouteAccess.ByEffects
            : RouteAccess.None;
    }

    /// <summary>True for a caller with at least one admin action.</summary>
    public static bool AllowsAny(AccessKey? key, IRequestKeys facts) => AdminRoutes.Actions.Any(one => Allows(key, one, facts));

    /// <summary>True if the policies of the caller, and all that limit them, name <c>rewind:Restore</c>.</summary>
    public static bool MayRestoreSome(AccessKey? key)
    {
        return key?.Principal is { } caller && Grant(caller.Policies) && (caller.Boundary is null || Grant([caller.Boundary]))
            && (caller.SessionPolicies is null || caller.InheritedBounds.Append(caller.SessionPolicies).All(Grant));

        static bool Grant(IReadOnlyList<Policy> policies)
            => policies.Any(policy => policy.Scope >= ActionScope.Restores && policy.Names(RewindAction.Restore));
    }

    public static Decision Decide(PolicyPrincipal caller, string action, IRequestKeys facts, out AccessRequest request)
    {
        request = new AccessRequest(caller, action, "*", facts);
        return PolicyEngine.Decide(request, new AccessTarget { Owner = caller.Account });
    }

    /// <summary>What a caller is told about a denied route. Only the trace gets the deciding statement.</summary>
    public static string DenialOf(AccessKey key, string route, IRequestKeys facts)
        => AdminRoutes.All[route].FirstOrDefault(one => !Allows(key, one, facts)) is { } action
            ? DenialOfAction(key, action, facts)
            : $"{key.Principal.Title} has no admin permission for this request.";

    /// <inheritdoc cref="DenialOf"/>
    public static string DenialOfAction(AccessKey key, string action, IRequestKeys facts)
    {
        Decision decision = Decide(key.Principal, action, facts, out AccessRequest request);
        RequestTrace.Current?.Denial = decision.Explain(request);
        return decision.Reason is DecisionReason.OutOfScope or DecisionReason.NoAdminCredential
            ? decision.Explain(request)
            : $"{key.Principal.Title} may not perform {action}. Ask an administrator for a policy that allows it.";
    }
}
