using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>The bound of the due rows, and the counts that the row of their link shows.</summary>
internal static class BacklogEntries
{
    public static List<BacklogVersion> Of(SimCluster cluster, ulong link, bool failing)
    {
        List<BacklogVersion> rows = [];
        var query = new ListBacklog { Link = link, Failing = failing, Limit = 1_000 };
        QueryResult page;
        do
        {
            page = cluster.Answer(new Query { ListBacklog = query });
            rows.AddRange(page.Links.Versions);
            query.After = page.NextCursor;
        }
        while (page.Truncated);
        return rows;
    }

    public static void Check(SimCluster cluster, ReplicationStreamRow link)
    {
        List<BacklogVersion> failing = Of(cluster, link.Id, failing: true);
        List<BacklogVersion> rows = [.. Of(cluster, link.Id, failing: false), .. failing];
        (long, long, long) counted = (rows.Count, failing.Count, rows.Sum(row => (long)row.Backlog.Size));
        InvariantException.Check(
            counted == (link.Backlog, link.Failing, link.BacklogBytes),
            $"The due rows, failing rows and bytes are {counted} in {Brief.Of(link)}");
        InvariantException.Check(
            rows.DistinctBy(row => (row.Backlog.Key, row.Backlog.Slot)).Count() == rows.Count,
            $"A version is due twice on link {link.Id}");
        foreach (BacklogVersion row in rows.Where(row => row.Version is null))
        {
            InvariantException.Check(
                !row.Backlog.SlotWasEmpty || row.Backlog.First <= link.Taken,
                $"A version that came and went unsent has left {Brief.Of(row.Backlog)}");
        }
    }
}
