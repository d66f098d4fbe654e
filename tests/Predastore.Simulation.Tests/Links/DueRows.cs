using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Links;

/// <summary>The bound of the due rows, and the counts that the row of their link shows.</summary>
internal static class DueRows
{
    public static List<DueVersion> Of(SimCluster cluster, ulong link, bool failing)
    {
        List<DueVersion> rows = [];
        var query = new ListDue { Link = link, Failing = failing, Limit = 1_000 };
        QueryResult page;
        do
        {
            page = cluster.Answer(new Query { ListDue = query });
            rows.AddRange(page.Links.Versions);
            query.After = page.NextCursor;
        }
        while (page.Truncated);
        return rows;
    }

    public static void Check(SimCluster cluster, LinkRow link)
    {
        List<DueVersion> failing = Of(cluster, link.Id, failing: true);
        List<DueVersion> rows = [.. Of(cluster, link.Id, failing: false), .. failing];
        (long, long, long) counted = (rows.Count, failing.Count, rows.Sum(row => (long)row.Due.Size));
        InvariantException.Check(
            counted == (link.Due, link.Failing, link.DueBytes),
            $"The due rows, failing rows and bytes are {counted} in {Brief.Of(link)}");
        InvariantException.Check(
            rows.DistinctBy(row => (row.Due.Key, row.Due.Slot)).Count() == rows.Count,
            $"A version is due twice on link {link.Id}");
        foreach (DueVersion row in rows.Where(row => row.Version is null))
        {
            InvariantException.Check(
                !row.Due.Born || row.Due.First <= link.Taken,
                $"A version that came and went unsent has left {Brief.Of(row.Due)}");
        }
    }
}
