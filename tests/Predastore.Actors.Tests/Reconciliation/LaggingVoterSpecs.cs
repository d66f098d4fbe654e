using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;

namespace Predastore.Actors.Tests.Reconciliation;

/// <summary>Four voters, of which the last is no longer wanted.</summary>
public sealed class LaggingVoterSpecs
{
    private static readonly uint[] Nodes = [1, 2, 3, 4];
    private static readonly Membership Voters = new([new(1, 1), new(2, 1), new(3, 1), new(4, 1)], []);

    [Theory]
    [InlineData(0, 0, true)]
    [InlineData(0, 4, true)]
    [InlineData(0, 2, false)]
    [InlineData(2, 4, false)]
    public void Surplus_voter_should_go_only_while_the_others_keep_up(uint stopped, uint behind, bool goes)
    {
        WantedCluster wanted = new([.. Nodes.Select(node => new WantedNode(node, node < 4, [Disk(node)]))]);
        Dictionary<uint, ObservedNode> nodes = Nodes.ToDictionary(node => node, node => new ObservedNode(
            node == stopped
                ? View(node) with { Condition = ReplicaCondition.Stopped }
                : View(node) with { IsBehind = node == behind },
            []));
        var observed = new ObservedCluster(View(1), nodes)
        {
            Ring = new RingRow { DataShards = 2, ParityShards = 1, Members = { Nodes.Select(Disk) } },
            Disks = [.. Nodes.Select(node => new ObservedDisk(node, node, StorageState.StorageNormal, 5))],
        };

        Assert.Equal(goes, Reconciler.Plan(wanted, observed).Any(step => step is not ReconcileStep.Wait));
    }

    private static RingMember Disk(uint node) => new() { StorageId = node, Node = node, Host = $"host{node}", Weight = 1 };

    private static ReplicaView View(uint node)
        => new(new(node, 1), node == 1 ? ReplicaCondition.Leading : ReplicaCondition.Following, 7, Voters);
}
