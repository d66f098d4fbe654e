using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Identities;
using Predastore.Http.Auth;
using Predastore.Http.Iam.Api;
using Predastore.Http.Policies;
using Predastore.Http.Rights;

namespace Predastore.Http.Iam;

/// <summary>Tells an administrator whether a caller may do an action, and which statements decide that.</summary>
internal sealed class AccessExplainer(Identities identities, string firstAccount)
{
    private readonly RuleCache _rules = new(identities);

    public async Task<AccessAnswer> ExplainAsync(AccessQuestion asked, CancellationToken cancel)
    {
        if (asked.Action.IndexOf(':', StringComparison.Ordinal) <= 0)
            throw new AdminException(AdminFault.Invalid, $"\"{asked.Action}\" is not an action; write one such as s3:GetObject.");
        PolicyPrincipal caller = await CallerAsync(asked, cancel);
        var keys = new RequestKeys();
        foreach ((string name, string value) in asked.Keys)
            keys.Set(name, value);
        if (!asked.Resource.StartsWith(S3Arn.Prefix, StringComparison.Ordinal) || asked.Resource == S3Arn.Everything)
        {
            var request = new AccessRequest(caller, asked.Action, asked.Resource.Length > 0 ? asked.Resource : "*", keys);
            return Answer(request, PolicyEngine.Decide(request, new AccessTarget { Owner = caller.Account }), null);
        }

        string[] names = asked.Resource[S3Arn.Prefix.Length..].Split('/', 2);
        QueryResult found = await IdentityAdmin.GuardAsync(() => identities.Store.QueryAsync(names.Length == 1
            ? new Query { GetBucket = new GetBucket { Name = names[0] } }
            : new Query { GetVersion = new GetVersion { Bucket = names[0], Key = names[1] } }, cancel));
        if (found.Bucket is not { } bucket)
            throw new AdminException(AdminFault.NotFound, $"There is no bucket {names[0]}.");
        foreach (Pair tag in found.Version?.Tags ?? [])
            keys.Set("s3:ExistingObjectTag/" + tag.Name, tag.Value);
        BucketRules rules = _rules.Of(bucket);
        Decision decision = BucketDecision.Decide(
            caller, new Subject(bucket, names.Length > 1 ? names[1] : "", found.Version), rules, asked.Action, keys, out AccessRequest question);
        return Answer(question, decision, rules.Policy);
    }

    private static AccessAnswer Answer(AccessRequest request, Decision decision, Policy? policy) => new(
        decision.IsAllowed, decision.Explain(request),
        [.. PolicyEngine.Trace(request, new AccessTarget { Owner = "", Policy = policy }).Select(Tell)]);

    private static string Tell(StatementFinding finding)
    {
        string what = finding.Outcome switch
        {
            StatementOutcome.Applies => finding.Statement.Effect == PolicyEffect.Allow ? "allows it" : "denies it",
            StatementOutcome.OtherAction => "is about other actions",
            StatementOutcome.OtherResource => "is about other resources",
            StatementOutcome.OtherPrincipal => "is about other callers",
            _ => $"does not apply, because its condition {finding.Condition} does not hold",
        };
        return $"{finding.Statement} of {finding.Policy.Name} {what}.";
    }

    private async Task<PolicyPrincipal> CallerAsync(AccessQuestion asked, CancellationToken cancel)
    {
        string account = asked.Account ?? firstAccount;
        if (asked.Anonymous)
            return PolicyPrincipal.Anonymous;
        if (asked.Key is { } id)
        {
            AccessKey? key = identities.File.FindKey(id) ?? await IdentityAdmin.GuardAsync(() => identities.ReadAsync(id, cancel));
            return key?.Principal ?? throw new AdminException(AdminFault.NotFound, $"There is no active access key {id}.");
        }

        if (asked.User is not { } user)
            return PolicyPrincipal.Root(account);
        var query = new FindIdentities { WithReferences = true, Names = { new IdentityName { Kind = IdentityType.IdentityUser, Account = account, Folded = IamCall.Fold(user) } } };
        QueryResult found = await IdentityAdmin.GuardAsync(() => identities.Store.QueryAsync(new Query { FindIdentities = query }, cancel));
        return found.Identities[0].Id.Length > 0
            ? new PrincipalBuilder(found.Identities).User(found.Identities[0])
            : throw new AdminException(AdminFault.NotFound, $"There is no user {user} in account {account}.");
    }
}
