using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Admin.Users;

/// <summary>
/// Tells an administrator whether a caller may do an action, and which statements decide that. It reads the rows that a request
/// would read, and asks the same function.
/// </summary>
internal sealed class AccessExplainer(Gate gate, string firstAccount)
{
    // The session that these give has no more rights than its caller.
    private static readonly HashSet<string> NeedNoRight =
        new(["sts:GetCallerIdentity", "sts:GetSessionToken", "sts:AssumeRole"], StringComparer.OrdinalIgnoreCase);

    public async Task<AccessAnswer> ExplainAsync(AccessQuestion asked, CancellationToken cancel)
    {
        if (asked.Action.IndexOf(':', StringComparison.Ordinal) <= 0)
            throw new AdminException(AdminFault.Invalid, $"\"{asked.Action}\" is not an action; write one such as s3:GetObject.");
        AccessKey? key = await KeyAsync(asked, cancel);
        PolicyPrincipal caller = key?.Principal ?? await CallerAsync(asked, cancel);
        var given = new GivenKeys(asked.Keys, gate.Time, gate.Region);
        AccessAnswer answer = ScopedActions.IsAdmin(asked.Action) ? OfCluster(key, caller, asked.Action, given)
            : asked.Resource.StartsWith(S3Arn.Prefix, StringComparison.Ordinal) ? await OfBucketAsync(caller, asked, given, cancel)
            : await OfIdentityAsync(caller, asked, given, cancel);
        if (answer.Allowed && FindBar(key, asked) is { } bar)
            answer = answer with { Allowed = false, Reason = bar };

        // Whoever may put a policy writes parts of these sentences, and programs print them.
        return new AccessAnswer(answer.Allowed, SafeText.Line(answer.Reason), [.. answer.Statements.Select(SafeText.Line)])
        {
            Warnings = [.. answer.Warnings.Concat(FindSlips(asked, given)).Select(SafeText.Line)],
        };
    }

    private static AccessAnswer OfCluster(AccessKey? key, PolicyPrincipal caller, string action, GivenKeys given)
    {
        if (AdminRights.IsRootKey(key))
            return new AccessAnswer(true, $"{key!.Id} may perform {action}: it is a root key of the cluster.", []);
        Decision decision = AdminRights.Decide(caller, action, given, out AccessRequest request);
        AccessAnswer answer = Answer(request, decision, null, given);
        return caller.Kind != PrincipalKind.Root ? answer : answer with
        {
            Reason = $"{caller.Arn} may not perform {action}, except with a root key of the cluster. Specify a key with --key.",
        };
    }

    private static string? FindBar(AccessKey? key, AccessQuestion asked)
    {
        if (key is null || !asked.Action.Equals("iam:CreateAccessKey", StringComparison.OrdinalIgnoreCase))
            return null;
        bool isOwn = asked.Resource is "" or "*" || asked.Resource.Equals(key.Principal.Arn, StringComparison.OrdinalIgnoreCase);
        return KeyLimits.FindBar(key, isForOwner: key.Session is null && isOwn);
    }

    // A slip in the question gives a true answer to a question that nobody meant.
    private static IEnumerable<string> FindSlips(AccessQuestion asked, GivenKeys given)
    {
        if (asked.Anonymous && (asked.User ?? asked.Key) is { } who)
            yield return $"This result is for an anonymous request, not for {who}.";
        else if (asked is { Key: { } id, User: { } user })
            yield return $"This result is for the key {id}, not for the user {user}.";
        if ((asked.Action.StartsWith("s3:", StringComparison.OrdinalIgnoreCase) || ScopedActions.IsAdmin(asked.Action))
            && !BucketSettings.Actions.Select(known => known.Name).Concat(AdminRoutes.Actions)
                .Contains(asked.Action, StringComparer.OrdinalIgnoreCase))
            yield return $"{asked.Action} is not an action that Predastore supports. Check its spelling.";
        if (asked.Resource is not ("" or "*") && !asked.Resource.StartsWith("arn:", StringComparison.Ordinal))
            yield return $"{asked.Resource} is not an ARN. For a bucket or object, write {S3Arn.Prefix}{asked.Resource}.";
        foreach (string name in asked.Keys.Keys.Where(given.IsUnread))
            yield return $"No statement uses the value that you gave for {name}, so it had no effect.";
    }

    private async Task<AccessAnswer> OfBucketAsync(
        PolicyPrincipal caller, AccessQuestion asked, GivenKeys given, CancellationToken cancel)
    {
        // Lists and ownership compare the name of an action with its case.
        string action = S3Actions.Find(asked.Action)?.Name ?? asked.Action;
        Subject on = await SubjectAsync(caller, action, asked.Resource, given.VersionId, cancel);
        BucketRules rules = gate.Rules.Of(on.Bucket);
        var facts = new Facts(on, action, given);
        Decision decision = BucketDecision.Decide(caller, on, rules, action, facts, out AccessRequest request);
        return Answer(request, decision, rules.Policy, given);
    }

    private static AccessAnswer Answer(AccessRequest request, Decision decision, Policy? policy, GivenKeys given)
    {
        string[] statements = [.. PolicyEngine.Trace(request, new AccessTarget { Owner = "", Policy = policy }).Select(Tell)];
        IEnumerable<string> missing = given.Missing.Select(key
            => $"A statement tests {key}, and this result is for a request without it. "
                + $"Specify its value with --with {ShellText.Word($"{key}=VALUE")}.");
        return new AccessAnswer(decision.IsAllowed, decision.Explain(request), statements)
        {
            Warnings = [.. PolicyEngine.PoliciesOf(request.Principal, policy).SelectMany(one => one.Warnings), .. missing],
        };
    }

    private static string Tell(StatementFinding finding)
    {
        string what = finding.Outcome switch
        {
            StatementOutcome.Applies => finding.Statement.Effect == PolicyEffect.Allow ? "allows it" : "denies it",
            StatementOutcome.OtherAction => "applies to other actions",
            StatementOutcome.OtherResource => "applies to other resources",
            StatementOutcome.OtherPrincipal => "applies to other callers",
            StatementOutcome.NotNamed => "does not apply, because \"*\" and NotAction never grant this action",
            StatementOutcome.OutOfScope => "does not apply, because its policy is not enabled for this action",
            _ => $"does not apply, because its condition {finding.Condition} is not met",
        };
        return $"{finding.Statement} of {finding.Policy.Name} {what}.";
    }

    private async Task<AccessAnswer> OfIdentityAsync(
        PolicyPrincipal caller, AccessQuestion asked, GivenKeys given, CancellationToken cancel)
    {
        var request = new AccessRequest(caller, asked.Action, asked.Resource.Length > 0 ? asked.Resource : "*", given);
        var target = new AccessTarget { Owner = caller.Account };
        bool isOfRole = Arns.TryParse(asked.Resource, out IdentityType kind, out string account, out string name)
            && kind == IdentityType.IdentityRole;
        if (isOfRole && asked.Action.StartsWith("sts:", StringComparison.OrdinalIgnoreCase))
            target = PolicyPrincipals.TargetOf((await FindAsync(kind, account, name, cancel)).Identities[0]);
        Decision decision = PolicyEngine.Decide(request, target);
        AccessAnswer answer = Answer(request, decision, target.Policy, given);
        bool needsNoRight = (!isOfRole && caller.Account.Length > 0 && NeedNoRight.Contains(asked.Action))
            || (request.Resource == caller.Arn && OwnKeys.Allows(caller, asked.Action, given));
        string reason = $"{caller.Arn} may perform {asked.Action}: it needs no permission, and no statement denies it.";
        return needsNoRight && decision.Reason == DecisionReason.NotAllowed
            ? answer with { Allowed = true, Reason = reason }
            : answer;
    }

    private async Task<Subject> SubjectAsync(
        PolicyPrincipal caller, string action, string resource, string versionId, CancellationToken cancel)
    {
        string[] names = resource == S3Arn.Everything ? [""] : resource[S3Arn.Prefix.Length..].Split('/', 2);
        (string bucket, string key) = (names[0], names.ElementAtOrDefault(1) ?? "");

        // Whoever makes a bucket does so in his own account, whether the name is taken or not.
        if (bucket.Length == 0 || action == "s3:CreateBucket")
            return new Subject(new BucketRow { Name = bucket, Owner = caller.Account }, key);
        QueryResult found = await gate.Store.QueryAsync(key.Length == 0
            ? new Query { GetBucket = new GetBucket { Name = bucket } }
            : new Query { GetVersion = new GetVersion { Bucket = bucket, Key = key, VersionId = versionId } }, cancel);
        if (found.Bucket is null)
            throw new AdminException(AdminFault.NotFound, $"There is no bucket {bucket}.");

        // The account of the bucket may have blocked public access since this node last heard of it.
        await gate.Identities.HeedAsync(null, found.IdentityIndex, cancel);
        return new Subject(found.Bucket, key, found.Code == ResultCode.ResultOk ? found.Version : null, versionId);
    }

    private async Task<AccessKey?> KeyAsync(AccessQuestion asked, CancellationToken cancel)
    {
        if (asked is not { Anonymous: false, Key: { } id })
            return null;
        AccessKey? known = await gate.Identities.FindCallerAsync(id, asked.SessionToken, cancel);
        AccessKey? key = known is not null ? await gate.Identities.ReadAgainAsync(known, cancel)
            : asked.SessionToken is null ? gate.Identities.File.FindKey(id)
            : null;
        return key ?? throw new AdminException(AdminFault.NotFound, asked.SessionToken is null
            ? $"There is no active access key {id}. It may be disabled. A temporary key also needs --session-token."
            : $"The session of the key {id} has expired or was revoked, or the token belongs to another key.");
    }

    private async Task<PolicyPrincipal> CallerAsync(AccessQuestion asked, CancellationToken cancel)
    {
        if (asked.Anonymous)
            return PolicyPrincipal.Anonymous;
        if (asked.SessionToken is not null)
            throw new AdminException(AdminFault.Invalid, "A session token needs the id of its access key. Add --key.");
        string account = asked.Account ?? firstAccount;
        PolicyPrincipal caller = PolicyPrincipal.Root(account);
        if (asked.User is { } user)
        {
            user = await DirectoryNames.ResolveAsync(gate.Store, account, user, cancel);
            QueryResult found = await FindAsync(IdentityType.IdentityUser, account, user, cancel);
            caller = new PrincipalBuilder(found.Identities).User(found.Identities[0]);
        }

        return caller with { CanonicalId = gate.Identities.FindAccount(account)?.CanonicalId };
    }

    private async Task<QueryResult> FindAsync(IdentityType kind, string account, string name, CancellationToken cancel)
    {
        var query = new FindIdentities
        {
            WithReferences = true, Names = { new IdentityName { Kind = kind, Account = account, Folded = Arns.Fold(name) } },
        };
        QueryResult found = await gate.Store.QueryAsync(new Query { FindIdentities = query }, cancel);
        return found.Identities[0].Id.Length > 0
            ? found
            : throw new AdminException(AdminFault.NotFound, $"There is no {Arns.NameOf(kind)} {name} in account {account}.");
    }

    // What the administrator says of the request. It notes what a statement asked for in vain.
    private sealed class GivenKeys : IRequestKeys
    {
        private readonly RequestKeys _keys = new();
        private readonly HashSet<ConditionKey> _read = [];
        private readonly TimeProvider _time;
        private readonly string _region;

        public GivenKeys(IReadOnlyDictionary<string, string> keys, TimeProvider time, string region)
        {
            (_time, _region) = (time, region);
            foreach ((string name, string value) in keys)
                _keys.Set(name, IsSet(name) ? value.Split(',', StringSplitOptions.RemoveEmptyEntries) : [value]);
        }

        public SortedSet<string> Missing { get; } = new(StringComparer.Ordinal);

        public string VersionId => Read(ConditionKey.Parse("s3:VersionId")).Single ?? "";

        public bool IsUnread(string name) => !_read.Contains(ConditionKey.Parse(name));

        public KeyValues Find(ConditionKey key)
        {
            KeyValues values = Read(key) is { Count: > 0 } given ? given : GeneralFacts.OfCluster(key, _time, _region);
            if (values.Count == 0)
                Missing.Add(key.ToString());
            return values;
        }

        private static bool IsSet(string name) => name.EndsWith("TagKeys", StringComparison.OrdinalIgnoreCase);

        private KeyValues Read(ConditionKey key)
        {
            _read.Add(key);
            return _keys.Find(key);
        }
    }

    private sealed class Facts(Subject on, string action, GivenKeys given) : S3Facts(on, action)
    {
        protected override KeyValues OfRequest(ConditionKey key) => given.Find(key);
    }
}
