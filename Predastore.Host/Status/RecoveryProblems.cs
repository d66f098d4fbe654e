using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Shards;
using static Predastore.Actors.Problems.ProblemKinds;

namespace Predastore.Host.Status;

/// <summary>Says what is paused after a restore, a rollback, a divergence or a clock jump, and how to end the pause.</summary>
internal static class RecoveryProblems
{
    private static readonly TimeSpan RestoreShownFor = TimeSpan.FromDays(1);

    public static IEnumerable<Problem> Restore(QueryResult? rows, DateTimeOffset now)
    {
        if (rows?.Cluster is not { RestoredMs: > 0 } cluster
            || now - DateTimeOffset.FromUnixTimeMilliseconds(cluster.RestoredMs) > RestoreShownFor)
            yield break;
        string lost = cluster.RestoredUntilMs == 0
            ? "The newest changes may be"
            : $"Changes after {TimeText.Format(cluster.RestoredUntilMs)} are";
        yield return Restored.Of(
            OfMetadata,
            $"The metadata was restored at {TimeText.Format(cluster.RestoredMs)}. {lost} missing. "
            + "'s3d admin fsck' finds objects with missing shards.");
    }

    /// <param name="rows">The response to <see cref="GetCluster"/>; null if the metadata is unavailable.</param>
    /// <param name="now">The clock of this node.</param>
    public static IEnumerable<Problem> Of(QueryResult? rows, DateTimeOffset now)
    {
        if (rows?.Holds?.Divergence is { } divergence)
            yield return MetadataDiverged.Of(OfMetadata, divergence.Describe());

        if (rows?.Holds is { PausesJobs: true, Jobs: var paused })
        {
            yield return RecoveryWaiting.Of(
                "background jobs",
                $"Background jobs that delete data or contact other systems are paused, because {paused}. Deleting "
                + "objects does not free space. Review 's3d admin recovery status', then run 's3d admin recovery resume'.");
        }

        if (rows?.Holds is { KeepsUnknownShards: true, Shards: var kept })
        {
            yield return RecoveryWaiting.Of(
                "unknown shards",
                $"Shards that no metadata record refers to are kept, because {kept}. They may belong to newer objects: "
                + "'s3d admin fsck' counts them as orphans. "
                + "If this is the right metadata, run 's3d admin recovery release-shards'.");
        }

        if (OfClock(rows?.Counters?.Clock, now) is { } clock)
        {
            yield return ClockJumped.Of(OfCluster, clock);
        }
        else if (rows?.Counters is { StampsReset: false } counters && AreStampsAhead(counters, now))
        {
            yield return ClockJumped.Of(
                OfCluster,
                $"New versions get timestamps of {TimeText.FormatMinute(StampClock.LastMs(counters))} or later, so a "
                + "standby or another Predastore refuses them. A wrong clock or a forged backup record has caused this. Finish "
                + $"any upgrade, and run {StampClock.ResetCommand} on this cluster and on each that it replicates to or from.");
        }
    }

    /// <summary>True if the hybrid clock is so far ahead that waiting is no remedy.</summary>
    public static bool AreStampsAhead(Counters counters, DateTimeOffset now)
        => StampClock.LastMs(counters) > now.ToUnixTimeMilliseconds() + ClockRecord.GapMsMax;

    /// <summary>Null while the clock is believed.</summary>
    public static string? OfClock(ClockRecord? record, DateTimeOffset now)
    {
        long nowMs = now.ToUnixTimeMilliseconds();
        if (record is null || !record.HasJumped(nowMs))
            return null;
        string effect = record.IsAhead(nowMs)
            ? "Lifecycle expiration is suspended, and retention periods and rewind history do not expire"
            : "New versions and their default retention use the last recorded time";
        return $"The clock has jumped: it shows {TimeText.FormatMinute(now)}, and the last recorded time is "
            + $"{TimeText.FormatMinute(record.LastMs)}. {effect}. "
            + "Correct the clock, or run 's3d admin recovery accept-clock' if it is correct.";
    }
}
