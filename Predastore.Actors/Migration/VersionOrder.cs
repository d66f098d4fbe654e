using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// Computes the changes that make the imported versions of one key equal to those in the source. Versions are ordered locally by
/// hybrid timestamp (<see cref="Stamp"/>), but the source's times can repeat or go backwards. So each version gets a timestamp
/// above that of its predecessor in the listing, with a gap for versions that are found later.
/// </summary>
internal static class VersionOrder
{
    /// <summary>Adds the new and the removed versions to a merge.</summary>
    /// <param name="listed">The versions in the source, newest first.</param>
    /// <param name="rows">The imported versions, newest first.</param>
    /// <param name="merge">Receives the changes. Its mode decides whether rows may be removed.</param>
    public static void Compare(IReadOnlyList<ListedVersion> listed, IReadOnlyList<VersionRow> rows, MergeListing merge)
    {
        bool onlyAdds = merge.OnlyAdds;
        Dictionary<string, ListedVersion> local = rows.Select(ListedVersion.Of).ToDictionary(row => row.Id);
        HashSet<ulong> used = [.. rows.Select(row => row.Position.Index)];
        HashSet<ulong> doubtful = [.. rows.Where(row => row.Remote is { IsDoubtful: true }).Select(row => row.Position.Index)];

        // A doubt that arises later, because drives of the source are offline, changes nothing about a reconciled key.
        if (onlyAdds)
            listed = [.. listed.Where(version => !version.IsDoubtful)];
        ulong ExistingStamp(ListedVersion version) => local.TryGetValue(version.Id, out ListedVersion? row)
            && (row.IsSame(version) || (Resolves(version, row.Stamp) && row.ModifiedMs == version.ModifiedMs)) ? row.Stamp : 0;
        bool Resolves(ListedVersion version, ulong stamp) => !version.IsDoubtful && doubtful.Contains(stamp);

        // For each version: the nearest newer version that has a row, and the distance to it.
        var newer = new (ulong Stamp, int Steps)[listed.Count];
        for (int i = 1; i < listed.Count; i++)
            newer[i] = ExistingStamp(listed[i - 1]) is > 0 and var existing
                ? (existing, 1)
                : (newer[i - 1].Stamp, newer[i - 1].Steps + 1);

        ulong olderStamp = Stamp.Imported(0);
        for (int i = listed.Count - 1; i >= 0; i--)
        {
            ulong stamp = ExistingStamp(listed[i]);
            if (stamp <= olderStamp && !(onlyAdds && stamp != 0))
            {
                stamp = Math.Max(Stamp.Imported(listed[i].ModifiedMs), olderStamp + Stamp.ImportedGap);

                // A version that is found late goes into the gap. If there is no gap, the newer versions get new timestamps.
                if (newer[i].Stamp > olderStamp && stamp >= newer[i].Stamp)
                    stamp = olderStamp + Math.Max(1, (newer[i].Stamp - olderStamp) / (ulong)(newer[i].Steps + 1));
                while (!used.Add(stamp))
                    stamp++;
                merge.Found.Add(
                    new ListedVersion(listed[i]) { Stamp = stamp, Replaces = local.GetValueOrDefault(listed[i].Id)?.Stamp ?? 0 });
            }
            else if (Resolves(listed[i], stamp))
            {
                // It keeps its timestamp. A new one could pass a neighbour that is still in doubt.
                merge.Found.Add(new ListedVersion(listed[i]) { Stamp = stamp, Replaces = stamp });
            }

            olderStamp = Math.Max(olderStamp, stamp);
        }

        HashSet<string> ids = [.. listed.Select(version => version.Id)];
        if (!onlyAdds)
            merge.Gone.AddRange(rows.Where(row => (!row.Unlisted || listed.Count > 0) && !ids.Contains(VersionId.Format(row)))
                .Select(ListedVersion.Of));
    }

    /// <summary>The same for a key that no listing shows, of which only the current version is known.</summary>
    public static void CompareCurrent(ListedVersion? current, IReadOnlyList<VersionRow> rows, MergeListing merge)
    {
        List<ListedVersion> local = [.. rows.Select(ListedVersion.Of)];

        // A HEAD response has only whole seconds, but always the same ones, so two of them can be compared.
        int matchIndex = current is null ? local.Count : local.FindIndex(current.IsSame);
        merge.Gone.AddRange(local.Take(matchIndex).Where((_, i) => rows[i].Unlisted));
        if (matchIndex >= 0)
            return;
        merge.Found.Add(new ListedVersion(current)
        {
            Stamp = Math.Max(Stamp.Imported(current!.ModifiedMs), (local.FirstOrDefault()?.Stamp ?? 0) + Stamp.ImportedGap),
            Replaces = local.Find(row => row.Id == current.Id)?.Stamp ?? 0,
        });
    }
}
