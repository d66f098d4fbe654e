using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin.Reviews;

/// <summary>A principal whose requests are decided all at once.</summary>
/// <param name="Region">The region of the cluster.</param>
internal sealed record ReviewedCaller(PolicyPrincipal Principal, string Region)
{
    /// <summary>See <see cref="RequestSet.IsAnyMember"/>.</summary>
    public bool IsAnyMember { get; init; }

    /// <summary>By the name of a policy, the groups through which the caller has it.</summary>
    public ILookup<string, string>? GroupsByPolicy { get; init; }

    public static IEnumerable<IdentityRow> GroupsOf(IdentityRow user, PrincipalBuilder rows)
        => user.Groups.Select(id => rows.Find(IdentityType.IdentityGroup, id)).OfType<IdentityRow>();

    /// <summary>The same caller, with the names of the groups that attach policies to a user.</summary>
    public ReviewedCaller WithGroupsOf(IdentityRow user, PrincipalBuilder rows) => this with
    {
        GroupsByPolicy = GroupsOf(user, rows)
            .SelectMany(group => group.Policies.Except(user.Policies), (group, id) => (Policy: rows.Attached(id), Group: group))
            .ToLookup(one => one.Policy.Name, one => one.Group.Name),
    };

    public RequestSet Requests(bool isBestCase, string prefix = "", IReadOnlyList<string>? excluded = null)
        => new(isBestCase) { Prefix = prefix, Excluded = excluded ?? [], IsAnyMember = IsAnyMember };

    /// <summary>The value of a key that the rows do not have.</summary>
    public KeyValues Find(ConditionKey key, RequestSet set) => key.Name is "aws:requestedregion" or "aws:viaawsservice"
        ? GeneralFacts.OfCluster(key, TimeProvider.System, Region)
        : set.Open();

    /// <summary>True unless every request for an action outside buckets is denied.</summary>
    /// <param name="isPrefix">True for all resources whose ARNs begin so.</param>
    /// <param name="target">Default: the caller's account.</param>
    public bool MayEver(string action, string resource, bool isPrefix = false, AccessTarget? target = null)
    {
        RequestSet set = Requests(isBestCase: true);
        var request = new AccessRequest(Principal, action, resource, new OpenKeys(this, set)) { IsPrefix = isPrefix, Set = set };
        return PolicyEngine.Decide(request, target ?? new AccessTarget { Owner = Principal.Account }).IsAllowed;
    }

    private sealed class OpenKeys(ReviewedCaller caller, RequestSet set) : IRequestKeys
    {
        public KeyValues Find(ConditionKey key) => caller.Find(key, set);
    }
}
