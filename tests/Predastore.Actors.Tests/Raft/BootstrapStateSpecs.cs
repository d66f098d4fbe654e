using Google.Protobuf;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

public sealed class BootstrapStateSpecs
{
    private static readonly Guid Cluster = Guid.NewGuid();

    [Fact]
    public void Two_new_nodes_should_join_a_single_one_at_once()
    {
        var state = new BootstrapState(new ReplicaId(3, 3), [1, 2, 3], "db", acceptLoss: false, null);
        state.Hear(Member(1, founders: 1));
        Assert.Contains("--new-replica", Assert.IsType<BootstrapDecision.Wait>(state.DecideEmpty()).Reason);
        state.Hear(Empty(2));
        Assert.Equal(new BootstrapDecision.Adopt(Cluster, Membership.Empty), state.DecideEmpty());
    }

    [Theory]
    [InlineData(true, new uint[] { 1 })]
    [InlineData(false, new uint[] { 1, 4 })]
    public void Node_should_wait_beside_a_used_disk_or_while_a_founder_is_silent(bool hasUsedDisk, uint[] founders)
    {
        UsedDisk? used = hasUsedDisk ? new UsedDisk("disk", Cluster) : null;
        var state = new BootstrapState(new ReplicaId(3, 3), [1, 2, 3, 4], "db", acceptLoss: false, used);
        state.Hear(Member(1, founders));
        state.Hear(Empty(2));
        Assert.IsType<BootstrapDecision.Wait>(state.DecideEmpty());
    }

    private static BootstrapAnswer Empty(uint node) => new() { From = new ReplicaId(node, node).ToWire() };

    private static BootstrapAnswer Member(uint node, params uint[] founders) => new(Empty(node))
    {
        ClusterId = ByteString.CopyFrom(Cluster.ToByteArray(bigEndian: true)),
        Configuration = new Membership([.. founders.Select(founder => new ReplicaId(founder, founder))], []).ToWire(),
    };
}
