using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>
/// Decides what makes the imported versions of one key equal to those of the old store. Their order is that of the listing: times
/// repeat, and clocks go back.
/// </summary>
internal static class VersionOrder
{
    /// <summary>Adds to a merge what is new and what is gone.</summary>
    /// <param name="listed">In the old store, newest first.</param>
    /// <param name="rows">Imported here, newest first.</param>
    /// <param name="merge">Gets the changes. Its mode says whether rows may be removed.</param>
    public static void Compare(IReadOnlyList<ListedVersion> listed, IReadOnlyList<VersionRow> rows, MergeListing merge)
    {
        bool onlyAdds = merge.OnlyAdds;
        Dictionary<string, ListedVersion> here = rows.Select(ListedVersion.Of).ToDictionary(row => row.Id);
        HashSet<ulong> used = [.. rows.Select(row => row.Position.Index)];
        ulong KeptStamp(ListedVersion one) => here.TryGetValue(one.Id, out ListedVersion? row) && row.IsSame(one) ? row.Stamp : 0;

        // For each version, the nearest newer one that has a row, and how many lie between.
        var above = new (ulong Stamp, int Steps)[listed.Count];
        for (int i = 1; i < listed.Count; i++)
            above[i] = KeptStamp(listed[i - 1]) is > 0 and var kept ? (kept, 1) : (above[i - 1].Stamp, above[i - 1].Steps + 1);

        ulong below = Stamp.Imported(0);
        for (int i = listed.Count - 1; i >= 0; i--)
        {
            ulong stamp = KeptStamp(listed[i]);
            if (stamp <= below && !(onlyAdds && stamp != 0))
            {
                stamp = Math.Max(Stamp.Imported(listed[i].ModifiedMs), below + Stamp.ImportedGap);

                // A late find goes into the gap. Where there is none, the versions above it get new stamps.
                if (above[i].Stamp > below && stamp >= above[i].Stamp)
                    stamp = below + Math.Max(1, (above[i].Stamp - below) / (ulong)(above[i].Steps + 1));
                while (!used.Add(stamp))
                    stamp++;
                merge.Found.Add(
                    new ListedVersion(listed[i]) { Stamp = stamp, Replaces = here.GetValueOrDefault(listed[i].Id)?.Stamp ?? 0 });
            }

            below = Math.Max(below, stamp);
        }

        HashSet<string> ids = [.. listed.Select(one => one.Id)];
        if (!onlyAdds)
            merge.Gone.AddRange(rows.Where(row => (!row.Unlisted || listed.Count > 0) && !ids.Contains(VersionId.Format(row)))
                .Select(ListedVersion.Of));
    }

    /// <summary>Likewise for a key that no listing shows, of which only the current version is known.</summary>
    public static void CompareCurrent(ListedVersion? current, IReadOnlyList<VersionRow> rows, MergeListing merge)
    {
        List<ListedVersion> here = [.. rows.Select(ListedVersion.Of)];

        // A question for one key tells whole seconds, and always the same ones.
        int same = current is null ? here.Count : here.FindIndex(current.IsSame);
        merge.Gone.AddRange(here.Take(same).Where((_, i) => rows[i].Unlisted));
        if (same >= 0)
            return;
        merge.Found.Add(new ListedVersion(current)
        {
            Stamp = Math.Max(Stamp.Imported(current!.ModifiedMs), (here.FirstOrDefault()?.Stamp ?? 0) + Stamp.ImportedGap),
            Replaces = here.Find(row => row.Id == current.Id)?.Stamp ?? 0,
        });
    }
}
