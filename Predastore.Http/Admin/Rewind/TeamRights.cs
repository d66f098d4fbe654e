using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// What a caller with <c>rewind:Restore</c> may see and restore in one bucket. The state machine evaluates no policies, so they
/// are decided beforehand, for all selected keys at once. Invariant: a permission counts only if it holds whatever the tags, the
/// encryption or the version of an old object are.
/// </summary>
internal sealed class TeamRights(PolicyPrincipal caller, IRequestKeys facts, BucketRow bucket, BucketRules rules)
{
    private const string Put = "s3:PutObject";

    private const S3KeyGroups OfEveryObject = S3KeyGroups.ExistingTags | S3KeyGroups.Version | S3KeyGroups.Encryption
        | S3KeyGroups.StorageClass | S3KeyGroups.Redirect;

    private static readonly string[] OfHistory = [RewindAction.Read, RewindAction.Restore];

    public bool MayRestore => bucket.Owner == caller.Account && Allows(RewindAction.Restore);

    private bool HasVersions => bucket.Versioning != Versioning.Off;

    /// <summary>The bucket for the warnings of a plan, which quote these settings.</summary>
    public BucketRow ReadableSettings()
    {
        BucketRow readable = bucket.Clone();
        if (!Allows("s3:GetBucketPolicy"))
            readable.Documents.Remove(BucketRow.PolicyDocument);
        if (!Allows("s3:GetLifecycleConfiguration"))
            readable.Documents.Remove(LifecycleOf.RulesDocument);
        if (!Allows("s3:GetBucketObjectLockConfiguration"))
            readable.DefaultRetention = null;
        return readable;
    }

    public bool MaySee(string key) => MissingToSee(new Subject(bucket, key)) is null;

    public bool MaySeeAll(string prefix) => MissingToSee(Below(prefix)) is null;

    /// <summary>The highest folder above a path in which the caller may undo everything, or else the path.</summary>
    public string WidestPrefix(string path) => Enumerable.Range(0, path.Length).Where(end => end == 0 || path[end - 1] == '/')
        .Select(end => path[..end]).FirstOrDefault(prefix => Missing(Below(prefix), RestoreMode.Exact) is null, path);

    /// <summary>Null if the caller may run the restore. The text depends on no stored object.</summary>
    public string? Refusal(StartRestore start)
    {
        // Policies that name the source would not protect the objects of a clone.
        if (start.To.Length > 0 || start.KeepSettings)
            return "Only an administrator can clone a bucket or restore its settings. Leave out --to and --keep-settings.";
        foreach (Subject on in Selected(start))
        {
            if (Missing(on, start.Mode) is { } action)
            {
                return $"This restore needs {action} on {bucket.Name}/{on.Key}{(on.IsPrefix ? "*" : "")}, without conditions "
                    + "on the objects. Select only a prefix or keys that you may read and write, or ask an administrator.";
            }
        }

        return null;
    }

    public RestoreLimits LimitsOf(StartRestore start)
    {
        return new RestoreLimits
        {
            BucketGeneration = bucket.Generation,
            MaySetAcls = AllowsAll(S3KeyGroups.Acl, Put, "s3:PutObjectAcl")
                && (!HasVersions || AllowsAll(S3KeyGroups.Acl, "s3:PutObjectVersionAcl")),
            MaySetTags = AllowsAll(S3KeyGroups.RequestTags, Put, "s3:PutObjectTagging"),
            MaySetLocks =
                AllowsAll(S3KeyGroups.Lock | S3KeyGroups.LegalHold, Put, "s3:PutObjectRetention", "s3:PutObjectLegalHold"),
            MayRemoveMarkers = AllowsAll(S3KeyGroups.None, "s3:DeleteObjectVersion"),
            MayReadForeign = rules.Ownership is ObjectOwnership.None or ObjectOwnership.BucketOwnerEnforced,
        };

        bool AllowsAll(S3KeyGroups unknown, params string[] actions)
            => Selected(start).All(on => actions.All(action => Allows(on, action, unknown)));
    }

    private Subject Below(string prefix) => new(bucket, prefix) { IsPrefix = true };

    private IEnumerable<Subject> Selected(StartRestore start)
        => start.Keys.Count > 0 ? start.Keys.Select(key => new Subject(bucket, key)) : [Below(start.Prefix)];

    private string? Missing(Subject on, RestoreMode mode) => MissingToSee(on) ?? IfMissing(on, Put)
        ?? (mode == RestoreMode.Exact ? IfMissing(on, "s3:DeleteObject") : null);

    private string? MissingToSee(Subject on)
    {
        Subject listing = on with { IsPrefix = false };
        return IfMissing(on, "s3:GetObject") ?? IfMissing(listing, "s3:ListBucket")
            ?? (HasVersions ? IfMissing(on, "s3:GetObjectVersion") ?? IfMissing(listing, "s3:ListBucketVersions") : null)
            ?? Array.Find(OfHistory, action => IsDenied(on, action));
    }

    // A question about a prefix ignores an Allow that tests tags, so another statement can still allow a single key.
    private string? IfMissing(Subject on, string action)
        => Allows(on, action) || (!on.IsPrefix && Allows(Below(on.Key), action)) ? null : action;

    private bool Allows(string action) => Allows(new Subject(bucket, ""), action);

    private bool Allows(Subject on, string action, S3KeyGroups unknown = S3KeyGroups.None)
    {
        var keys = new RestoreFacts(on, action, facts, OfEveryObject | unknown);
        return BucketDecision.Decide(caller, on, rules, action, keys, out _).IsAllowed && !keys.LackedValue;
    }

    // A Deny that closes the history of some objects also closes it for restores.
    private bool IsDenied(Subject on, string action)
    {
        var keys = new RestoreFacts(on, "s3:GetObject", facts, OfEveryObject);
        var asked = new AccessRequest(caller, action, S3Arn.Object(bucket.Name, on.Key), keys) { IsPrefix = on.IsPrefix };
        Decision decision = PolicyEngine.Decide(asked, new AccessTarget { Owner = bucket.Owner, Policy = rules.Policy });

        // rewind:Restore is an action on the bucket, so a NotResource that spares the bucket need not name its objects.
        if (action == RewindAction.Restore && decision.Statement?.Resources is { Not: true })
            return false;
        return decision.Reason == DecisionReason.ExplicitDeny
            || (keys.LackedValue && (on.IsPrefix || IsDenied(Below(on.Key), action)));
    }
}
