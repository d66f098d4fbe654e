using System.Text.RegularExpressions;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin.Reviews;

/// <summary>Collects the statements behind the permissions of one caller in one bucket, and makes one sentence of each.</summary>
internal sealed partial class PermissionReasons(ReviewedCaller caller, string bucket, string owner)
{
    private const string OtherActions = "other actions";
    private const int LimitsLengthMax = 400;

    private readonly OrderedDictionary<(string Who, string Limits), List<string>> _verbs = [];

    public void Add(string verb, Decision best, IEnumerable<StatementFinding> deciding, AccessRequest request)
    {
        if (best.Statement is null)
            Add(verb, best, request);
        foreach (StatementFinding one in deciding)
            Add(verb, Describe(one.Policy, one.Statement, request));
    }

    /// <summary>Names a source of further actions, unless it already explains a main one.</summary>
    public void AddOther(Decision best, AccessRequest request)
    {
        if (!_verbs.ContainsKey(Describe(best, request)))
            Add(OtherActions, best, request);
    }

    /// <summary>For an action that a Deny or a limit of the caller takes away.</summary>
    public void AddRefusal(string verb, Decision best, AccessRequest request)
    {
        if (best.Reason == DecisionReason.ExplicitDeny)
            Add(verb, best, request);
        else if (best.Missing == MissingPolicies.Boundary)
            Add(verb, ("the permissions boundary does not allow", ""));
        else if (best.Missing == MissingPolicies.Session)
            Add(verb, ("the policy of the key does not allow", ""));
    }

    // Whoever may put a policy writes parts of these sentences, and programs print them.
    public string[] ToSentences() =>
    [
        .. _verbs.Select(one => SafeText.Line(
            $"{char.ToUpperInvariant(one.Key.Who[0])}{one.Key.Who[1..]}: {string.Join(", ", one.Value)}{one.Key.Limits}.")),
    ];

    [GeneratedRegex(@"arn:aws:iam::\w+:(\w+)/(?:\S*/)?")]
    private static partial Regex IamArn();

    private void Add(string verb, Decision decision, AccessRequest request) => Add(verb, Describe(decision, request));

    private void Add(string verb, (string, string) source)
    {
        _verbs.TryAdd(source, []);
        if (!_verbs[source].Contains(verb))
            _verbs[source].Add(verb);
    }

    private (string Who, string Limits) Describe(Decision decision, AccessRequest request) => decision switch
    {
        { Policy: { } policy, Statement: { } statement } => Describe(policy, statement, request),
        { Reason: DecisionReason.Acl } => ("an ACL allows", ""),
        _ when caller.Principal.Account != owner => ("the account owns objects in the bucket, which allows", ""),
        _ => ("the account owns the bucket, which allows", ""),
    };

    private (string Who, string Limits) Describe(Policy policy, PolicyStatement statement, AccessRequest request)
    {
        string groups = string.Join(", ", caller.GroupsByPolicy?[policy.Name] ?? []);
        string who = $"{statement} of {IamArn().Replace(policy.Name, "$1 ")}{(groups.Length > 0 ? $" (group {groups})" : "")}";
        string[] conditions = PublicGrants.Conditions(statement);
        string limits = ObjectsOf(statement, request) + (conditions.Length > 0 ? $", if {string.Join(" and ", conditions)}" : "");
        return ($"{who} {(statement.Effect == PolicyEffect.Allow ? "allows" : "denies")}",
            limits.Length > LimitsLengthMax ? $"{limits[..LimitsLengthMax]}.." : limits);
    }

    // Nothing for a statement about the whole bucket, and no resource in another bucket.
    private string ObjectsOf(PolicyStatement statement, AccessRequest request)
    {
        string top = S3Arn.Object(bucket, "");
        if (!request.IsPrefix || statement.Resources is not { } all)
            return "";
        PatternList inside = all with { Items = [.. all.Items.Where(item => item.Pattern.CanBeginWith(top, request))] };
        return inside.Items.Length == 0 || Array.Exists(inside.Items, item => item.Pattern.MatchesAllFrom(top, request))
            ? ""
            : $" on {Exposures.List(PublicGrants.Patterns(inside))}";
    }
}
