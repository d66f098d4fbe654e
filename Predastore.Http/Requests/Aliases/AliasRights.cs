using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Aliases;

/// <summary>
/// Decides an action through a bucket alias. Today's policies must allow both the action and <c>rewind:Read</c>. Invariant: the
/// ACL, owner, tags and version ID of an old object can only take permissions away.
/// </summary>
internal static class AliasRights
{
    private static readonly Dictionary<string, string> VersionActions = new()
    {
        ["s3:GetObject"] = "s3:GetObjectVersion",
        ["s3:GetObjectTagging"] = "s3:GetObjectVersionTagging",
        ["s3:GetObjectAttributes"] = "s3:GetObjectVersionAttributes",
    };

    /// <summary>The first decision that denies, or else one that allows.</summary>
    public static Decision Decide(S3Request request, BucketAlias alias, Subject on, string action, out AccessRequest asked)
    {
        Decision decision = DecideBoth(request, on, action, out asked);
        if (decision.IsAllowed && on.Bucket.Dropped)
        {
            // Policies that name the bucket may be meant for its successor.
            string arn = RewindAction.ArnOfDeleted(on.Bucket.Name, on.Bucket.Id);
            asked = new AccessRequest(request.Auth.Principal, RewindAction.Read, arn, new RequestFacts(request, on, action));
            decision = PolicyEngine.Decide(asked, new AccessTarget { Owner = on.Bucket.Owner });
        }

        if (!decision.IsAllowed || on.Version is null)
            return decision;
        if (alias.Later is null && NeedsLaterStates(request, on.Bucket, on.Version))
            return new Decision(DecisionReason.NotAllowed, Missing: MissingPolicies.Identity);
        IReadOnlyList<VersionRow> later = alias.Later ?? [];
        IEnumerable<VersionRow> withoutAcls =
            later.Prepend(on.Version).Select(state => new VersionRow { Owner = on.Bucket.Owner, Tags = { state.Tags } });
        foreach (VersionRow state in later.Take(1).Concat(withoutAcls))
        {
            decision = DecideBoth(request, on with { Version = state }, action, out asked);
            if (!decision.IsAllowed || IsVersionDenied(request, on, state, action, ref decision, ref asked))
                break;
        }

        return decision;
    }

    /// <summary>True if a tag, or the ACL of another account's object, may have closed the object since.</summary>
    public static bool NeedsLaterStates(S3Request request, BucketRow bucket, VersionRow version)
        => Access.AsksFor(request, bucket, CostlyFacts.StoredTags)
            || request.Gate.Rules.Of(bucket).OwnerOf(bucket, version) != bucket.Owner;

    // An alias names no version, but must not open one that a policy denies by its ID, or as a noncurrent version.
    private static bool IsVersionDenied(
        S3Request request, Subject on, VersionRow state, string action, ref Decision decision, ref AccessRequest asked)
    {
        if (on.Bucket.Versioning == Versioning.Off || !VersionActions.TryGetValue(action, out string? ofVersion))
            return false;
        Subject named = on with { Version = state, VersionId = VersionId.Format(on.Version!) };
        Decision byId = BucketDecision.Decide(
            request.Auth.Principal, named, request.Gate.Rules.Of(on.Bucket), ofVersion,
            new RequestFacts(request, named, ofVersion), out AccessRequest askedById);
        if (byId.Reason != DecisionReason.ExplicitDeny)
            return false;
        (decision, asked) = (byId, askedById);
        return true;
    }

    // rewind:Read has the resource and the condition keys of the action that it accompanies.
    private static Decision DecideBoth(S3Request request, Subject on, string action, out AccessRequest asked)
    {
        BucketRules rules = request.Gate.Rules.Of(on.Bucket);
        var facts = new RequestFacts(request, on, action);
        Subject resource = S3Actions.Find(action)?.Resource == S3ResourceType.Bucket ? on with { Key = "" } : on;
        Decision rewind = BucketDecision.Decide(request.Auth.Principal, resource, rules, RewindAction.Read, facts, out asked);
        Decision own = BucketDecision.Decide(request.Auth.Principal, on, rules, action, facts, out AccessRequest ownRequest);
        if (!rewind.IsAllowed && own.Reason != DecisionReason.ExplicitDeny)
            return rewind;
        asked = ownRequest;
        return own;
    }
}
