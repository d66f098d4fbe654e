using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Events;

/// <summary>Finds the event targets that are paused since a restore, or take no events.</summary>
public static class EventProblems
{
    private const long WaitMsMax = 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>None unless this node leads.</summary>
    public static IEnumerable<Problem> Of(ILeaderRows rows, DateTimeOffset now)
    {
        OutboxState[] all =
            [.. (rows.Ask(new Query { ListOutboxes = new ListOutboxes() })?.Outboxes ?? []).Where(one => one.Target is not null)];
        if (all.Where(one => one.Outbox.IsPaused).Select(one => one.Target.Name).ToArray() is [_, ..] paused)
        {
            yield return ProblemKinds.RecoveryWaiting.Of(
                "events",
                $"The event targets {string.Join(", ", paused)} have been paused since the restore: "
                + "run 's3d admin events resume'.") with
            {
                Command = "s3d admin events resume",
            };
        }

        foreach (OutboxState late in all.Where(
            one => one is { Outbox.IsPaused: false, WaitingMs: > 0 } && now.ToUnixTimeMilliseconds() - one.WaitingMs > WaitMsMax))
        {
            string dropped = late.Outbox.Dropped > 0
                ? $", and {Plural.Count((long)late.Outbox.Dropped, "event")} had to be dropped"
                : "";
            yield return ProblemKinds.EventsWait.Of(
                $"event target {late.Target.Name}",
                $"Events for {late.Target.Name} have been queued since {TimeText.FormatMinute(late.WaitingMs)}{dropped}.");
        }
    }
}
