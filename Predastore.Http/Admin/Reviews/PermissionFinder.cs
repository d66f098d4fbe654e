using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Reviews;

/// <summary>
/// Finds what one caller may do in one bucket. It has no rules of its own: it asks <see cref="BucketDecision"/>, as a request
/// does, about the best and the worst case of a <see cref="RequestSet"/>. What the two do not agree on "depends".
/// </summary>
internal sealed class PermissionFinder(ReviewedCaller caller, BucketRow bucket, BucketRules rules)
{
    private const int PrefixesMax = 50;

    private static readonly (string Action, string Verb)[] Main =
    [
        ("s3:ListBucket", "list"), ("s3:GetObject", "read"), ("s3:PutObject", "write"), ("s3:DeleteObject", "delete"),
        ("s3:PutBucketPolicy", "set the policy"),
    ];

    private static readonly string[] Others =
    [
        .. BucketSettings.Actions.Where(one => one.Resource != S3ResourceType.Service).Select(one => one.Name)
            .Except([.. Main.Select(one => one.Action), "s3:CreateBucket"]).Order(StringComparer.Ordinal),
        RewindAction.Read, RewindAction.Restore,
    ];

    /// <summary>An object whose ACL counts in the best case; null for none.</summary>
    public VersionRow? OpenObject { get; init; }

    /// <summary>Null if the caller may do nothing.</summary>
    public BucketPermissions? Find()
    {
        var reasons = new PermissionReasons(caller, bucket.Name);
        Permission[] main = [.. Main.Select(one => Judge(one.Action, one.Verb, reasons))];
        bool hasMain = Array.Exists(main, one => one.Allowed != Permission.No);
        List<string> others = [];
        foreach (string action in Others)
        {
            // Without a stored object, that action is about the ACL of an upload, which every uploader may choose.
            bool needsObject = action == "s3:PutObjectAcl" && main[2].Allowed == Permission.No;
            Decision best = Decide(action, caller.Requests(isBestCase: true), out AccessRequest asked,
                needsObject ? new VersionRow { Owner = bucket.Owner } : null);
            if (!best.IsAllowed)
                continue;
            others.Add(action);
            reasons.AddOther(best, asked);
        }

        return hasMain || others.Count > 0
            ? new BucketPermissions(main[0], main[1], main[2], main[3], main[4], others, reasons.ToSentences())
            : null;
    }

    private Permission Judge(string action, string verb, PermissionReasons reasons)
    {
        Decision best = Decide(action, caller.Requests(isBestCase: true), out AccessRequest bestCase);
        if (best is { Reason: DecisionReason.NotAllowed, Missing: var missing } && missing.HasFlag(MissingPolicies.Identity))
            return new(Permission.No, []);
        if (!best.IsAllowed)
        {
            reasons.AddRefusal(verb, best, bestCase);
            return new(Permission.No, []);
        }

        Decision worst = Decide(action, caller.Requests(isBestCase: false), out AccessRequest worstCase);
        StatementFinding[] deciding = [.. Applying(bestCase, PolicyEffect.Allow), .. Applying(worstCase, PolicyEffect.Deny)];
        reasons.Add(verb, best, deciding, bestCase);
        if (worst.IsAllowed)
            return new(Permission.Yes, []);

        // A prefix sorts before all that it covers.
        List<string> prefixes = [];
        foreach (string prefix in deciding.SelectMany(one => RequestSet.PrefixesOf(one.Statement, bestCase))
            .Where(prefix => prefix.Length > 0).Distinct().Order(StringComparer.Ordinal).Take(PrefixesMax))
        {
            if (!prefixes.Exists(shorter => prefix.StartsWith(shorter, StringComparison.Ordinal))
                && Decide(action, caller.Requests(isBestCase: false, prefix), out _).IsAllowed)
                prefixes.Add(prefix);
        }

        RequestSet outside = caller.Requests(isBestCase: true, excluded: prefixes);
        return new(Permission.Depends, prefixes, OnlyPrefixes: prefixes.Count > 0 && !Decide(action, outside, out _).IsAllowed);
    }

    private IEnumerable<StatementFinding> Applying(AccessRequest request, PolicyEffect effect)
        => PolicyEngine.Trace(request, new AccessTarget { Owner = bucket.Owner, Policy = rules.Policy })
            .Where(one => one.Outcome == StatementOutcome.Applies && one.Statement.Effect == effect);

    private Decision Decide(string action, RequestSet set, out AccessRequest asked, VersionRow? stored = null)
    {
        bool isOfObjects = S3Actions.Find(action)?.Resource == S3ResourceType.Object;
        var on = new Subject(bucket, isOfObjects ? set.Prefix : "") { IsPrefix = isOfObjects, Set = set };
        var facts = new Facts(on, action, caller);
        Decision decision =
            BucketDecision.Decide(caller.Principal, on with { Version = stored }, rules, action, facts, out asked);
        return !decision.IsAllowed && isOfObjects && set.IsBestCase && OpenObject is not null
            ? BucketDecision.Decide(caller.Principal, on with { Version = OpenObject }, rules, action, facts, out asked)
            : decision;
    }

    private sealed class Facts(Subject on, string action, ReviewedCaller caller) : S3Facts(on, action)
    {
        protected override KeyValues OfRequest(ConditionKey key) => caller.Find(key, On.Set!);
    }
}
