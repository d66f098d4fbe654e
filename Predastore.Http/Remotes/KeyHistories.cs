using Predastore.Actors.Metadata;

namespace Predastore.Http.Remotes;

/// <summary>
/// Puts the entries of a page in order: by key, and within a key newest first. AWS interleaves versions and delete markers, and
/// then the document has the true order, which times cannot give. Other stores send two groups, which are merged by time.
/// </summary>
internal static class KeyHistories
{
    private static readonly Comparer<string> KeyOrder = Comparer<string>.Create(KeyRange.Compare);

    /// <param name="entries">In the order of the document.</param>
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
        foreach (IGrouping<string, Entry> key in entries.GroupBy(one => one.Version.Key).OrderBy(key => key.Key, KeyOrder))
        {
            List<Entry> history = isGrouped ? Merge([.. key]) : [.. key];
            if (history.Skip(1).Any(one => one.IsLatest))
            {
                throw new InvalidDataException(
                    $"the key '{RemoteResponse.Quote(key.Key)}' has IsLatest on another version than its newest. Repair that key "
                    + $"in the source, or {RemoteStore.CurrentOnlyAdvice}");
            }

            sorted.AddRange(history.Select(one => one.Version));
        }

        return sorted;
    }

    // Each group keeps its own order. With equal times, the group that came first in the document goes first.
    private static List<Entry> Merge(List<Entry> key)
    {
        int split = key.FindIndex(one => one.Version.DeleteMarker != key[0].Version.DeleteMarker);
        if (split < 0)
            return key;
        Queue<Entry> first = new(key[..split]), second = new(key[split..]);
        List<Entry> merged = [];
        while (first.TryPeek(out Entry left) && second.TryPeek(out Entry right))
        {
            bool takesLeft = left.IsLatest || (!right.IsLatest && left.Version.ModifiedMs >= right.Version.ModifiedMs);
            merged.Add((takesLeft ? first : second).Dequeue());
        }

        return [.. merged, .. first, .. second];
    }

    /// <summary>A version or delete marker, and whether the store calls it the current one.</summary>
    internal readonly record struct Entry(ListedVersion Version, bool IsLatest);
}
