using Predastore.Actors.Metadata;

namespace Predastore.Http.Remotes;

/// <summary>
/// Sorts the entries of a listing page by key, and within a key newest first. AWS interleaves versions and delete markers in
/// their true order, which timestamps cannot reproduce, so that order is kept. Other stores send versions and delete markers as
/// two groups, which are merged by timestamp.
/// </summary>
internal static class KeyHistories
{
    private static readonly Comparer<string> KeyOrder = Comparer<string>.Create(KeyRange.Compare);

    /// <param name="entries">The entries in document order.</param>
    /// <param name="wasUnsorted">True if the keys were not sorted, not even within the two groups.</param>
    /// <exception cref="InvalidDataException">The order of a key contradicts <c>IsLatest</c>.</exception>
    public static List<ListedVersion> Sort(List<Entry> entries, out bool wasUnsorted)
    {
        (ListedVersion Before, ListedVersion After)[] pairs =
            [.. entries.Zip(entries.Skip(1), (before, after) => (before.Version, after.Version))];
        bool isGrouped = pairs.Count(pair => pair.Before.DeleteMarker != pair.After.DeleteMarker) == 1;
        wasUnsorted = pairs.Any(pair => KeyRange.Compare(pair.Before.Key, pair.After.Key) > 0
            && !(isGrouped && pair.Before.DeleteMarker != pair.After.DeleteMarker));
        List<ListedVersion> sorted = new(entries.Count);
        foreach (IGrouping<string, Entry> history in entries.GroupBy(one => one.Version.Key).OrderBy(key => key.Key, KeyOrder))
        {
            List<Entry> ordered = isGrouped ? Merge([.. history]) : [.. history];
            if (ordered.Skip(1).Any(one => one.IsLatest))
            {
                throw new InvalidDataException(
                    $"the key '{RemoteResponse.Quote(history.Key)}' has IsLatest set on a version other than its newest. Repair "
                    + $"the key in the source, or {RemoteStore.CurrentOnlyAdvice}");
            }

            sorted.AddRange(ordered.Select(one => one.Version));
        }

        return sorted;
    }

    // Each group keeps its own order. If timestamps are equal, the group that came first in the document wins.
    private static List<Entry> Merge(List<Entry> history)
    {
        int split = history.FindIndex(one => one.Version.DeleteMarker != history[0].Version.DeleteMarker);
        if (split < 0)
            return history;
        Queue<Entry> first = new(history[..split]), second = new(history[split..]);
        List<Entry> merged = [];
        while (first.TryPeek(out Entry left) && second.TryPeek(out Entry right))
        {
            bool takesLeft = left.IsLatest || (!right.IsLatest && left.Version.ModifiedMs >= right.Version.ModifiedMs);
            merged.Add((takesLeft ? first : second).Dequeue());
        }

        return [.. merged, .. first, .. second];
    }

    /// <summary>A version or delete marker, and whether the store reports it as current.</summary>
    internal readonly record struct Entry(ListedVersion Version, bool IsLatest);
}
