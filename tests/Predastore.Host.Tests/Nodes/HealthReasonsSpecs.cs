using Predastore.Actors.Metadata;
using Predastore.Host.Status;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Nodes;

/// <summary>A status other than ok says why.</summary>
public sealed class HealthReasonsSpecs : ThreeNodeStatus
{
    [Fact]
    public void Healing_disk_should_be_named_also_beside_an_unrelated_warning()
    {
        Rows!.Storages[1].State = StorageState.StorageHealing;
        Reports[2].Warnings.Add("Vault refuses the token");

        ClusterStatus status = Make();

        Assert.Equal(ClusterHealth.Critical, status.Health);
        Assert.Equal(
            ["Node 2: Vault refuses the token.", "Disk 2 is healing, so one more failure may make objects unreadable."],
            status.Warnings);
    }

    [Fact]
    public void Every_state_but_ok_should_have_a_reason()
    {
        Action[] troubles =
        [
            () => Rows!.Storages[0].State = StorageState.StorageHealing,
            () => Rows!.HealBacklog = 1,
            () => Count(([1, 0, 0, 1], 30), ([2, 1, 0, 1, 1, 1], 12)),
            () => Reports[1].Replica.Role = "candidate",
            () => Reports[1].Storages[0].Space = "full",
            () => Reports[2].Storages[0].FencedSegments = 1,
            () => Reports[2].Replica = null,
            () => Reports[3].Storages.Clear(),
            () => Reports.Remove(3),
            () => Rows = null,
        ];
        for (int chosen = 0; chosen < 1 << troubles.Length; chosen++)
        {
            Rows = NewRows();
            for (uint node = 1; node <= 3; node++)
                Reports[node] = Report(node, node == 1 ? "leader" : "follower", incarnation: node);
            foreach (Action trouble in troubles.Where((_, at) => ((chosen >> at) & 1) == 1))
                trouble();

            ClusterStatus status = Make();

            Assert.True((chosen == 0) == (status.Warnings.Count == 0), $"troubles {chosen:B}: {status.Health} has no reason");
            Assert.Distinct(status.Warnings);
        }
    }

    [Fact]
    public void Reasons_should_name_voters_nodes_and_objects_with_less_redundancy()
    {
        ClusterStatus status = Make();
        status = status with
        {
            Raft = status.Raft with { Voters = 5, VotersReachable = 4 },
            Nodes = [status.Nodes[1] with { State = "unreachable" }],
            Redundancy = new RedundancyStatus([new(1, 30)], true, 5, 2, 30, true),
        };

        Assert.Equal(
            [
                "The metadata group reaches 4 of its 5 voters.",
                "Node 2 is running, but node 1 sees it as unreachable. "
                    + $"If that lasts, check the connections to its peer port ({status.Nodes[0].Host}).",
                "30 objects can survive fewer host failures than new objects (1 instead of 2) "
                    + "until healing, rebalancing or re-encoding finishes.",
            ],
            HealthReasons.AddTo(status).Warnings);
    }
}
