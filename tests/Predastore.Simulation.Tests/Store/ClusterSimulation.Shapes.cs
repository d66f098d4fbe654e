using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Striping;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <content>The count of redundancy while clients work, other codes, and new places that come many in one command.</content>
internal sealed partial class ClusterSimulation
{
    private readonly SimRandom _countRandom = new(78);

    // In small steps, so that rows change on both sides of the mark.
    private async Task CounterAsync()
    {
        while (Newest()?.Machine.Peek(new Query { GetCluster = new GetCluster { UseOf = 1 } })
            .Counters is not { HasAllShapes: true })
        {
            await Clock.DelayAsync(1 + _countRandom.Next(_working ? 4_000 : 200));
            SimProcess[] gates =
                [.. Hosts.Select(h => h.Process).OfType<SimProcess>().Where(p => p.Store.FeatureLevel >= Feature.Shapes)];
            if (gates.Length == 0)
                continue;
            SimProcess gate = _countRandom.Pick(gates);
            var count = new Command { CountShapes = new CountShapes { Limit = _working ? 3u : 100 } };
            await Task.WhenAny(
                GuardAsync(gate.Store.ExecuteAsync(count, CancellationToken.None)), gate.Died.Task, Clock.DelayAsync(5_000));
        }
    }

    // The parity stays, because the troubles count on it.
    private async Task ChangeCodeAsync(StorageAdmin admin)
    {
        var code = new Geometry(1 + _countRandom.Next(Settings.DataShards), Settings.ParityShards);
        Note($"the code becomes {code}");
        await admin.SetCodeAsync(code, acceptFewer: true, CancellationToken.None);
    }

    // Each counts as a command of its own.
    private static IEnumerable<PlaceShards> PlacesOf(Command command, CommandResult result)
        => result.Code != ResultCode.ResultOk ? []
            : command.PlaceMany?.Rows.Where((_, i) => result.Placed[i] == ResultCode.ResultOk) ?? [];

    private void CheckShapes(SimReplica replica)
    {
        QueryResult cluster = replica.Machine.Peek(new Query { GetCluster = new GetCluster() });
        if (!cluster.Counters.HasAllShapes)
            return;
        DataRow[] rows = [.. DataRows(replica)];
        long saved = rows.Sum(row => row.SavedBytes);
        InvariantException.Check(saved == cluster.Counters.SavedBytes, $"compression saves {saved} bytes of {cluster.Counters}");
        var ringCode = new Geometry((int)cluster.Rings[0].DataShards, (int)cluster.Rings[0].ParityShards);
        foreach (DataRow row in rows)
        {
            var code = new Geometry((int)row.DataShards, (int)row.ParityShards);
            var shape = DataShape.Of(code, row.Copies, row.Placement.Select(id => (long)HostOf(id).Node));
            InvariantException.Check(
                row.Shape == shape.ToBytes(), $"the row on {row.Placement} is counted as {row.Shape.ToBase64()}");
            InvariantException.Check(
                DataShape.Follows(row, ringCode), $"the row on {row.Placement} has {code}, and the ring {ringCode}");
        }

        IEnumerable<ShapeRow> expected = rows.GroupBy(row => row.Shape, (shape, same) => new ShapeRow
        {
            Shape = shape,
            Rows = (ulong)same.Count(),
            Bytes = (ulong)same.Sum(row => (long)row.StoredBytes),
        });
        InvariantException.Check(expected.ToHashSet().SetEquals(cluster.Shapes), $"the counts of shapes are {cluster.Shapes}");
    }
}
