using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Console;

/// <summary>
/// Foresees what a caller will be refused. Where the answer depends on the request or on a stored object, it says "not refused": the page must
/// never lock what the server would allow. It reads no object, so it tells nothing about one.
/// </summary>
/// <param name="caller">Who asks.</param>
/// <param name="bucket">The bucket that the questions are about, with its rules; null if they are about none, or it does not exist.</param>
/// <param name="isSecure">True if the page speaks HTTPS.</param>
internal sealed class OwnRights(PolicyPrincipal caller, (BucketRow Row, BucketRules Rules)? bucket, bool isSecure)
{
    private const int FoldersMax = 100;

    // No policy names this character, so only a wildcard fits it.
    private const string AnyName = "\uFFFF";

    /// <summary>True if every request for this action is refused.</summary>
    /// <param name="action">Such as s3:PutObject.</param>
    /// <param name="resource">An ARN.</param>
    /// <param name="isPrefix">True to ask about all resources whose ARNs begin so.</param>
    public bool IsRefused(string action, string resource, bool isPrefix)
    {
        var keys = new UnknownKeys(isSecure);
        Decision decision = Decide(action, isPrefix ? resource + AnyName : resource, keys, out AccessRequest asked);
        if (decision.IsAllowed || keys.WereAsked || DependsOnObject(action))
            return false;
        if (!asked.Resource.EndsWith(AnyName, StringComparison.Ordinal))
            return true;
        return decision.Reason == DecisionReason.ExplicitDeny
            ? decision.Statement?.Resources is not { Not: true }
            : !AllowedElsewhere(asked, bucket?.Rules.Policy).Any(list => list.Not || list.Items.Any(item => MayFit(item.Text, resource)));
    }

    /// <summary>Prefixes that the caller's own policies name and that he may list. They lead him into a bucket whose top he may not list.</summary>
    public string[] Folders(string name)
    {
        string top = S3Arn.Object(name, "");
        return [.. AllowedElsewhere(new AccessRequest(caller, "s3:GetObject", top + AnyName, new RequestKeys()), null)
            .SelectMany(list => list.Items, (_, item) => HeadOf(item.Text))
            .Where(head => head.Length > top.Length && head.StartsWith(top, StringComparison.Ordinal))
            .Select(head => head[top.Length..]).Distinct().Take(FoldersMax)
            .Where(prefix => Decide("s3:ListBucket", top, new RequestKeys().Set("s3:prefix", prefix).Set("s3:delimiter", "/"), out _).IsAllowed)];
    }

    private Decision Decide(string action, string resource, IRequestKeys keys, out AccessRequest asked)
    {
        if (bucket is var (row, rules))
            return BucketDecision.Decide(caller, new Subject(row, resource.Split('/', 2).ElementAtOrDefault(1) ?? ""), rules, action, keys, out asked);
        asked = new AccessRequest(caller, action, resource, keys);
        return PolicyEngine.Decide(asked, new AccessTarget { Owner = caller.Account });
    }

    // The owner or the access control list of an object can allow everything but writing and deleting it.
    private bool DependsOnObject(string action) => S3Actions.Find(action) is { Resource: S3ResourceType.Object } known
        && known.Name is not ("s3:PutObject" or "s3:DeleteObject" or "s3:DeleteObjectVersion")
        && (bucket?.Row.Owner != caller.Account || known.Name is "s3:GetObject" or "s3:GetObjectVersion");

    private static IEnumerable<PatternList> AllowedElsewhere(AccessRequest asked, Policy? ofBucket)
        => PolicyEngine.Trace(asked, new AccessTarget { Owner = "", Policy = ofBucket })
            .Where(finding => finding is { Outcome: StatementOutcome.OtherResource, Statement.Effect: PolicyEffect.Allow })
            .Select(finding => finding.Statement.Resources!);

    // True if a pattern may fit some name that begins with the prefix.
    private bool MayFit(string pattern, string prefix)
    {
        string head = HeadOf(pattern);
        return head.StartsWith(prefix, StringComparison.Ordinal) || (head != pattern && prefix.StartsWith(head, StringComparison.Ordinal));
    }

    // The text before the first wildcard or variable.
    private string HeadOf(string pattern) => pattern
        .Replace("${aws:username}", caller.Directory?.UserName ?? caller.UserName ?? "*", StringComparison.Ordinal)
        .Replace("${ldap:username}", caller.Directory?.Login ?? "*", StringComparison.Ordinal).Split('*', '?', '$')[0];

    private sealed class UnknownKeys(bool isSecure) : IRequestKeys
    {
        public bool WereAsked { get; private set; }

        public KeyValues Find(ConditionKey key)
        {
            if (key.Name == "aws:securetransport")
                return isSecure ? "true" : "false";
            WereAsked = true;
            return default;
        }
    }
}
