using System.Globalization;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Which snapshots a prune keeps: the last ones, and the last one of each of the last days, weeks and months that have any. These
/// are those of UTC. Times without a snapshot do not count, so nothing ages away while backups fail.
/// </summary>
public sealed record KeepRule(int Last = 0, int Daily = 0, int Weekly = 0, int Monthly = 0)
{
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromHours(1);

    /// <summary>True if it names nothing to keep.</summary>
    public bool IsEmpty => this == new KeepRule();

    /// <summary>The names to keep, of notes that come oldest first. The newest are always among them.</summary>
    public HashSet<string> Choose(IReadOnlyList<SnapshotManifest> notes, DateTimeOffset now)
    {
        SnapshotManifest[] newestFirst = [.. notes.Reverse()];

        // A wrongly dated snapshot must not take the place of another. If two dates contradict their order, either clock may
        // have been wrong, so keep what each reading keeps. Dates in the future count by themselves.
        ILookup<bool, SnapshotManifest> isFuture = newestFirst.ToLookup(note => note.Began - now > ClockSkewMax);
        IEnumerable<SnapshotManifest> kept = newestFirst.Where(note => note.Number == newestFirst[0].Number)
            .Concat(newestFirst.Take(Last))
            .Concat(isFuture.SelectMany(some => ByPeriod([.. Rising(some, note => -note.BeganMs)])
                .Concat(ByPeriod([.. Rising(some.Reverse(), note => note.BeganMs).Reverse()]))));
        return [.. kept.Select(note => note.Name)];
    }

    private static IEnumerable<SnapshotManifest> Rising(IEnumerable<SnapshotManifest> notes, Func<SnapshotManifest, long> timeMs)
    {
        long highest = long.MinValue;
        foreach (SnapshotManifest note in notes)
        {
            highest = Math.Max(highest, timeMs(note));
            if (highest - timeMs(note) <= ClockSkewMax.TotalMilliseconds)
                yield return note;
        }
    }

    private IEnumerable<SnapshotManifest> ByPeriod(SnapshotManifest[] newestFirst)
    {
        return Each(Daily, day => (day.Year, day.DayOfYear))
            .Concat(Each(Weekly, day => (ISOWeek.GetYear(day), ISOWeek.GetWeekOfYear(day))))
            .Concat(Each(Monthly, day => (day.Year, day.Month)));

        IEnumerable<SnapshotManifest> Each(int count, Func<DateTime, (int, int)> period)
            => newestFirst.DistinctBy(note => period(note.Began.UtcDateTime)).Take(count);
    }
}
