using System.Collections.ObjectModel;
using Predastore.Actors.Problems;

namespace Predastore.Actors.Alerts;

/// <summary>What one look at the status has shown.</summary>
/// <param name="Problems">All of them.</param>
/// <param name="SilentNodes">The nodes that sent no report, so their problems may still exist.</param>
/// <param name="HasMetadata">False if the metadata did not respond, so any problem may still exist.</param>
public sealed record Observation(IReadOnlyList<Problem> Problems, IReadOnlyCollection<uint> SilentNodes, bool HasMetadata)
{
    /// <summary>One problem for each code and subject, with the worst severity and all messages.</summary>
    public IReadOnlyDictionary<(string Code, string Subject), Problem> ByKey { get; } = Problems
        .GroupBy(one => (one.Code, one.Subject)).ToDictionary(same => same.Key, same => same.First() with
        {
            Severity = Severity.Worst(same.Select(one => one.Severity)),
            Message = string.Join(' ', same.Select(one => one.Message)),
        });

    /// <summary>The names of the nodes, with which the subjects of their problems begin.</summary>
    public IReadOnlyDictionary<uint, string> Names { get; init; } = ReadOnlyDictionary<uint, string>.Empty;

    /// <summary>Null if the problem of the episode was not seen.</summary>
    public Problem? Find(Episode episode) => ByKey.GetValueOrDefault((episode.Code, episode.Subject));
}

/// <summary>
/// Turns repeated looks at the status into episodes. An episode becomes due once its problem has been seen, without a cause,
/// for the delay of its kind. It ends once the problem has been absent for a while, so a problem that flaps is one episode.
/// Invariant: a problem that cannot be observed does not end. It has no clock and no I/O. One caller at a time.
/// </summary>
/// <param name="delay">The delay of the most urgent kinds. The other times follow from it.</param>
/// <param name="newId">Gives a random ID.</param>
public sealed class ProblemTracker(TimeSpan delay, Func<ulong> newId)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    // A problem that returns within an hour of its end is flapping, and its next end has to last.
    private const int FlapDelays = 60, FlapCalmDelays = 15;

    private readonly TimeSpan _unit = delay < Minute ? delay : Minute;
    private Dictionary<ulong, Timing> _timings = [];

    /// <summary>The pause between two looks while nothing is about to happen.</summary>
    public TimeSpan SlowPause => _unit / 2;

    /// <summary>The same while an alert or an end is near.</summary>
    public TimeSpan FastPause => _unit / 6;

    /// <summary>True if the last look has found an alert or an end that is near.</summary>
    public bool IsUrgent { get; private set; }

    /// <summary>The log after a look; the same object if nothing has changed.</summary>
    /// <param name="log">Before it.</param>
    /// <param name="seen">What it has shown.</param>
    /// <param name="elapsed">Since the previous look, by a clock that never jumps.</param>
    /// <param name="nowMs">For the records.</param>
    public ProblemLog Observe(ProblemLog log, Observation seen, TimeSpan elapsed, long nowMs)
    {
        // A node that has not watched for a while must not count that time.
        TimeSpan step = elapsed < 2 * SlowPause ? elapsed : TimeSpan.Zero;
        List<Episode> episodes = [.. WithoutDuplicates(log.Episodes.Select(one => Renamed(one, seen)), nowMs)];
        HashSet<(string, string)> open = [.. episodes.Where(one => one.IsOpen).Select(one => (one.Code, one.Subject))];
        episodes.AddRange(seen.ByKey.Where(one => !open.Contains(one.Key)).Take(Math.Max(0, ProblemLogs.OpenMax - open.Count))
            .Select(one => Episode.Of(newId(), one.Value, nowMs)));
        _timings = episodes.Where(one => one.IsOpen).ToDictionary(one => one.Id, one => Advance(one, seen, step, nowMs));

        // The problems of one failure show a moment apart, and belong into one message.
        bool isAnyDue = episodes.Exists(one => Left(one, seen) <= TimeSpan.Zero);
        TimeSpan early = isAnyDue ? SlowPause : TimeSpan.Zero;
        Episode[] next = [.. episodes.Select(one => one.IsOpen ? Next(one, seen, early, IsFlapping(one, episodes)) : one)];
        IsUrgent = next.Any(one => one.IsOpen && (Left(one, seen) <= delay || _timings[one.Id].Absent <= _unit));
        return next.SequenceEqual(log.Episodes) ? log : log.With(next).Pruned(nowMs);
    }

    // A container gets another host name each time that it is created, and its problems go on.
    private static Episode Renamed(Episode episode, Observation seen)
    {
        if (!episode.IsOpen || seen.Find(episode) is not null || !seen.Names.TryGetValue(episode.Text.Node, out string? name))
            return episode;
        string subject = name + episode.Subject[(episode.Subject.IndexOf(':') is >= 0 and int at ? at : ^0)..];
        return seen.ByKey.ContainsKey((episode.Code, subject))
            ? new Episode(episode) { Subject = subject, Text = new(episode.Text) { Revision = episode.Text.Revision + 1 } }
            : episode;
    }

    // Both sides of a partition open an episode for the same problem.
    private static IEnumerable<Episode> WithoutDuplicates(IEnumerable<Episode> episodes, long nowMs)
    {
        ILookup<(string, string), Episode> open = episodes.Where(one => one.IsOpen).OrderBy(one => one.SinceMs)
            .ToLookup(one => (one.Code, one.Subject));
        return episodes.Select(one => !one.IsOpen ? one : open[(one.Code, one.Subject)].ToArray() switch
        {
            [_] => one,
            [var oldest, ..] same when oldest.Id == one.Id => same.Aggregate(ProblemLogs.Merge),
            _ => new Episode(one) { EndedMs = nowMs, IsDuplicate = true },
        });
    }

    private Timing Advance(Episode episode, Observation seen, TimeSpan step, long nowMs)
    {
        Timing? before = _timings.GetValueOrDefault(episode.Id);
        TimeSpan lasted = before?.Lasted ?? Inherited(episode, nowMs);
        if (seen.Find(episode) is { } problem)
            return new Timing(problem.Cause is not null ? TimeSpan.Zero : before is null ? lasted : lasted + step);
        if (!seen.HasMetadata || seen.SilentNodes.Contains(episode.Text.Node))
            return new Timing(lasted);
        return before?.Absent is { } absent ? before with { Absent = absent + step } : new Timing(lasted, TimeSpan.Zero, nowMs);
    }

    // Without this, a restart or an election every few minutes would keep a long delay from ever ending.
    private TimeSpan Inherited(Episode episode, long nowMs) => episode.Text.Cause.Length > 0 ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(Math.Clamp(nowMs - episode.SinceMs, 0, (long)(DelayOf(episode) - delay).TotalMilliseconds));

    private TimeSpan DelayOf(Episode episode)
        => ProblemKinds.Of(episode.Code).Delay is var own && own > Minute && own > delay ? own : delay;

    // Null unless the episode is on its way to an alert.
    private TimeSpan? Left(Episode episode, Observation seen)
        => episode is { IsOpen: true, IsDue: false } && seen.Find(episode) is { Cause: null }
            ? DelayOf(episode) - _timings[episode.Id].Lasted
            : null;

    private bool IsFlapping(Episode episode, List<Episode> all) => episode.IsDue && all.Exists(
        earlier => earlier is { IsOpen: false, IsDue: true, IsDuplicate: false }
            && (earlier.Code, earlier.Subject) == (episode.Code, episode.Subject)
            && Math.Abs(episode.SinceMs - earlier.EndedMs) < (FlapDelays * _unit).TotalMilliseconds);

    private Episode Next(Episode episode, Observation seen, TimeSpan early, bool isFlapping)
    {
        if (seen.Find(episode) is not { } problem)
        {
            Timing timing = _timings[episode.Id];
            return timing.Absent >= (isFlapping ? FlapCalmDelays * _unit : SlowPause)
                ? new Episode(episode) { EndedMs = Math.Max(timing.AbsentSinceMs, Math.Max(1, episode.SinceMs)) }
                : episode;
        }

        // Counts in a message change all the time, and each change of the log is a write on every node.
        bool becomesDue = Left(episode, seen) <= early;
        if (!becomesDue && Severity.Rank(problem.Severity) <= Severity.Rank(episode.Text.Severity)
            && problem.Extent == episode.Text.Extent)
            return episode;
        EpisodeText text = Episode.TextOf(problem, episode.Text);
        return new Episode(episode) { IsDue = episode.IsDue || becomesDue, Text = text };
    }

    /// <param name="Lasted">How long the problem has been seen without a cause.</param>
    /// <param name="Absent">How long it has been gone; null while it is present or cannot be observed.</param>
    /// <param name="AbsentSinceMs">When it was first missed.</param>
    private sealed record Timing(TimeSpan Lasted, TimeSpan? Absent = null, long AbsentSinceMs = 0);
}
