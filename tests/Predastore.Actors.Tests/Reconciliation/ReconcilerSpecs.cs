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
        => Assert.Empty(Changes(new([.. Wanted.Nodes.Where(node => node.Node != 3)]) { HasPlacedReplicas = true }, Healthy));

    [Fact]
    public void Removal_should_need_the_override_only_if_no_node_can_take_the_replica()
    {
        Assert.Null(Reconciler.WhyNotRemove(Wanted, Healthy, 1, false));
        Assert.Null(Reconciler.WhyNotRemove(Wanted with { HasPlacedReplicas = true }, Healthy, 1, false));
        Assert.Contains("0 of 2", Reconciler.WhyNotRemove(Wanted with { MovesReplicas = false }, Healthy, 1, false));
        WantedCluster shrinking = Wanted.With(4, node => node with { IsLeaving = true });
        Assert.Contains("only 2 disks", Reconciler.WhyNotRemove(shrinking, Healthy, 1, true));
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

    private static RingMember Disk(uint node) => new() { StorageId = node, Node = node, Host = $"host{node}", Weight = 1 };

    private static ReplicaView View(uint node)
        => new(new(node, 1), node == 1 ? ReplicaCondition.Leading : ReplicaCondition.Following, 7, Voters);

    private static string[] Changes(WantedCluster wanted, ObservedCluster observed)
        => [.. Reconciler.Plan(wanted, observed).Where(step => step is not ReconcileStep.Wait).Select(step => step.Text)];
}
