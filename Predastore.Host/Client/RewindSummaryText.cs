using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Client;

/// <summary>The lines about rewind in <c>s3d status</c>.</summary>
internal static class RewindSummaryText
{
    public const string TurnOn = "s3d admin rewind set --default --keep 24h";
    public const string TurnOff = "s3d admin rewind set --default --keep 0";

    public static string Suspended(int buckets)
        => $"suspended for {Plural.Count(buckets, "bucket")}, where deletions are final until the migration or the upgrade ends";

    public static IEnumerable<string> Lines(RewindSummary? rewind)
    {
        if (rewind is null)
            yield break;
        string history = $"{StatusTable.Bytes(rewind.Bytes)} of history"
            + (rewind.LimitBytes is { } limit ? $" (limit {StatusTable.Bytes(limit)})" : "")
            + (rewind.DeletedBuckets > 0 ? $", {Plural.Count(rewind.DeletedBuckets, "deleted bucket")}" : "");
        yield return rewind switch
        {
            { DefaultKeepSeconds: > 0 and long keep }
                => $"rewind: {DurationText.Format(keep)} by default{(rewind.DefaultLocked ? " (locked)" : "")}, {history}",
            { Buckets: 0, DeletedBuckets: 0, Versions: 0 } => $"rewind: off; turn it on with '{TurnOn}'",
            _ => $"rewind: off by default, on for {Plural.Count(rewind.Buckets, "bucket")}, {history}",
        };
        if (rewind.SuspendedBuckets > 0)
            yield return $"rewind: {Suspended(rewind.SuspendedBuckets)}";
        if (rewind is { EvictedBuckets: > 0, ShortestWindowSeconds: long shortest })
        {
            yield return $"rewind: history of {Plural.Count(rewind.EvictedBuckets, "bucket")} was evicted; "
                + $"the shortest window is {DurationText.Format(shortest)} ({rewind.ShortestWindowBucket})";
        }

        if (rewind.RunningRestores > 0)
            yield return $"rewind: {Plural.Count(rewind.RunningRestores, "restore")} running";
    }
}
