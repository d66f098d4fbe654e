using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>What an administrator should know before a restore starts.</summary>
internal static class RestoreWarnings
{
    private const int RulesMax = 10;

    public static IEnumerable<string> Of(
        StartRestore start, RewindBucket bucket, BucketRow source, RestoreRow plan, IEnumerable<RestoreRow> earlier)
    {
        RestoreCounts counts = plan.Counts;
        IEnumerable<string> ofBucket = RestoredSettings.NewName(start, bucket.Row) is { } name
            ? RestoredSettings.Warnings(source, name, isClone: bucket.Row.Deleted is null)
            : InPlace(start, source, counts);
        foreach (string warning in ofBucket)
            yield return warning;
        if (source.Documents.GetValueOrDefault(BucketRow.PolicyDocument)?.ToStringUtf8() is { } policy
            && policy.Contains("ExistingObjectTag", StringComparison.OrdinalIgnoreCase))
            yield return "The bucket policy depends on object tags. Restoring old tags can give back access that was removed.";
        if (start.Point.WhenCase == RewindPoint.WhenOneofCase.None && bucket.Row.EvictedMs > 0)
        {
            yield return $"History was evicted for space at {TimeText.Format(bucket.Row.EvictedMs)}. "
                + "Objects that were deleted before that time may be missing.";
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

    private static bool HasPutBackOlderObjects(RestoreRow job, BucketRow bucket)
        => job.BucketId == bucket.Id && job.TargetId == bucket.Id
            && job is { Request.Mode: not RestoreMode.Undelete, Counts.Restored: > 0 };

    private static IEnumerable<string> InPlace(StartRestore start, BucketRow bucket, RestoreCounts counts)
    {
        IEnumerable<LifecycleRule> rules =
            (LifecycleOf.Rules(bucket)?.Rules ?? []).Where(rule => rule.Enabled && Overlaps(rule, start));
        foreach (string warning in rules.Select(rule => OfRule(rule, counts)).OfType<string>().Take(RulesMax))
            yield return warning;
        if (bucket.DefaultRetention is { } retention)
        {
            string period = retention.Years > 0 ? Plural.Count(retention.Years, "year") : Plural.Count(retention.Days, "day");
            string mode = retention.Mode == LockMode.LockCompliance ? "compliance" : "governance";
            yield return $"Restored objects get the default retention of the bucket: {period} in {mode} mode.";
        }
    }

    private static bool Overlaps(LifecycleRule rule, StartRestore start) => start.Keys.Count > 0
        ? start.Keys.Any(key => key.StartsWith(rule.Prefix, StringComparison.Ordinal))
        : start.Prefix.StartsWith(rule.Prefix, StringComparison.Ordinal)
            || rule.Prefix.StartsWith(start.Prefix, StringComparison.Ordinal);

    private static string? OfRule(LifecycleRule rule, RestoreCounts counts)
    {
        // Versions that come back with their IDs also keep their age.
        string? when = rule switch
        {
            { ExpireDateMs: > 0 } => $"from {TimeText.FormatMinute(rule.ExpireDateMs)} on",
            { ExpireDays: > 0 } or { NoncurrentDays: > 0 } when counts.Versions > 0 => "at once",
            { ExpireDays: > 0 } => $"after {Plural.Count(rule.ExpireDays, "day")}",
            _ => null,
        };
        return when is null
            ? null
            : $"Lifecycle rule '{rule.Id}' can expire restored objects again {when}. To keep them, change the rule first.";
    }
}
