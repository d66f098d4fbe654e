using System.Globalization;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Which snapshots a prune keeps: the last ones, and the last one of each of the last days, weeks and months that have any. These
/// are those of UTC. Times without a snapshot do not count, so nothing ages away while backups fail.
/// </summary>
public sealed record KeepRule(int Last = 0, int Daily = 0, int Weekly = 0, int Monthly = 0)
{
    /// <summary>True if it names nothing to keep.</summary>
    public bool IsEmpty => this == new KeepRule();

    /// <summary>The names to keep, of notes that come oldest first. The newest are always among them.</summary>
    public HashSet<string> Choose(IReadOnlyList<SnapshotNote> notes)
    {
        SnapshotNote[] newestFirst = [.. notes.Reverse()];
        IEnumerable<SnapshotNote> kept = newestFirst.Where(note => note.Number == newestFirst[0].Number)
            .Concat(newestFirst.Take(Last))
            .Concat(Each(Daily, day => (day.Year, day.DayOfYear)))
            .Concat(Each(Weekly, day => (ISOWeek.GetYear(day), ISOWeek.GetWeekOfYear(day))))
            .Concat(Each(Monthly, day => (day.Year, day.Month)));
        return [.. kept.Select(note => note.Name)];

        IEnumerable<SnapshotNote> Each(int count, Func<DateTime, (int, int)> period)
            => newestFirst.DistinctBy(note => period(note.Began.UtcDateTime)).Take(count);
    }
}
