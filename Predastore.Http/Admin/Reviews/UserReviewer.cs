using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Reviews;

/// <summary>Describes a user, and goes through the buckets of all accounts for their permissions.</summary>
internal sealed class UserReviewer(Gate gate, TimeSpan pageTime)
{
    private const int BucketsAtOnce = 100, RolesMax = 5000;

    public async Task<UserReview> ReviewAsync(UserReviewRequest asked, CancellationToken cancel)
    {
        (IdentityRow user, PrincipalBuilder rows) = await FindAsync(asked.Account!, asked.Name, cancel);
        QueryResult page = await AclScanner.QueryAsync(
            gate, new Query { ListBuckets = new ListBuckets { After = asked.After ?? "", Limit = BucketsAtOnce } }, cancel);
        List<IdentityRow> keys = await gate.Store.KeysOfAsync(user, cancel).ToListAsync(cancel);
        PolicyPrincipal principal = asked.Key is null
            ? rows.User(user) with { CanonicalId = gate.Identities.FindAccount(user.Account)?.CanonicalId }
            : await OfKeyAsync(user, keys.Find(key => key.Id == asked.Key), cancel);
        ReviewedCaller caller = new ReviewedCaller(principal, gate.Region).WithGroupsOf(user, rows);
        (List<UsableBucket> buckets, string? next) = Usable(caller, page);

        IdentityRow[] groups = [.. ReviewedCaller.GroupsOf(user, rows)];
        List<string> notes = [ReviewNotes.ObjectAcls];
        if (asked.Key is not null)
            notes.Add($"The permissions are those of the key {asked.Key}.");
        else if (keys.Exists(key => !key.Document.IsEmpty))
            notes.Add("A restricted key may do less than its user.");
        List<string> roles = asked.After is null ? await RolesAsync(caller, notes, cancel) : [];
        return new UserReview(
            user.Name, principal.Arn, user.Account, rows.IsDisabled(user), [.. groups.Select(group => group.Name)],
            [.. groups.Prepend(user).SelectMany(holder => PoliciesOf(holder, rows))],
            user.Boundary.Length > 0 ? NameOf(user.Boundary, rows) : null, [.. keys.Select(Describe)], roles,
            [.. AdminRoutes.Actions.Where(action => caller.MayEver(action, "*"))], AccountActionsOf(caller),
            buckets, notes, next);
    }

    private static string NameOf(string policy, PrincipalBuilder rows)
        => BuiltInPolicies.Find(policy)?.Name ?? rows.Find(IdentityType.IdentityPolicy, policy)?.Name ?? policy;

    private static IEnumerable<HeldPolicy> PoliciesOf(IdentityRow holder, PrincipalBuilder rows)
    {
        string? group = holder.Kind == IdentityType.IdentityGroup ? holder.Name : null;
        return holder.Policies.Select(id => new HeldPolicy(NameOf(id, rows), Inline: false, group))
            .Concat(holder.Inline.Select(one => new HeldPolicy(one.Name, Inline: true, group)));
    }

    private static string[] AccountActionsOf(ReviewedCaller caller) =>
    [
        .. S3Actions.All.Where(one => one.Resource == S3ResourceType.Service || one.Name == "s3:CreateBucket")
            .Where(one => one.Resource == S3ResourceType.Service
                ? caller.MayEver(one.Name, S3Arn.Everything)
                : caller.MayEver(one.Name, S3Arn.Prefix, isPrefix: true))
            .Select(one => one.Name),
        .. IamActions.All.Keys.Select(name => "iam:" + name).Order(StringComparer.Ordinal)
            .Where(action => caller.MayEver(action, $"arn:aws:iam::{caller.Principal.Account}:", isPrefix: true)),
    ];

    private async Task<(IdentityRow, PrincipalBuilder)> FindAsync(string account, string name, CancellationToken cancel)
    {
        var metadata = new AdminRows(gate, Feature.Identities, "identities");
        await metadata.RequireAccountAsync(account, cancel);
        string folded = Arns.Fold(await DirectoryNames.ResolveAsync(gate.Store, account, name, cancel));
        var find = new FindIdentities
        {
            WithReferences = true,
            Names = { new IdentityName { Kind = IdentityType.IdentityUser, Account = account, Folded = folded } },
        };
        QueryResult found = await metadata.QueryAsync(new Query { FindIdentities = find }, cancel);
        return found.Identities is [{ Id.Length: > 0 } user, ..]
            ? (user, new PrincipalBuilder(found.Identities))
            : throw new AdminException(
                AdminFault.NotFound, $"There is no user {name} in account {account}. 's3d admin user list' shows them.");
    }

    private async Task<PolicyPrincipal> OfKeyAsync(IdentityRow user, IdentityRow? key, CancellationToken cancel)
    {
        if (key is null)
            throw new AdminException(AdminFault.NotFound, $"The user {user.Name} has no such access key.");
        return (await gate.Identities.ReadAsync(key.Id, cancel))?.Principal ?? throw new AdminException(
            AdminFault.Refused, $"The access key {key.Id} has no permissions: it has expired, or it or its user is disabled.");
    }

    private (List<UsableBucket>, string? Next) Usable(ReviewedCaller caller, QueryResult page)
    {
        long began = gate.Time.GetTimestamp();
        List<UsableBucket> usable = [];
        foreach (BucketRow bucket in page.Buckets)
        {
            if (new PermissionFinder(caller, bucket, gate.Rules.Of(bucket)).Find() is { } found)
                usable.Add(new UsableBucket(bucket.Name, bucket.Owner, found));
            if (ReferenceEquals(bucket, page.Buckets[^1]) ? page.Truncated : gate.Time.GetElapsedTime(began) >= pageTime)
                return (usable, bucket.Name);
        }

        return (usable, null);
    }

    private async Task<List<string>> RolesAsync(ReviewedCaller caller, List<string> notes, CancellationToken cancel)
    {
        var list = new ListIdentities
        {
            Kind = IdentityType.IdentityRole,
            Account = caller.Principal.Account,
            AllAccounts = gate.Store.FeatureLevel >= Feature.SessionFacts,
        };
        List<string> roles = [];
        int seen = 0;
        await foreach (IdentityRow role in gate.Store.ListIdentitiesAsync(list, cancel))
        {
            if (++seen > RolesMax)
            {
                notes.Add($"Only the first {RolesMax} roles of the store were checked.");
                break;
            }

            if (gate.Identities.FindAccount(role.Account) is not null
                && caller.MayEver("sts:AssumeRole", Arns.Of(role), target: PolicyPrincipals.TargetOf(role)))
                roles.Add(Arns.Of(role));
        }

        if (roles.Count > 0)
            notes.Add("After assuming a role, the user has the permissions of that role instead.");
        return roles;
    }

    private HeldKey Describe(IdentityRow key) => new(
        key.Id,
        key.Inactive ? "disabled"
            : key.ExpiresMs > 0 && key.ExpiresMs <= gate.Time.GetUtcNow().ToUnixTimeMilliseconds() ? "expired"
            : "active",
        Restricted: !key.Document.IsEmpty, key.UsedMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(key.UsedMs) : null);
}
