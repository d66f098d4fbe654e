using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Tests.Nodes;

public sealed class UpgradeCheckSpecs
{
    [Fact]
    public void Level_should_be_raised_once_all_nodes_serve_the_next_one()
    {
        UpgradeCheck check = Check(level: 1, [New(1), New(2), New(3)]);
        Assert.Equal((true, false, 2u), (check.IsReady, check.IsDone, check.Goal));
        check = Check(level: 2, [New(1), New(2), New(3)]);
        Assert.Equal((false, true, 2u), (check.IsReady, check.IsDone, check.Goal));
    }

    [Fact]
    public void Old_node_should_be_in_the_way_with_the_version_to_install()
    {
        UpgradeCheck check = Check(level: 1, [New(1), new NodeReport { Node = 2 }, New(3)]);
        Assert.False(check.IsReady);
        Assert.Equal(new UpgradeNode(2, "", 1, 1, "supports feature levels up to 1 only: "
            + "install version 0.2.0 on it"), check.Nodes[1]);
        Assert.All([check.Nodes[0], check.Nodes[2]], node => Assert.Empty(node.Hindrance));
    }

    [Fact]
    public void Cluster_of_old_nodes_should_have_nothing_to_finish()
    {
        UpgradeCheck check = Check(level: 1, [new NodeReport { Node = 1 }, new NodeReport { Node = 2 }, new NodeReport { Node = 3 }]);
        Assert.True(check.IsDone);
    }

    [Fact]
    public void Silent_node_should_be_in_the_way()
    {
        UpgradeCheck check = Check(level: 1, [New(1), New(3)]);
        Assert.False(check.IsReady);
        Assert.False(check.Nodes[1].Answers);
        Assert.Contains("does not respond: start it", check.Nodes[1].Hindrance, StringComparison.Ordinal);
    }

    [Fact]
    public void Node_that_only_the_cluster_knows_should_be_in_the_way()
    {
        NodeReport leader = New(1);
        leader.Replica = new ReplicaReport { Role = "leader", Members = new Membership([new ReplicaId(1, 1), new ReplicaId(7, 1)], []).ToWire() };
        UpgradeCheck check = Check(level: 1, [leader, New(2), New(3)], rows =>
        {
            rows.Rings[0].Members.Add(new RingMember { StorageId = 4, Node = 4 });
            rows.Storages.Add(new StorageRow { Id = 5, Node = 5, State = StorageState.StorageDraining });
            rows.Storages.Add(new StorageRow { Id = 6, Node = 6, State = StorageState.StorageRemoved });
            rows.Sessions.Add(new SessionRow { Node = 8 });
            rows.Sessions.Add(new SessionRow { Node = 9, Closed = true });
        });
        Assert.False(check.IsReady);
        Assert.Equal([4u, 5, 7, 8], check.Nodes.Where(node => node.Hindrance.Length > 0).Select(node => node.Node));
        Assert.All(check.Nodes.Skip(3), node => Assert.StartsWith("is not in the cluster file of node 1", node.Hindrance, StringComparison.Ordinal));
    }

    [Fact]
    public void Cluster_that_is_still_being_created_should_be_unavailable() => Assert.Equal(
        StoreFailure.Unavailable, Assert.Throws<StoreException>(() => Check(1, [New(1)], rows => rows.Cluster = null)).Failure);

    private static NodeReport New(uint node) => new() { Node = node, Version = "0.2.0", LevelMin = 1, LevelMax = 2 };

    private static UpgradeCheck Check(uint level, IReadOnlyCollection<NodeReport> reports, Action<QueryResult>? more = null)
    {
        var rows = new QueryResult { Cluster = new ClusterRow { FeatureLevel = level }, Rings = { new RingRow { Members = { new RingMember { StorageId = 1, Node = 1 } } } } };
        more?.Invoke(rows);
        return UpgradeCheck.Make(rows, asked: 1, [1, 2, 3], reports);
    }
}
