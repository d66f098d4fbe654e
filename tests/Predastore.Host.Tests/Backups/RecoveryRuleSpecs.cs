using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Restores;
using Predastore.Host.Tests.Deployment;
using Membership = Predastore.Actors.Raft.Core.Membership;

namespace Predastore.Host.Tests.Backups;

/// <summary>The decisions of <c>s3d recover</c>, and of the hosts that hear of it.</summary>
public sealed class RecoveryRuleSpecs
{
    private const ulong Restored = 1UL << 40;

    private static readonly Membership Old = new([new(1, 1), new(2, 1), new(3, 1)], []);

    [Fact]
    public void Complete_source_of_the_last_history_should_come_first()
    {
        RecoverySource[] ranked = RecoveryChoice.Rank(
        [
            Source("partial", Restored + 9) with { IsPartial = true }, Source("before", 50, term: 9),
            Source("torn", Restored + 5) with { Losses = ["Its journal is damaged."] }, Source("best", Restored + 5),
        ]);

        Assert.Equal(["best", "torn", "before", "partial"], ranked.Select(source => source.Name));
        Assert.Null(RecoveryChoice.Doubt(ranked, [Node(2, ReplicaRoles.Candidate)]));
    }

    [Fact]
    public void Operator_should_choose_if_the_best_source_may_be_the_wrong_one()
    {
        Assert.Contains("node 2 has later", RecoveryChoice.Doubt([Source("a", 9)], [Node(2, ReplicaRoles.Candidate)]));
        Assert.Contains("may each", RecoveryChoice.Doubt([Source("a", Restored), Source("b", 9) with { TimeMs = 60_000 }], []));
        Assert.Contains("than the backup", RecoveryChoice.Doubt([Source("a", 9), Source(RecoverySource.Backup, 8)], []));
    }

    [Theory]
    [InlineData(ReplicaRoles.Leader, 0, true)]
    [InlineData(ReplicaRoles.Candidate, 1, true)]
    [InlineData(ReplicaRoles.Candidate, 7, false)]
    [InlineData(ReplicaRoles.Recovering, 1, false)]
    public void Quorum_should_count_this_replica_and_the_running_voters(string role, ulong incarnation, bool hasQuorum)
        => Assert.Equal(hasQuorum, RecoveryChoice.Quorum([Node(2, role)], new ReplicaId(3, incarnation)) is not null);

    [Fact]
    public void Later_recovery_should_win_over_any_version_unless_its_node_was_removed()
    {
        ClusterDefinition cluster = TestMembers.Cluster("a", "b", "c", "d");
        ClusterDefinition first = new RecoveryMark(1, 1, 7).AddTo(cluster) with { Version = 9 };
        ClusterDefinition second = new RecoveryMark(2, 4, 7).AddTo(cluster);

        Assert.All([first.Merge(second), second.Merge(first)], merged
            => Assert.Equal((9UL, second.Recovery, true), (merged.Version, merged.Recovery, merged.Find(4)!.HasReplica)));
        Assert.Equal(first.Recovery, first.Remove(4).Merge(second).Recovery);
        Assert.Equal(second.Recovery, first.Merge(second with { Version = 10 }).Recovery);
    }

    [Fact]
    public void Replica_should_be_set_aside_only_if_it_is_of_an_earlier_group()
    {
        Assert.Equal(RecoveryWatch.Step.SetAside, Step(RaftPhase.Running, Old));
        Assert.Equal(RecoveryWatch.Step.SetAside, Step(RaftPhase.Refused, Membership.Empty));
        Assert.Equal(RecoveryWatch.Step.Continue, Step(RaftPhase.Running, new([new(3, 7), new(1, 8)], [])));
        Assert.Equal(RecoveryWatch.Step.Restart, Step(RaftPhase.Running, Membership.Empty));
        Assert.Equal(RecoveryWatch.Step.Wait, Step(RaftPhase.Recovering, Membership.Empty));

        static RecoveryWatch.Step Step(RaftPhase phase, Membership members)
            => RecoveryWatch.StepFor(new RaftStatus { Phase = phase, Members = members }, new RecoveryMark(1, 3, 7));
    }

    private static RecoverySource Source(string name, ulong index, ulong term = 2)
        => new(name, "", new LogPosition(index, term), 1, (_, _) => throw new NotSupportedException());

    private static NodeReport Node(uint node, string role)
        => new() { Node = node, Replica = new() { Role = role, Incarnation = 1, LastIndex = 10, Members = Old.ToWire() } };
}
