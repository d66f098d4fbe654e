using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;

namespace Predastore.Actors.Tests.Reconciliation;

/// <summary>The rules that the simulation does not reach. Four nodes have one disk each, and nodes 1 to 3 vote.</summary>
public sealed class ReconcilerSpecs
{
    private static readonly uint[] Nodes = [1, 2, 3, 4];
    private static readonly Membership Voters = new([new(1, 1), new(2, 1), new(3, 1)], []);
    private static readonly WantedCluster Wanted = new([.. Nodes.Select(node => new WantedNode(node, node < 4, [Disk(node)]))]);

    private static readonly ObservedCluster Healthy =
        new(View(1), Nodes.ToDictionary(node => node, node => new ObservedNode(node < 4 ? View(node) : null, [])))
        {
            Ring = new RingRow { DataShards = 2, ParityShards = 1, Members = { Nodes.Select(Disk) } },
            Disks = [.. Nodes.Select(node => new ObservedDisk(node, node, StorageState.StorageNormal, 5))],
        };

    private static readonly ObservedCluster Drained = Healthy with
    {
        Ring = new RingRow { DataShards = 2, ParityShards = 1, Members = { Nodes[..3].Select(Disk) } },
        Disks = [.. Healthy.Disks.Take(3), new(4, 4, StorageState.StorageDraining, 0)],
    };

    private static readonly ObservedCluster Draining =
        Drained with { Disks = [.. Drained.Disks.Select(disk => disk with { Shards = 1 })] };

    [Fact]
    public void Dead_voter_should_move_unless_it_is_in_maintenance_or_the_metadata_was_restored()
    {
        ObservedCluster down = Healthy with { Nodes = Healthy.Nodes.Where(node => node.Key != 3).ToDictionary() };
        Assert.Empty(Changes(Wanted, down));
        ObservedCluster dead = down with { Dead = [3] };
        Assert.Equal(["assigning a metadata replica to node 4"], Changes(Wanted, dead));
        Assert.Empty(Changes(Wanted, dead with { InMaintenance = [3] }));
        Assert.Empty(Changes(Wanted, dead with { InMaintenance = [4] }));
        Assert.Empty(Changes(Wanted, dead with { Holds = new() { Jobs = "restored" } }));
        Assert.Empty(Changes(Wanted with { MovesReplicas = false }, dead));
    }

    [Fact]
    public void Drained_disk_should_be_removed_only_on_request_and_without_a_hold()
    {
        Assert.Empty(Reconciler.Plan(Wanted, Drained));
        WantedCluster asked = Wanted.With(4, node => node with { LeavingDisks = [4] });
        Assert.Equal(["removing the empty disk 4 of node 4"], Changes(asked, Drained));
        Assert.Empty(Changes(asked, Drained with { Holds = new() { Shards = "restored" } }));
        Assert.Empty(Changes(asked, Drained with { Holds = new() { Jobs = "restored" } }));
        Assert.Empty(Changes(asked, Draining));
        Assert.Empty(Changes(asked, Healthy));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Removed_replica_should_not_come_back_anywhere(bool hasFile)
    {
        WantedCluster wanted = Wanted.With(3, node => node with { HasReplica = false, IsReplicaRemoved = true });
        ObservedCluster two = Healthy with { Leader = View(1) with { Members = new(Voters.Voters.Take(2), []) } };
        Assert.Empty(Reconciler.Plan(wanted with { HasPlacedReplicas = hasFile }, two));
        Assert.DoesNotContain(
            ReplicaPlacement.Choose(wanted.With(3, node => node with { HasReplica = true }), two), node => node.Node == 3);
    }

    [Fact]
    public void Replica_that_was_removed_from_a_larger_cluster_should_cost_no_other_vote()
    {
        var leaving = new WantedNode(5, false, []) { IsLeaving = true, AcceptsFewer = true };
        WantedCluster wanted = new([.. Wanted.With(4, node => node with { IsReplicaRemoved = true }).Nodes, leaving]);
        Assert.Equal(["removing node 5, which is no longer needed"], Changes(wanted, Healthy));
    }

    [Fact]
    public void Interrupted_move_should_leave_the_replicas_of_the_file()
    {
        WantedCluster wanted = Wanted.With(4, node => node with { HasReplica = true, IsStandIn = true });
        Assert.Equal(["releasing the metadata replica of node 4"], Changes(wanted with { HasPlacedReplicas = true }, Healthy));
    }

    [Fact]
    public void Omitted_node_should_keep_its_disk_and_its_vote()
    {
        Assert.Empty(Changes(new([.. Wanted.Nodes.Where(node => node.Node != 3)]) { HasPlacedReplicas = true }, Healthy));
        Assert.Empty(Changes(new([.. Wanted.Nodes.Take(3)]) { HasPlacedReplicas = true }, FourVoters()));
    }

    [Fact]
    public void Removal_should_need_the_override_only_if_no_node_can_take_the_replica()
    {
        Assert.Null(Reconciler.WhyNotRemove(Wanted, Healthy, 1, false));
        Assert.Null(Reconciler.WhyNotRemove(Wanted with { HasPlacedReplicas = true }, Healthy, 1, false));
        Assert.Contains("0 of 2", Reconciler.WhyNotRemove(Wanted with { MovesReplicas = false }, Healthy, 1, false));
        WantedCluster shrinking = Wanted.With(4, node => node with { IsLeaving = true });
        Assert.Contains("only 2 disks", Reconciler.WhyNotRemove(shrinking, Healthy, 1, true));
        Assert.Contains("last voter", Reconciler.WhyNotRemove(new([Wanted.Nodes[0]]), Healthy, 1, true));
    }

    [Fact]
    public void Third_voter_should_wait_for_a_successor_that_is_down_despite_the_override()
    {
        WantedCluster wanted = Wanted.With(3, node => node with { IsLeaving = true, AcceptsFewer = true });
        ObservedCluster down = Healthy with { Nodes = Healthy.Nodes.Where(node => node.Key != 4).ToDictionary() };
        Assert.Equal(["draining the disks of node 3"], Changes(wanted, down));
    }

    [Fact]
    public void Leaving_witness_without_a_vote_should_get_a_successor_first()
    {
        WantedCluster wanted = Wanted.With(3, node => node with { IsLeaving = true, Disks = [] });
        ObservedCluster two = Healthy with { Leader = View(1) with { Members = new(Voters.Voters.Take(2), []) } };
        Assert.Equal("assigning a metadata replica to node 4", Changes(wanted with { HasPlacedReplicas = true }, two)[0]);
    }

    [Fact]
    public void Placed_replica_without_a_vote_should_stay_until_its_successor_is_assigned()
    {
        WantedCluster wanted = Wanted.With(3, node => node with { IsLeaving = true }) with { HasPlacedReplicas = true };
        ObservedCluster drained = Healthy with
        {
            Leader = View(1) with { Members = new(Voters.Voters.Take(2), []) },
            Nodes = Healthy.Nodes.Where(node => node.Key != 4).ToDictionary(),
            Ring = new() { DataShards = 1, Members = { Healthy.Ring.Members.Where(disk => disk.Node != 3) } },
            Disks = [.. Healthy.Disks.Where(disk => disk.Node != 3)],
        };

        Assert.Empty(Changes(wanted, drained));
        Assert.Equal(
            ["releasing the metadata replica of node 3", "removing node 3, which is no longer needed"],
            Changes(wanted.With(4, node => node with { HasReplica = true }), drained));
    }

    [Fact]
    public void Diverged_leader_should_fill_no_replica()
    {
        var empty = new ReplicaView(new(3, 2), ReplicaCondition.Waiting, 0, Membership.Empty);
        ObservedCluster waiting =
            Healthy with { Nodes = new Dictionary<uint, ObservedNode>(Healthy.Nodes) { [3] = new(empty, []) } };
        Assert.Equal(["adding the replica 3/2 of node 3"], Changes(Wanted, waiting));
        var divergence = new Divergence();
        divergence.Suspects.Add([new() { Node = 1, Incarnation = 1 }]);
        Assert.Empty(Changes(Wanted, waiting with { Holds = new() { Divergence = divergence } }));
    }

    [Fact]
    public void Quarantine_should_need_a_quorum_of_the_others_in_one_term()
    {
        Assert.True(Reconciler.MayQuarantine(View(3), [View(1), View(2)]));
        Assert.False(Reconciler.MayQuarantine(View(3), [View(1), View(3)]));
        Assert.False(Reconciler.MayQuarantine(View(3), [View(1), View(2) with { Term = 8 }]));
        Assert.False(Reconciler.MayQuarantine(View(3), [View(1), View(2) with { Condition = ReplicaCondition.Stopped }]));
        Assert.False(Reconciler.MayQuarantine(View(3), [View(1), View(2) with { Members = new(Voters.Voters.Take(2), []) }]));
        Assert.False(Reconciler.MayQuarantine(View(3), [View(1), View(2) with { IsUnverified = true }]));
        Assert.False(Reconciler.MayQuarantine(View(3), [View(1), View(2) with { Id = new(2, 2) }]));
        Assert.False(Reconciler.MayQuarantine(View(3) with { RestoredMs = 1 }, [View(1), View(2)]));
    }

    [Fact]
    public void Sole_voter_should_justify_a_quarantine_after_a_recovery_and_not_after_its_rollback()
    {
        ReplicaView alone = View(1) with { Members = new([new(1, 1)], []) };
        Assert.False(Reconciler.MayQuarantine(View(3), [alone]));
        Assert.True(Reconciler.MayQuarantine(View(3), [alone with { RestoredMs = 1 }, View(2)]));
    }

    [Fact]
    public void Node_should_be_dead_only_after_one_leader_has_missed_it_for_the_whole_time()
    {
        var dead = new DeadNodes(TimeSpan.FromMinutes(10));
        ObservedCluster down = Healthy with { Nodes = Healthy.Nodes.Where(node => node.Key != 3).ToDictionary() };

        Assert.Empty(dead.Update(Wanted, down, TimeSpan.FromMinutes(1)));
        Assert.Empty(dead.Update(Wanted, down, TimeSpan.FromMinutes(10)));
        Assert.Equal([3u], dead.Update(Wanted, down, TimeSpan.FromMinutes(11)));
        Assert.Empty(dead.Update(Wanted, down with { Leader = View(1) with { Term = 8 } }, TimeSpan.FromMinutes(12)));
    }

    [Fact]
    public void Leaving_node_should_keep_its_disk_while_a_shard_or_its_vote_needs_it()
    {
        WantedCluster leaving = Wanted.With(4, node => node with { IsLeaving = true });

        Assert.Equal(["draining the disks of node 4"], Changes(leaving, Healthy));
        Assert.Empty(Changes(leaving, Healthy with { Holds = new() { Jobs = "restored" } }));
        Assert.Empty(Changes(leaving, Healthy with { Ring = new(Healthy.Ring) { ParityShards = 2 } }));
        Assert.Empty(Changes(leaving, Draining));
        Assert.Equal(["removing the voter 4/1 of node 4"], Changes(leaving, Drained with { Leader = FourVoters().Leader }));
        Assert.Equal(["removing the empty disk 4 of node 4"], Changes(leaving, Drained));
    }

    [Fact]
    public void New_disk_should_stay_out_of_the_ring_while_it_fails_or_the_cluster_must_not_grow()
    {
        ObservedCluster fresh = Healthy with { Ring = Drained.Ring };

        Assert.Equal(["adding disk 4 of node 4 to the ring"], Changes(Wanted, fresh));
        Assert.Empty(Changes(Wanted, fresh with { GrowthObstacle = "the files differ" }));
        Assert.Empty(Changes(
            Wanted, fresh with { Nodes = new Dictionary<uint, ObservedNode>(fresh.Nodes) { [4] = new(null, [4]) } }));
    }

    [Fact]
    public void Surplus_voter_should_stay_while_another_does_not_work()
    {
        Assert.Equal(["removing the voter 4/1 of node 4"], Changes(Wanted, FourVoters()));
        Assert.Empty(Changes(Wanted, With(FourVoters(), View(2) with { Condition = ReplicaCondition.Stopped })));
    }

    [Fact]
    public void Third_voter_should_stay_although_the_file_has_only_one_replica()
    {
        WantedCluster one = new([.. Wanted.Nodes.Select(node => node with { HasReplica = node.Node == 1 })]);

        Assert.Empty(Changes(one with { HasPlacedReplicas = true }, Healthy));
    }

    [Fact]
    public void Replica_should_move_to_a_zone_without_one()
    {
        WantedCluster zoned = new([.. Wanted.Nodes.Select(
            node => node with { Disks = [new(node.Disks[0]) { Zone = $"z{Math.Max(node.Node, 2)}" }] })]);

        Assert.Contains("assigning a metadata replica to node 4", Changes(zoned, Healthy));
    }

    [Fact]
    public void New_replica_should_displace_the_lost_voter_only_if_it_began_empty_works_and_has_caught_up()
    {
        ReplicaView fresh = View(3) with { Id = new(3, 2) };

        Assert.Empty(Changes(Wanted, With(Healthy, fresh with { Condition = ReplicaCondition.Outside })));
        Assert.Empty(AsLearner(fresh, held: 1));
        Assert.Empty(AsLearner(fresh with { Condition = ReplicaCondition.Stopped }, held: 9000));
        Assert.Equal(["removing the lost voter 3/1 of node 3"], AsLearner(fresh, held: 9000));

        static string[] AsLearner(ReplicaView learner, ulong held) => Changes(Wanted, With(Healthy, learner) with
        {
            Leader = View(1) with
            {
                Members = new(Voters.Voters, [learner.Id]),
                LastIndex = 9000,
                Matches = new Dictionary<ReplicaId, ulong> { [learner.Id] = held },
            },
        });
    }

    private static ObservedCluster FourVoters()
        => With(Healthy, View(4)) with { Leader = View(1) with { Members = new([.. Voters.Voters, new(4, 1)], []) } };

    private static ObservedCluster With(ObservedCluster cluster, ReplicaView replica)
        => cluster with { Nodes = new Dictionary<uint, ObservedNode>(cluster.Nodes) { [replica.Id.Node] = new(replica, []) } };

    private static RingMember Disk(uint node) => new() { StorageId = node, Node = node, Host = $"host{node}", Weight = 1 };

    private static ReplicaView View(uint node)
        => new(new(node, 1), node == 1 ? ReplicaCondition.Leading : ReplicaCondition.Following, 7, Voters);

    private static string[] Changes(WantedCluster wanted, ObservedCluster observed)
        => [.. Reconciler.Plan(wanted, observed).Where(step => step is not ReconcileStep.Wait).Select(step => step.Text)];
}
