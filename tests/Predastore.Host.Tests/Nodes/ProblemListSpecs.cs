using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Actors.Rewind;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Http.Admin.Replication;

namespace Predastore.Host.Tests.Nodes;

/// <summary>The problems of a status explain its health, and each other.</summary>
public sealed class ProblemListSpecs : ThreeNodeStatus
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
            Assert.Equal(status.Health, status.Problems is [{ Cause: null } worst, ..] ? worst.Severity : ClusterHealth.Ok);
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
            ProblemList.With(status, []).Warnings);
    }

    [Fact]
    public void Offline_host_should_explain_its_effects_and_take_their_severity()
    {
        Reports.Remove(3);
        Rows!.HealBacklog = 7;

        IReadOnlyList<Problem> problems = Make().Problems!;

        Assert.Equal(("host-offline", "critical", "127.9.9.3", 3u, null), (
            problems[0].Code, problems[0].Severity, problems[0].Subject, problems[0].Node, problems[0].Cause));
        Assert.Equal(["disks-offline", "heal-backlog", "voters-missing"], problems.Skip(1).Select(one => one.Code).Order());
        Assert.All(problems.Skip(1), effect => Assert.Equal("host-offline", effect.Cause));
    }

    [Fact]
    public void Maintenance_should_explain_only_its_own_host()
    {
        Rows!.Storages[1].MaintenanceUntilMs = Now.AddHours(1).ToUnixTimeMilliseconds();
        Reports.Remove(3);
        Assert.Null(Make().Problems!.Single(one => one.Code == "host-offline").Cause);

        Rows.Storages[2].MaintenanceUntilMs = Rows.Storages[1].MaintenanceUntilMs;
        Assert.Equal("maintenance", Make().Problems!.Single(one => one.Code == "host-offline").Cause);
    }

    [Theory]
    [InlineData(2, "disk-failed")]
    [InlineData(3, null)]
    public void Failed_disk_should_explain_only_the_stopped_replica_of_its_own_host(uint stopped, string? cause)
    {
        Reports[2].Storages[0].Failure = "it is not mounted";
        Reports[stopped].Replica.Reason = "its journal is damaged";

        Assert.Equal(cause, Make().Problems!.Single(one => one.Code == "replica-failed").Cause);
    }

    [Fact]
    public void Failed_disk_should_not_be_renewed_before_somebody_has_looked_at_it()
    {
        Reports[2].Storages[0].Failure = "it is not mounted";

        Assert.Equal("s3d admin disk list", Make().Problems!.Single(one => one.Code == "disk-failed").Command);
    }

    [Fact]
    public void Status_should_be_incomplete_without_any_one_query_of_its_feature_level()
    {
        Rows!.Cluster.FeatureLevel = Feature.Alerts;
        StatusInputs all = Inputs() with { Replication = new ReplicationReport([], [], []), Rewind = new RewindTotals(0) };

        Assert.Equal(
            [true, false, false, false],
            new[] { all, all with { Rows = null }, all with { Replication = null }, all with { Rewind = null } }
                .Select(one => one.IsComplete));
        Rows.Cluster.FeatureLevel = 1;
        Assert.True(Inputs().IsComplete);
    }

    [Fact]
    public void Long_key_of_a_lost_object_should_be_shortened()
    {
        var damage = new DamageStatus(0, 1, 0) { FirstLost = $"b/{string.Concat(Enumerable.Repeat("\U0001F408", 256))}" };

        Problem lost = Assert.Single(ProblemList.With(Make() with { Damage = damage }, []).Problems!);

        Assert.Matches("intact: b/(\U0001F408){148}\\.+$", lost.Message);
    }

    [Fact]
    public void Problems_of_a_node_should_keep_their_codes_and_get_its_name()
    {
        Reports[2].Problems.Add(
            new ProblemReport { Code = "later", Severity = "worse", Subject = "/a", Message = "x", IsOfNode = true });
        Reports[2].Problems.Add(new ProblemReport { Code = "events-wait", Severity = "notice", Subject = "b", Message = "y" });
        Reports[2].Warnings.Add("x");
        Reports[3].Warnings.Add("z");

        ClusterStatus status = Make();

        Assert.Equal(
            [("later", "127.9.9.2:/a", 2u), ("other", "127.9.9.3", 3u), ("events-wait", "b", null)],
            status.Problems!.Select(one => (one.Code, one.Subject, one.Node)));
        Assert.Equal(["Node 2: x.", "Node 3: z."], status.Warnings);
    }

    [Fact]
    public void Notice_should_leave_the_health_ok()
    {
        Reports[2].Problems.Add(new ProblemReport { Code = "events-wait", Severity = "notice", Subject = "b", Message = "y" });

        Assert.Equal(ClusterHealth.Ok, Make().Health);
    }

    [Fact]
    public void Status_of_an_older_version_should_get_the_same_health_and_no_line_twice()
    {
        Reports.Remove(3);
        Reports[2].Warnings.Add("z");
        ClusterStatus status = Make(), completed = ProblemList.Completed(status with { Problems = null }, []);

        Assert.Equal(status.Warnings.Order(), completed.Warnings.Order());
        Assert.Equal((status.Health, "host-offline"), (completed.Health, completed.Problems![0].Code));
    }
}
