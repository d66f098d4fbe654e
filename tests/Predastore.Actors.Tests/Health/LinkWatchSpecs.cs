using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Health;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Tests.Topology;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Tests.Health;

public sealed class LinkWatchSpecs
{
    // Without a leader, the others may be down. With one voter unreachable, the fault may be at that one.
    [Theory]
    [InlineData(1u, new uint[] { 2, 3 }, true)]
    [InlineData(2u, new uint[] { 2, 3 }, true)]
    [InlineData(null, new uint[] { 2, 3 }, false)]
    [InlineData(1u, new uint[] { 3 }, false)]
    public void Node_that_reaches_the_majority_only_through_raft_should_give_way(uint? leader, uint[] unreachable, bool givesWay)
    {
        uint[] voters = [1, 2, 3], successors = [];
        var topology = new OnePeerTopology
        {
            Nodes = [.. voters.Select(node => new NodeView(node, "host", 6660, [], Up: true, !unreachable.Contains(node), 1))],
        };
        var replica = new RaftStatus { Leader = leader, Members = new(voters.Select(node => new ReplicaId(node, 1)), []) };
        var watch = new LinkWatch(topology, new ClusterViewHolder(), probes: null!, NullLogger.Instance);

        watch.Review(replica, better => successors = better);

        Assert.Equal(givesWay, topology.Links.IsOutdone);
        Assert.Equal(givesWay ? unreachable : [], successors);
        topology.Nodes = null;
        watch.Review(replica, _ => Assert.Fail("the links work again"));
        Assert.False(topology.Links.IsOutdone);
    }
}
