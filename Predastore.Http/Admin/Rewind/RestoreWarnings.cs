using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>What an administrator should know before a restore starts.</summary>
internal static class RestoreWarnings
{
    private const int RulesMax = 10;

    public static IEnumerable<string> Of(StartRestore start, RewindBucket bucket, BucketRow source, RestoreCounts counts)
    {
        IEnumerable<string> ofBucket = RestoredSettings.NewName(start, bucket.Row) is { } name
            ? RestoredSettings.Warnings(source, name, isClone: bucket.Row.Deleted is null)
            : (LifecycleOf.Rules(source)?.Rules ?? []).Where(rule => rule.Enabled && Overlaps(rule, start))
                .Select(rule => OfRule(rule, counts)).OfType<string>().Take(RulesMax);
        foreach (string warning in ofBucket)
            yield return warning;
        if (start.Point.WhenCase == RewindPoint.WhenOneofCase.None && bucket.Row.EvictedMs > 0)
        {
            yield return $"History was evicted for space at {TimeText.Format(bucket.Row.EvictedMs)}. "
                + "Objects that were deleted before that time may be missing.";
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
