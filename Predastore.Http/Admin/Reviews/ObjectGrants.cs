using Predastore.Actors.Metadata;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Reviews;

/// <summary>The ways in which single objects of a bucket let somebody in: by an ACL, or by having another owner.</summary>
internal sealed class ObjectGrants(BucketRow bucket, BucketRules rules)
{
    private const int GrantsMax = 1000;

    private readonly HashSet<(string Owner, Grant Grant)> _found = [];

    /// <summary>False if there were too many to keep.</summary>
    public bool IsComplete { get; private set; } = true;

    public void Add(VersionRow version)
    {
        string owner = rules.OwnerOf(bucket, version);

        // An owner needs no grant.
        if (owner != bucket.Owner)
            Add((owner, new Grant { Account = owner, Permission = AccessLists.FullControl }));
        foreach (Grant grant in AccessLists.Of(bucket, version)
            .Where(one => one.Group.Length > 0 || one.Account != version.Owner))
            Add((owner, grant));
    }

    /// <summary>One object for each grant that can apply to the callers of an account; "" stands for those without one.</summary>
    public VersionRow[] For(string account) =>
    [
        .. _found.Where(one => one.Grant.Group.Length > 0 || (account.Length > 0 && one.Grant.Account == account))
            .Select(one => new VersionRow
            {
                Owner = one.Owner,
                Attributes = new() { Grants = new() { Items = { one.Grant } } },
            }),
    ];

    private void Add((string, Grant) grant)
    {
        if (_found.Count < GrantsMax)
            _found.Add(grant);
        else
            IsComplete &= _found.Contains(grant);
    }
}
