using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Http.Admin.Replication;
using Predastore.Shards;
using static Predastore.Actors.Problems.ProblemKinds;
using static Predastore.Http.Admin.Replication.ReplicationText;
using static Predastore.Shards.Plural;

namespace Predastore.Http.Replication;

/// <summary>What is wrong with the replication to one remote, and what to do.</summary>
internal static class ReplicationProblems
{
    private const int LagSecondsMax = 300;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromMinutes(10);

    /// <summary>A standby has its own problem for a silent primary.</summary>
    public static IEnumerable<Problem> Silent(IEnumerable<IncomingReplication> incoming, DateTimeOffset now)
        => from one in incoming
           where !one.Site
           group one.Heard by one.Key into source
           let heard = source.Max()
           where now - heard > SilenceMax
           select ReplicationSilent.Of(
               $"replication key {source.Key}",
               $"The source with the key {source.Key} was last heard at {TimeText.Format(heard!.Value)}.");

    public static IEnumerable<Problem> Of(StreamGroup group, ReplicationRows rows)
    {
        OutgoingReplication total = ReplicationViews.Outgoing(group, rows);

        // A site has its own problems for pauses and failures.
        if (total is { Paused: > 0, Site: false })
        {
            string restored = group.Streams.Any(stream => stream.Paused && stream.CreatedMs <= rows.RestoredMs)
                ? $" A restore pauses all replication, and the last was at {TimeText.Format(TimeOf(rows.RestoredMs))}."
                : "";
            yield return Raise(
                ReplicationPaused, "resume",
                $"is paused for {Count(total.Paused, "bucket")}.{restored} Resume it with '{Command("resume")}'.");
        }

        if (total is { Error: { } error, ErrorSince: { } since })
        {
            yield return Raise(
                ReplicationBlocked, "status",
                $"is blocked for {Count(total.Blocked, "bucket")} since {TimeText.Format(since)}. "
                + $"Cause: {Reason(error)} {error.Advice}");
        }

        if (total is { Failed: > 0, Site: false })
        {
            yield return Raise(
                ReplicationFails, "status",
                $"fails for {Count(total.Failed, "version")}. Run '{Command("status")}' for details.");
        }

        if (total.LagSeconds > LagSecondsMax)
        {
            yield return Raise(
                ReplicationLags, "status",
                $"is {Length(total.LagSeconds)} behind, with {Count(total.Waiting, "version")} pending.");
        }

        if (total.Compared is { Left: > 0 } compared)
        {
            yield return Raise(ReplicationDiffers, "findings", "") with
            {
                Message = $"The last comparison with {total.Remote} left {Count(compared.Left, "difference")}: "
                    + $"run '{Command("findings")}'.",
            };
        }

        string Command(string verb) => $"s3d admin replication {verb} --remote {total.Remote}";

        Problem Raise(ProblemKind kind, string verb, string text)
            => kind.Of($"remote {total.Remote}", $"Replication to {total.Remote} {text}") with { Command = Command(verb) };
    }
}
