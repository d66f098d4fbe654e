using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Actors.Rewind;
using Predastore.Host.Client;
using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Status;

/// <summary>What the status says about rewind. Pure.</summary>
internal static class RewindStatusOf
{
    private const int PendingShownMax = 3;
    private const string Subject = "rewind";

    public static RewindSummary? Make(RewindTotals? totals, long? usableBytes = null) => totals is null ? null
        : new(totals.Counters.DefaultSetting?.KeepSeconds ?? 0, totals.Counters.DefaultSetting is { Locked: true })
        {
            Buckets = totals.Buckets,
            SuspendedBuckets = totals.SuspendedBuckets,
            DeletedBuckets = totals.DeletedBuckets,
            Versions = totals.Counters.Rows,
            Bytes = totals.Counters.Bytes,
            LockedBytes = totals.LockedBytes,
            LimitBytes = totals.Counters.LimitBytes > 0 ? totals.Counters.LimitBytes : null,
            RoomBytes = new[] { usableBytes, totals.RoomBelowLimit }.Min(),
            ShortestWindowSeconds = totals.ShortestSeconds,
            ShortestWindowBucket = totals.ShortestBucket,
            EvictedBuckets = totals.EvictedBuckets,
            PendingChanges = totals.Pending.Count,
            RunningRestores = (int)totals.Counters.RunningRestores,
        };

    public static IEnumerable<Problem> Problems(StatusInputs inputs)
    {
        if (inputs.Rewind is not { } totals)
            yield break;
        foreach (RewindRow row in totals.Pending.OrderBy(DueMs).Take(PendingShownMax))
        {
            yield return ProblemKinds.RewindUnlocking.Of(
                $"bucket {row.Name}",
                $"The locked rewind window of bucket {row.Name} will be {Change(row)} after "
                + $"{TimeText.FormatMinute(DueMs(row))}. If nobody intended that, replace the administrator keys, "
                + "and set the lock again with 's3d admin rewind set'.");
        }

        if (totals.Pending.Count - PendingShownMax is > 0 and int more)
        {
            yield return ProblemKinds.RewindUnlocking.Of(
                Subject, $"The same is pending for {Plural.Count(more, "more bucket")}: see 's3d admin rewind status'.");
        }

        if (totals.LockedRows > 0 && inputs.Reports.Values.Any(StatusInputs.LacksSpace))
        {
            yield return ProblemKinds.RewindHoldsSpace.Of(
                Subject,
                $"Locked rewind history holds {StatusTable.Bytes(totals.LockedBytes)} and is never evicted, so deleting "
                + "objects in locked buckets frees no space, and uploads to a full disk fail with 507: add disks, "
                + "or wait until the history expires.");
        }

        if (totals.EvictedBuckets > 0)
        {
            yield return ProblemKinds.RewindEvicted.Of(
                Subject, $"The oldest rewind history of {Plural.Count(totals.EvictedBuckets, "bucket")} was evicted.");
        }
    }

    private static long DueMs(RewindRow row) => row.PendingSince.WallMs + (row.Setting.KeepSeconds * 1000L);

    private static string Change(RewindRow row) => row.Pending switch
    {
        { KeepSeconds: 0 } => "turned off",
        { KeepSeconds: var keep } when keep >= row.Setting.KeepSeconds => "unlocked",
        { Locked: true, KeepSeconds: var keep } => $"shortened to {DurationText.Format(keep)}",
        { KeepSeconds: var keep } => $"unlocked and shortened to {DurationText.Format(keep)}",
    };
}
