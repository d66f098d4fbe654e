using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Aliases;

/// <summary>
/// Decides an action through a bucket alias. Today's policies must allow both the action and <c>rewind:Read</c>. Invariant: the
/// ACL, owner and tags of an old object can only take permissions away.
/// </summary>
internal static class AliasRights
{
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
        if (alias.Later is null && Access.AsksFor(request, on.Bucket, CostlyFacts.StoredTags))
            return new Decision(DecisionReason.NotAllowed, Missing: MissingPolicies.Identity);
        foreach (VersionRow state in (alias.Later ?? []).Prepend(on.Version))
        {
            var withoutAcl = new VersionRow { Owner = on.Bucket.Owner, Tags = { state.Tags } };
            decision = DecideBoth(request, on with { Version = withoutAcl }, action, out asked);
            if (!decision.IsAllowed)
                break;
        }

        return decision;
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
