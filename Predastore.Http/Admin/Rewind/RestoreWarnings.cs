using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Settings;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>What an administrator should know before a restore starts.</summary>
internal static class RestoreWarnings
{
    private const int RulesMax = 10, ClockSkewSecondsMax = 2;
    private const long OneIncidentMsMax = 10 * TimeSpan.MillisecondsPerMinute;

    public static IEnumerable<string> Of(
        StartRestore start, RewindBucket bucket, BucketRow source, RestoreRow plan, RestoreFindings findings,
        IEnumerable<RestoreRow> earlier)
    {
        RestoreCounts counts = plan.Counts;
        string? name = RestoredSettings.NewName(start, bucket.Row);
        IEnumerable<string> ofBucket =
            name is null ? [] : RestoredSettings.Warnings(source, name, isClone: bucket.Row.Deleted is null, start.KeepSettings);
        if (name is null || start.KeepSettings)
            ofBucket = ofBucket.Concat(InPlace(start, source, keepsAges: counts.Versions + findings.Uncovered > 0));
        foreach (string warning in ofBucket.Concat(OfObjects(start, findings, isClone: plan.TargetId != plan.BucketId)))
            yield return warning;
        if (source.Documents.GetValueOrDefault(BucketRow.PolicyDocument)?.ToStringUtf8() is { } policy
            && policy.Contains("ExistingObjectTag", StringComparison.OrdinalIgnoreCase))
            yield return "The bucket policy depends on object tags. Restoring old tags can give back access that was removed.";
        // Eviction below feature level 5 has raised the horizon instead.
        if (start.Point.WhenCase == RewindPoint.WhenOneofCase.None
            && (bucket.Row.CompleteFrom > bucket.Row.Horizon || bucket.Row is { EvictedMs: > 0, EvictedRows: 0 }))
        {
            yield return $"History was evicted for space at {TimeText.Format(bucket.Row.EvictedMs)}. "
                + "Objects that were deleted before that time may be missing, and the restore cannot name them.";
        }

        if (start.Mode == RestoreMode.Undelete && counts.Restored > 0
            && earlier.FirstOrDefault(job => job.Id > plan.Index && HasPutBackOlderObjects(job, source)) is { } older)
        {
            yield return $"Restore {older.Id} has put older objects into this bucket, and each key comes back as it last was. "
                + "To get the objects from before that restore, use --at or --before-change without --deleted.";
        }

        if (plan.Index < bucket.Row.PurgedIndex && start.Mode != RestoreMode.Undelete)
        {
            yield return "The history of some keys was purged since that time, so the restore does not know that they existed."
                + (counts.Deleted > 0 ? " It may delete their current objects." : "");
        }

        if (counts.Restored + counts.Deleted is > 0 and var changed && changed < start.Keys.Count)
            yield return $"Only {changed} of the {start.Keys.Count} keys can be restored. The others are unchanged or unknown.";
        if (counts.MadePrivate > 0)
            yield return $"The public ACL of {Plural.Count(counts.MadePrivate, "version")} is not restored.";
        if (counts.Unverified > 0)
        {
            yield return $"The data of {Plural.Count(counts.Unverified, "version")} may be gone, because the metadata was "
                + "restored or rolled back after their deletion. Run 's3d admin fsck' after the restore.";
        }
    }

    /// <summary>Null unless objects come back under a public bucket policy.</summary>
    public static string? OfPolicy(RestoreRow plan, BucketRules rules)
        => plan is { Counts.Restored: > 0 } and ({ Request.KeepSettings: true } or { UndeletesBucket: false, Request.To: "" })
            && rules is { Policy.IsPublic: true, PublicAccess.RestrictsBuckets: false }
            ? "The bucket policy is public, so the restored objects that it covers are published again."
            : null;

    /// <summary>Null unless a fast clock has dated the history. Times follow the fastest node that serves writes.</summary>
    public static string? OfClock(RewindCounters? counters, DateTimeOffset now)
        => counters?.NewestSecond - now.ToUnixTimeSeconds() is > ClockSkewSecondsMax and long ahead
            ? $"The clock of a node was {Plural.Count(ahead, "second")} ahead, so a time can show a state that is older by "
                + "that much. A restore with --before-change or --at 0s does not depend on clocks."
            : null;

    private static IEnumerable<string> OfObjects(StartRestore start, RestoreFindings findings, bool isClone)
    {
        if (findings.HasRoomBytes && findings.RoomBytes < findings.MetadataBytes)
        {
            yield return $"The restore writes about {(findings.MetadataBytes >> 20) + 1} MiB of metadata, and the metadata disk "
                + $"has room for {findings.RoomBytes >> 20} MiB. It stops when that is used, and can be continued later.";
        }

        if (findings.Expired > 0 && !isClone)
            yield return $"It brings back {Plural.Count(findings.Expired, "object")} that a lifecycle rule had expired.";
        if (findings.LockFile.Length > 0)
            yield return $"It brings back what may be released lock files, such as {findings.LockFile}. They can block clients.";
        if (start is { Mode: RestoreMode.Undelete, Keys.Count: 0 }
            && findings.LastDeletionMs - findings.FirstDeletionMs > OneIncidentMsMax)
        {
            yield return $"The objects were deleted between {TimeText.Format(findings.FirstDeletionMs)} and "
                + $"{TimeText.Format(findings.LastDeletionMs)}, so some deletions may have been deliberate. "
                + "To leave those out, undo one incident, or choose a time or a prefix.";
        }

        if (findings.CustomerKeys > 0)
        {
            yield return $"{Plural.Count(findings.CustomerKeys, "object")} will need the SSE-C key of that time. "
                + "If the key was rotated since, the current key stops working.";
        }

        if (findings.NewTimes > 0)
            yield return $"{Plural.Count(findings.NewTimes, "object")} will get a new modification time.";
    }

    private static bool HasPutBackOlderObjects(RestoreRow job, BucketRow bucket)
        => job.BucketId == bucket.Id && job.TargetId == bucket.Id
            && job is { Request.Mode: not RestoreMode.Undelete, Counts.Restored: > 0 }
            && (job.Request.Incident is null || job.Counts.Overwritten > 0);

    private static IEnumerable<string> InPlace(StartRestore start, BucketRow bucket, bool keepsAges)
    {
        IEnumerable<LifecycleRule> rules =
            (LifecycleOf.Rules(bucket)?.Rules ?? []).Where(rule => rule.Enabled && Overlaps(rule, start));
        foreach (string warning in rules.Select(rule => OfRule(rule, keepsAges)).OfType<string>().Take(RulesMax))
            yield return warning;
        if (bucket.DefaultRetention is { } retention)
            yield return $"Restored objects get the default retention of the bucket: {RestoredSettings.Text(retention)}.";
    }

    private static bool Overlaps(LifecycleRule rule, StartRestore start) => start.Keys.Count > 0
        ? start.Keys.Any(key => key.StartsWith(rule.Prefix, StringComparison.Ordinal))
        : start.Prefix.StartsWith(rule.Prefix, StringComparison.Ordinal)
            || rule.Prefix.StartsWith(start.Prefix, StringComparison.Ordinal);

    private static string? OfRule(LifecycleRule rule, bool keepsAges)
    {
        // Versions that come back with their IDs also keep their age.
        string? when = rule switch
        {
            { ExpireDateMs: > 0 } => $"from {TimeText.FormatMinute(rule.ExpireDateMs)} on",
            { ExpireDays: > 0 } or { NoncurrentDays: > 0 } when keepsAges => "at once",
            { ExpireDays: > 0 } => $"after {Plural.Count(rule.ExpireDays, "day")}",
            _ => null,
        };
        return when is null
            ? null
            : $"Lifecycle rule '{rule.Id}' can expire restored objects again {when}. To keep them, change the rule first.";
    }
}
