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

    // The twin of an action has the same effect. Even an object without versioning has the version ID null.
    private static readonly (string Action, string Verb, (string Action, string Verb)? Twin)[] Main =
    [
        ("s3:ListBucket", "list", ("s3:ListBucketVersions", "list versions")),
        ("s3:GetObject", "read", ("s3:GetObjectVersion", "read by version ID")),
        ("s3:PutObject", "write", null),
        ("s3:DeleteObject", "delete", ("s3:DeleteObjectVersion", "delete by version ID")),
        ("s3:PutBucketPolicy", "set the policy", ("s3:DeleteBucketPolicy", "remove the policy")),
    ];

    private static readonly string[] Others =
    [
        .. BucketSettings.Actions.Where(one => one.Resource != S3ResourceType.Service).Select(one => one.Name)
            .Except([.. Main.Select(one => one.Action), "s3:CreateBucket"]).Order(StringComparer.Ordinal),
        RewindAction.Read, RewindAction.Restore,
    ];

    /// <summary>Objects whose owner and ACL count in the best case.</summary>
    public IReadOnlyList<VersionRow> OpenObjects { get; init; } = [];

    /// <summary>Null if the caller may do nothing.</summary>
    public BucketPermissions? Find()
    {
        var reasons = new PermissionReasons(caller, bucket.Name, bucket.Owner);
        Permission[] main = [.. Main.Select(one => Widen(Judge(one.Action, one.Verb, reasons), one.Twin, reasons))];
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

    // "No" and "only" must hold for the twin too. "Yes" and the prefixes stay promises about the action itself.
    private Permission Widen(Permission found, (string Action, string Verb)? twin, PermissionReasons reasons)
    {
        if (twin is not var (action, verb) || (found.Allowed != Permission.No && !found.OnlyPrefixes))
            return found;
        Decision beyond = Decide(action, caller.Requests(isBestCase: true, excluded: found.Prefixes), out AccessRequest asked);
        if (!beyond.IsAllowed)
            return found;
        reasons.Add(verb, beyond, Applying(asked, PolicyEffect.Allow), asked);
        return new(Permission.Depends, found.Prefixes);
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
        foreach (VersionRow open in !decision.IsAllowed && isOfObjects && set.IsBestCase ? OpenObjects : [])
        {
            if (BucketDecision.Decide(caller.Principal, on with { Version = open }, rules, action, facts, out _)
                is { IsAllowed: true } allowed)
                return allowed;
        }

        return decision;
    }

    private sealed class Facts(Subject on, string action, ReviewedCaller caller) : S3Facts(on, action)
    {
        protected override KeyValues OfRequest(ConditionKey key) => caller.Find(key, On.Set!);
    }
}
