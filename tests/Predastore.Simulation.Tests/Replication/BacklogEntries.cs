using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>The bound of the backlog entries, and the counts that the row of their stream shows.</summary>
internal static class BacklogEntries
{
    public static List<BacklogVersion> Of(SimCluster cluster, ulong stream, bool failing)
    {
        List<BacklogVersion> rows = [];
        var query = new ListBacklog { Link = stream, Failing = failing, Limit = 1_000 };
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

    public static void Check(SimCluster cluster, ReplicationStreamRow stream)
    {
        List<BacklogVersion> failing = Of(cluster, stream.Id, failing: true);
        List<BacklogVersion> rows = [.. Of(cluster, stream.Id, failing: false), .. failing];
        (long, long, long) counted = (rows.Count, failing.Count, rows.Sum(row => (long)row.Backlog.Size));
        InvariantException.Check(
            counted == (stream.Backlog, stream.Failing, stream.BacklogBytes),
            $"The due rows, failing rows and bytes are {counted} in {Brief.Of(stream)}");
        InvariantException.Check(
            rows.DistinctBy(row => (row.Backlog.Key, row.Backlog.Slot)).Count() == rows.Count,
            $"A version is due twice on link {stream.Id}");
        foreach (BacklogVersion row in rows.Where(row => row.Version is null))
        {
            InvariantException.Check(
                !row.Backlog.SlotWasEmpty || row.Backlog.First <= stream.Taken,
                $"A version that came and went unsent has left {Brief.Of(row.Backlog)}");
        }
    }
}
