using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Replication;
using Predastore.Shards;
using static Predastore.Http.Admin.Replication.ReplicationText;
using static Predastore.Shards.Plural;

namespace Predastore.Http.Replication;

/// <summary>What is wrong with the replication to one remote, and what to do.</summary>
internal static class ReplicationWarnings
{
    private const int LagSecondsMax = 300;

    public static IEnumerable<string> Of(ReplicationStreamRow[] streams, ReplicationRows rows)
    {
        OutgoingReplication total = ReplicationViews.Outgoing(streams, rows, sum: true);
        string subject = $"Replication to {total.Remote}", flag = $"--remote {total.Remote}";

        // A site has its own warnings for pauses and failures.
        if (total is { Paused: > 0, Site: false })
        {
            string restored = streams.Any(stream => stream.Paused && stream.CreatedMs <= rows.RestoredMs)
                ? $" A restore pauses all replication, and the last was at {TimeText.Format(TimeOf(rows.RestoredMs))}."
                : "";
            yield return $"{subject} is paused for {Count(total.Paused, "bucket")}.{restored} "
                + $"Resume it with 's3d admin replication resume {flag}'.";
        }

        if (total is { Error: { } error, ErrorSince: { } since })
        {
            yield return $"{subject} is blocked for {Count(total.Blocked, "bucket")} since {TimeText.Format(since)}. "
                + $"Cause: {Reason(error)} {error.Advice}";
        }

        if (total is { Failed: > 0, Site: false })
        {
            yield return $"{subject} fails for {Count(total.Failed, "version")}. "
                + $"Run 's3d admin replication status {flag}' for details.";
        }

        if (total.LagSeconds > LagSecondsMax)
            yield return $"{subject} is {Length(total.LagSeconds)} behind, with {Count(total.Waiting, "version")} pending.";
        if (total.Compared is { Left: > 0 } compared)
        {
            yield return $"The last comparison with {total.Remote} left {Count(compared.Left, "difference")}: "
                + $"run 's3d admin replication findings {flag}'.";
        }
    }
}
