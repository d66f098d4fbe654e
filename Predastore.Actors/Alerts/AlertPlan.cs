using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Alerts;

/// <summary>Why a message names a problem.</summary>
public enum AlertReason
{
    Started,
    Worsened,
    Reminder,
    Ended,
}

/// <summary>One problem in a message.</summary>
public sealed record AlertItem(AlertReason Reason, Episode Episode, Problem Problem);

/// <summary>
/// Decides what a target is told. Invariant: it hears of the start of a problem once, again when it gets worse and after each
/// day, and of its end once. A message counts as sent only when the target has accepted it. Pure.
/// </summary>
public static class AlertPlan
{
    private const long DayMs = TimeSpan.MillisecondsPerDay;

    private static readonly TimeSpan GrowthPause = TimeSpan.FromMinutes(1), GrowthPauseMax = TimeSpan.FromHours(1);

    /// <summary>The items of the next message, the worst first; empty if none is due.</summary>
    public static IReadOnlyList<AlertItem> For(AlertTargetRow target, ProblemLog log, Observation seen, long nowMs)
    {
        string name = target.Connection.Name;
        AlertItem[] items =
        [
            .. log.Episodes.Where(one => one is { IsDue: true, IsDuplicate: false })
                .Select(one => one.IsOpen ? OfOpen(one) : OfEnded(one)).OfType<AlertItem>()
                .OrderBy(item => item.Reason == AlertReason.Ended).ThenByDescending(item => Severity.Rank(item.Problem.Severity))
                .ThenBy(item => item.Problem.Code, StringComparer.Ordinal)
                .ThenBy(item => item.Problem.Subject, StringComparer.Ordinal),
        ];

        // One reminder a day names all problems. The absolute value keeps a clock that was far ahead from ending the reminders.
        bool reminds =
            items.Any(item => item.Reason == AlertReason.Reminder && Math.Abs(nowMs - Known(item.Episode)!.AtMs) >= DayMs);
        return [.. items.Where(item => reminds || item.Reason != AlertReason.Reminder)];

        // A target that was replaced under the same name may be another recipient.
        SentAlert? Known(Episode episode) => episode.SentTo(name) is { } sent && sent.AtMs >= target.CreatedMs ? sent : null;

        bool Wants(string severity) => Severity.Rank(severity) >= Severity.Rank(target.Severity);

        // A scrub finds losses one after another, so each message about them waits longer.
        bool HasGrown(Episode episode, SentAlert sent) => episode.Text.Rises > sent.Rises && (sent.Count < 2
            || Math.Abs(nowMs - sent.AtMs)
                >= ExponentialBackoff.Delay(sent.Count - 2, GrowthPause, GrowthPauseMax).TotalMilliseconds);

        AlertItem? OfOpen(Episode episode)
        {
            if (seen.Find(episode) is not { } problem || !IsAlerting(episode, problem, nowMs) || !Wants(problem.Severity))
                return null;
            AlertReason reason = Known(episode) is not { } sent ? AlertReason.Started
                : Severity.Rank(problem.Severity) > Severity.Rank(sent.Severity) || HasGrown(episode, sent) ? AlertReason.Worsened
                : AlertReason.Reminder;
            return new AlertItem(reason, episode, problem with { Since = episode.ToProblem().Since });
        }

        // A problem that came and went while the target was unreachable is still news.
        AlertItem? OfEnded(Episode episode)
        {
            bool isOwed = Known(episode) is { } sent
                ? !sent.ToldEnd
                : Wants(episode.Text.Severity) && episode.Acknowledgement is null && episode.EndedMs > target.CreatedMs;
            return isOwed && nowMs - episode.EndedMs < DayMs
                ? new AlertItem(AlertReason.Ended, episode, episode.ToProblem())
                : null;
        }
    }

    /// <summary>True if the problem of an open episode should have somebody's attention now.</summary>
    public static bool IsAlerting(Episode episode, Problem problem, long nowMs)
        => episode.IsDue && problem.Cause is null && episode.AcknowledgedUntil(problem.Severity, nowMs) is null;

    /// <summary>The log after a target has accepted a message.</summary>
    public static ProblemLog Sent(ProblemLog log, AlertTargetRow target, IReadOnlyList<AlertItem> items, long nowMs)
    {
        string name = target.Connection.Name;
        Dictionary<ulong, AlertItem> told = items.ToDictionary(item => item.Episode.Id);
        return log.Change(episode => told.ContainsKey(episode.Id), episode =>
        {
            (AlertItem item, SentAlert? before) = (told[episode.Id], episode.SentTo(name));
            var sent = new SentAlert
            {
                Target = name,
                Count = (before?.Count ?? 0) + 1,
                AtMs = Math.Max(nowMs, target.CreatedMs),
                Severity = Severity.Worst([item.Problem.Severity, before?.Severity ?? Severity.Notice]),
                Rises = item.Episode.Text.Rises,
                ToldEnd = item.Reason == AlertReason.Ended,
            };
            SentAlert[] all = [.. episode.Sent.Where(one => one.Target != name).Append(sent)];
            episode.Sent.Clear();
            episode.Sent.AddRange(all.OrderBy(one => one.Target, StringComparer.Ordinal));
        });
    }
}
