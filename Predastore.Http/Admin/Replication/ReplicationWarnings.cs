using Predastore.Actors.Metadata;
using static Predastore.Http.Admin.Replication.ReplicationText;

namespace Predastore.Http.Admin.Replication;

/// <summary>What is wrong with the replication to one remote, and what to do.</summary>
internal static class ReplicationWarnings
{
    private const int LagSecondsMax = 300;

    public static IEnumerable<string> Of(ReplicationStreamRow[] links, ReplicationRows rows)
    {
        OutgoingReplication sum = ReplicationViews.Outgoing(links, rows, sum: true);
        string to = $"Replication to {sum.Remote}", flag = $"--remote {sum.Remote}";

        // A site has its own sentences for pauses and failures.
        if (sum is { Paused: > 0, Site: false })
        {
            string restored = links.Any(link => link.Paused && link.CreatedMs <= rows.RestoredMs)
                ? $" A restore pauses all replication, and the last was at {Moment(ReplicationViews.TimeOf(rows.RestoredMs))}."
                : "";
            yield return $"{to} is paused for {Count(sum.Paused, "bucket")}.{restored} "
                + $"'s3d admin replication resume {flag}' ends the pause.";
        }

        if (sum is { Error: { } error, ErrorSince: { } since })
        {
            yield return $"{to} can send nothing for {Count(sum.Blocked, "bucket")} since {Moment(since)}. "
                + $"The reason is {Reason(error)} {error.Advice}";
        }

        if (sum is { Failed: > 0, Site: false })
            yield return $"{to} fails for {Count(sum.Failed, "version")}. 's3d admin replication status {flag}' says why.";
        if (sum.LagSeconds > LagSecondsMax)
            yield return $"{to} is {Length(sum.LagSeconds)} behind, with {Count(sum.Waiting, "version")} still to send.";
        if (sum.Compared is { Left: > 0 } compared)
        {
            yield return $"The last comparison with {sum.Remote} has left {Count(compared.Left, "difference")}: "
                + $"run 's3d admin replication findings {flag}'.";
        }
    }
}
