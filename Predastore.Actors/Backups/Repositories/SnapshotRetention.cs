using System.Globalization;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// The retention policy of a prune: the last N snapshots, and the last snapshot of each of the last N days, weeks and months (in
/// UTC). Periods without a snapshot do not count, so no snapshot expires while backups are failing.
/// </summary>
public sealed record SnapshotRetention(int Last = 0, int Daily = 0, int Weekly = 0, int Monthly = 0)
{
    private static readonly TimeSpan ClockSkewMax = TimeSpan.FromHours(1);

    /// <summary>True if all counts are zero.</summary>
    public bool IsEmpty => this == new SnapshotRetention();

    /// <summary>
    /// The names of the snapshots to keep, of manifests that are sorted oldest first. The newest is always kept.
    /// </summary>
    public HashSet<string> Choose(IReadOnlyList<SnapshotManifest> manifests, DateTimeOffset now)
    {
        SnapshotManifest[] newestFirst = [.. manifests.Reverse()];

        // Two runs that commit at the same moment share the newest number.
        IEnumerable<SnapshotManifest> newest = newestFirst.Where(manifest => manifest.Number == newestFirst[0].Number);
        List<SnapshotManifest> kept = [.. newest, .. newestFirst.Take(Last)];

        // A wrongly dated snapshot must not displace another, so those dated in the future form a group of their own. If two
        // dates contradict the order of their snapshots, either clock may have been wrong: keep what each assumption keeps.
        foreach (IEnumerable<SnapshotManifest> group in newestFirst.GroupBy(manifest => manifest.Began - now > ClockSkewMax))
        {
            kept.AddRange(ByPeriod([.. WithoutBackwardJumps(group, manifest => -manifest.BeganMs)]));
            kept.AddRange(ByPeriod([.. WithoutBackwardJumps(group.Reverse(), manifest => manifest.BeganMs).Reverse()]));
        }

        return [.. kept.Select(manifest => manifest.Name)];
    }

    private static IEnumerable<SnapshotManifest> WithoutBackwardJumps(
        IEnumerable<SnapshotManifest> manifests, Func<SnapshotManifest, long> timeMs)
    {
        long highest = long.MinValue;
        foreach (SnapshotManifest manifest in manifests)
        {
            highest = Math.Max(highest, timeMs(manifest));
            if (highest - timeMs(manifest) <= ClockSkewMax.TotalMilliseconds)
                yield return manifest;
        }
    }

    private IEnumerable<SnapshotManifest> ByPeriod(SnapshotManifest[] newestFirst)
    {
        return LastOfEach(Daily, day => (day.Year, day.DayOfYear))
            .Concat(LastOfEach(Weekly, day => (ISOWeek.GetYear(day), ISOWeek.GetWeekOfYear(day))))
            .Concat(LastOfEach(Monthly, day => (day.Year, day.Month)));

        IEnumerable<SnapshotManifest> LastOfEach(int count, Func<DateTime, (int, int)> period)
            => newestFirst.DistinctBy(manifest => period(manifest.Began.UtcDateTime)).Take(count);
    }
}
