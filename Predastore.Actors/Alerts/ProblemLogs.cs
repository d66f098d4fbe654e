using Google.Protobuf;

namespace Predastore.Actors.Alerts;

/// <summary>
/// Alerts must work without a quorum and on a full disk, so the problem log is not in the metadata. Every node has a copy, and
/// copies are merged. Invariant: merging is commutative, associative and idempotent, and no clock decides which change wins.
/// A log is never changed once it is shared. Pure.
/// </summary>
public static class ProblemLogs
{
    /// <summary>How long a problem is kept after its end.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromDays(30);

    /// <summary>Problems that passed before their alert have their own limit, so that they cannot displace the others.</summary>
    public const int OpenMax = 500, EndedMax = 400, BriefMax = 200;

    public static ProblemLog Merge(ProblemLog one, ProblemLog other)
    {
        ProblemLog newer = one.TargetsRevision == other.TargetsRevision
            ? Compare(one.Targets, other.Targets) >= 0 ? one : other
            : one.TargetsRevision > other.TargetsRevision ? one : other;
        return newer.With(one.Episodes.Concat(other.Episodes).GroupBy(episode => episode.Id, (_, same) => same.Aggregate(Merge)));
    }

    /// <summary>The log with other episodes.</summary>
    public static ProblemLog With(this ProblemLog log, IEnumerable<Episode> episodes)
        => new() { Episodes = { episodes.OrderBy(one => one.Id) }, Targets = log.Targets, TargetsRevision = log.TargetsRevision };

    /// <summary>The log with changed copies of some episodes.</summary>
    public static ProblemLog Change(this ProblemLog log, Func<Episode, bool> which, Action<Episode> change)
        => log.With(log.Episodes.Select(episode =>
        {
            if (!which(episode))
                return episode;
            Episode copy = episode.Clone();
            change(copy);
            return copy;
        }));

    /// <summary>The log within its limits.</summary>
    public static ProblemLog Pruned(this ProblemLog log, long nowMs)
    {
        IEnumerable<Episode> ended = log.Episodes.Where(one => !one.IsOpen && nowMs - one.EndedMs < KeptFor.TotalMilliseconds)
            .OrderByDescending(one => one.EndedMs);
        ILookup<bool, Episode> byAlert = ended.ToLookup(one => one.IsDue && !one.IsDuplicate);
        return log.With(log.Episodes.Where(one => one.IsOpen).OrderBy(one => one.SinceMs).Take(OpenMax)
            .Concat(byAlert[true].Take(EndedMax)).Concat(byAlert[false].Take(BriefMax)));
    }

    /// <summary>The oldest open episode of a problem; null if there is none.</summary>
    public static Episode? FindOpen(this ProblemLog log, string code, string subject)
        => log.Episodes.Where(one => one.IsOpen && one.Code == code && one.Subject == subject).MinBy(one => one.SinceMs);

    /// <summary>The first episode with all that has happened to the second.</summary>
    internal static Episode Merge(Episode one, Episode other)
    {
        Episode merged = one.Clone();
        merged.EndedMs = Math.Max(one.EndedMs, other.EndedMs);
        (merged.IsDue, merged.IsDuplicate) = (one.IsDue || other.IsDue, one.IsDuplicate || other.IsDuplicate);
        int order = one.Text.Revision.CompareTo(other.Text.Revision);
        merged.Subject =
            (order == 0 ? string.CompareOrdinal(one.Subject, other.Subject) : order) >= 0 ? one.Subject : other.Subject;
        merged.Text = Newer(one.Text, other.Text, text => text.Revision);
        merged.Acknowledgement = Newer(one.Acknowledgement, other.Acknowledgement, given => given.Revision);
        merged.Sent.Clear();
        merged.Sent.AddRange(one.Sent.Concat(other.Sent)
            .GroupBy(sent => sent.Target, (_, same) => same.Aggregate((a, b) => Newer(a, b, sent => sent.Count)!))
            .OrderBy(sent => sent.Target, StringComparer.Ordinal));
        return merged;
    }

    private static T? Newer<T>(T? one, T? other, Func<T, uint> revision)
        where T : class, IMessage => one is null || other is null ? one ?? other
        : (revision(one).CompareTo(revision(other)) is not 0 and int order ? order : Compare(one, other)) >= 0 ? one : other;

    // Two nodes have made a change with the same revision. All nodes must choose the same one.
    private static int Compare(IMessage? one, IMessage? other) => one is null || other is null
        ? (one is null ? 0 : 1) - (other is null ? 0 : 1)
        : one.ToByteArray().AsSpan().SequenceCompareTo(other.ToByteArray());
}
