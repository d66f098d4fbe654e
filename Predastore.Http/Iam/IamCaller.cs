using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Policies;

namespace Predastore.Http.Iam;

/// <summary>Who calls, and from where.</summary>
/// <param name="Principal">As policies see him.</param>
/// <param name="Account">Account that the call is about: his own, or any for an administrator of the cluster.</param>
/// <param name="Name">What the audit calls him.</param>
/// <param name="From">His address.</param>
/// <param name="RequestId">Of his request.</param>
/// <param name="Keys">Condition keys of his request.</param>
internal sealed record IamCaller(
    PolicyPrincipal Principal, string Account, string Name, string From, string RequestId, IRequestKeys Keys)
{
    /// <summary>The key or session that signed the call; null for the store itself, and for a call without a signature.</summary>
    public AccessKey? Key { get; init; }

    /// <summary>
    /// True if an admin route has admitted the caller, and the effects of a change decide the rest; also for the store itself.
    /// For any other caller, an action that asks no policy fails.
    /// </summary>
    public bool IsAuthorized { get; init; }

    /// <summary>Why the caller lacks the actions of the admin route; null if they have them.</summary>
    public Func<string>? RouteDenial { get; init; }

    /// <summary>True if <see cref="AdminGuard"/> lets the caller change identities that have admin permissions.</summary>
    public bool ManagesAdministrators { get; init; }

    /// <summary>True for an import or a repair. The caller has not written the policies, so they grant no admin action.</summary>
    public bool CopiesPolicies { get; init; }

    /// <summary>The policies that exist without being stored, besides the built-in ones; null for none.</summary>
    public StockPolicySource? StockPolicies { get; init; }

    /// <summary>True if a client has asked for a change, and will take a success to mean that it is in force.</summary>
    public bool ExpectsChange { get; init; }

    /// <summary>A revocation leaves alone the keys that were created before this time.</summary>
    public long RevokesFromMs { get; init; }

    /// <summary>The store itself. Its changes get no audit row if the name is empty.</summary>
    public static IamCaller OfStore(string account, string name)
        => new(PolicyPrincipal.Root(account), account, name, "", "", new RequestKeys())
        {
            IsAuthorized = true,
            ManagesAdministrators = true,
        };

    /// <summary>Denies a caller without the actions of the route, for a call that has no effect to judge.</summary>
    public void RequireRoute()
    {
        if (RouteDenial is not null)
            throw IamError.Denied(RouteDenial());
    }
}
