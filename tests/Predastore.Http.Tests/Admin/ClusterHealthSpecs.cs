using Predastore.Http.Admin;

namespace Predastore.Http.Tests.Admin;

/// <summary>Which replicas the health expects to vote.</summary>
public sealed class ClusterHealthSpecs
{
    [Theory]
    [InlineData("leader", ClusterHealth.Ok)]
    [InlineData("leader learner", ClusterHealth.Degraded)]
    [InlineData("leader waiting", ClusterHealth.Degraded)]
    [InlineData("leader follower", ClusterHealth.Ok)]
    [InlineData("leader follower waiting", ClusterHealth.Degraded)]
    [InlineData("leader follower follower learner", ClusterHealth.Ok)]
    public void Cluster_should_be_degraded_until_its_replicas_vote(string roles, string health)
        => Assert.Equal(health, StatusOf(roles).Health);

    [Theory]
    [InlineData("removed", ClusterHealth.Ok)]
    [InlineData("waiting", ClusterHealth.Ok)]
    [InlineData("learner", ClusterHealth.Degraded)]
    public void Witness_should_be_missed_only_once_the_group_has_taken_it(string role, string health)
        => Assert.Equal(health, StatusOf($"leader follower {role}", witness: 3).Health);

    private static ClusterStatus StatusOf(string roles, uint witness = 0)
    {
        NodeStatus[] nodes = [.. roles.Split(' ').Select((role, at) => new NodeStatus(
            (uint)at + 1, "host:1", at + 1 == witness ? ["db", "gate"] : ["db", "storage", "gate"], NodeStates.Up,
            new ReplicaStatus(role, 1, 1, 1)))];
        int voters = nodes.Count(node => node.Replica!.Role is "leader" or "follower");
        return new ClusterStatus
        {
            Cluster = "test",
            ClusterId = null,
            AnsweredBy = 1,
            Version = "0",
            Raft = new RaftStatus(1, 1, 1, voters, voters),
            Ring = new RingStatus(1, 1, 1),
            Nodes = nodes,
            Storages = [],
            Transports = [],
            Maintenance = new MaintenanceStatus(0, 0, 0),
            Sessions = [],
            Warnings = [],
        };
    }
}
