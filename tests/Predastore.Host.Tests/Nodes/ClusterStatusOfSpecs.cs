using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Config;
using Predastore.Host.Status;
using Predastore.Host.Tests.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards.Crypto;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

/// <summary>The numbers of <c>s3d status</c> while something is away: three nodes with a vote and a disk each, RS(2,1).</summary>
public sealed class ClusterStatusOfSpecs : ThreeNodeStatus
{
    [Fact]
    public void Warning_of_another_node_should_be_shown_with_its_number()
    {
        Reports[2].Warnings.Add("Vault refuses the token");

        Assert.Equal(["Node 2: Vault refuses the token."], Make().Warnings);
    }

    [Fact]
    public void Slow_node_and_disk_should_be_named_once_and_not_count_as_failed()
    {
        Reports[1].SlowNodes.Add(2);
        Reports[3].SlowNodes.Add(2);
        Reports[3].SlowDisks.Add(3);

        Assert.Equal(ClusterHealth.Warning, Make().Health);
        Assert.Collection(
            Make().Warnings,
            node => Assert.StartsWith("Node 2 is slow (measured by node 1, 3)", node, StringComparison.Ordinal),
            disk => Assert.StartsWith("Disk 3 of node 3 is slow", disk, StringComparison.Ordinal));
    }

    [Fact]
    public void Health_should_be_down_once_too_many_disks_are_full_for_an_upload()
    {
        Reports[1].Storages[0].Space = "full";
        Assert.Equal(ClusterHealth.Degraded, Make().Health);

        Reports[2].Storages[0].Space = "full";
        Assert.Equal(ClusterHealth.Down, Make().Health);
        Assert.Contains(
            "too many are full", Make().Problems!.Single(one => one is { Code: "uploads-fail", Cause: null }).Message);
    }

    [Theory]
    [InlineData(true, false, ClusterHealth.Warning, "The metadata disk of node 2 is full")]
    [InlineData(true, true, ClusterHealth.Down, "The metadata disk of node 2 is full")]
    [InlineData(false, true, ClusterHealth.Down, "Uploads fail until the leader has heard")]
    public void Health_should_be_down_while_the_leader_refuses_uploads(bool isFull, bool refuses, string health, string text)
    {
        (Reports[2].Replica.Full, Reports[1].Replica.RefusesGrowth) = (isFull, refuses);

        Assert.Equal(health, Make().Health);
        Assert.StartsWith(text, Assert.Single(Make().Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, "quorum-lost")]
    [InlineData(2, "metadata-command-fails")]
    public void Failing_command_should_ask_for_a_recovery_only_if_no_quorum_is_left_to_start(uint failing, string cause)
    {
        Rows = null;
        Reports.Remove(3);
        for (uint node = 1; node <= failing; node++)
        {
            Reports[node] = Report(node, "recovering", incarnation: node);
            Reports[node].Replica.Reason = Reports[node].Replica.ApplyFailure = "it cannot apply the log";
        }

        Assert.Equal(cause, Make().Problems![0].Code);
        Assert.Single(Make().Problems!, one => one is { Severity: ClusterHealth.Down, Cause: null });
    }

    [Fact]
    public void Whole_cluster_should_be_ok_with_its_numbers()
    {
        ClusterStatus status = Make();

        Assert.Equal(ClusterHealth.Ok, status.Health);
        Assert.Empty(status.Warnings);
        Assert.Equal((1u, 3, 3), (status.Raft.Leader, status.Raft.Voters, status.Raft.VotersReachable));
        Assert.Equal([42L, 42L, 42L], status.Storages.Select(storage => storage.Shards));
        Assert.Equal(2u, status.FeatureLevel);
        Assert.Equal(("1.2.3", 1u, 2u), (status.Nodes[0].Version, status.Nodes[0].LevelMin, status.Nodes[0].LevelMax));
    }

    [Fact]
    public void Replicas_that_do_not_vote_should_not_count_as_voters()
    {
        // Node 3 was wiped and waits with a new replica; its old one still has the vote.
        Reports[3] = Report(3, "waiting", incarnation: 77);

        ClusterStatus status = Make();

        Assert.Equal((3, 2), (status.Raft.Voters, status.Raft.VotersReachable));
        Assert.Equal(ClusterHealth.Critical, status.Health);
    }

    [Fact]
    public void Lost_majority_should_leave_identity_and_geometry()
    {
        Rows = null;
        Reports.Remove(2);
        Reports.Remove(3);
        Reports[1].Replica.Role = "candidate";

        ClusterStatus status = Make();

        Assert.Equal(Convert.ToHexStringLower(Id), status.ClusterId);
        Assert.Equal((2, 1), (status.Ring.Data, status.Ring.Parity));
        Assert.Equal((null, 3, 1), (status.Raft.Leader, status.Raft.Voters, status.Raft.VotersReachable));
        Assert.Equal(ClusterHealth.Down, status.Health);
        Assert.Contains(
            "Metadata quorum is lost, so nothing can be read or written: "
                + "the metadata group needs 2 of its 3 voters, and reaches 1. Start the others: node 2, 3 (127.9.9.2, 127.9.9.3). "
                + "If their metadata is lost for good, stop a surviving host and run 's3d recover' on it.", status.Warnings);
    }

    [Fact]
    public void Gate_should_count_the_voters_of_the_group_and_not_of_the_file()
    {
        // The file gives three nodes a replica; node 3's was removed.
        Reports[3].Replica = null;
        foreach (NodeReport report in Reports.Values.Where(report => report.Replica is not null))
            report.Replica.Members = new Membership([new ReplicaId(1, 1), new ReplicaId(2, 2)], []).ToWire();

        Assert.Equal((2, 2), (Make().Raft.Voters, Make().Raft.VotersReachable));
    }

    [Theory]
    [InlineData(1, ClusterHealth.Critical)]
    [InlineData(2, ClusterHealth.Down)]
    public void Disks_away_should_be_held_against_parity(int away, string health)
    {
        for (uint node = 3; node > 3 - away; node--)
            Reports[node].Storages.Clear();

        Assert.Equal(health, Make().Health);
    }

    [Fact]
    public void Cluster_that_reads_all_and_takes_no_upload_should_be_down()
    {
        Reports[3].Storages.Clear();
        ClusterStatus status = Make();
        Assert.Empty(AvailabilityProblems.Of(status).Where(one => one.Code == "uploads-fail").Select(one => one.Message).ToList());

        status = status with { Ring = status.Ring with { Data = 1, Parity = 2 } };
        Assert.Equal(ClusterHealth.Down, status.Health);
        Assert.Contains("they need 3 working disks", Assert.Single(AvailabilityProblems.Of(status).Where(one => one.Code == "uploads-fail").Select(one => one.Message).ToList()));
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("own disk", true)]
    [InlineData("other disk", false)]
    [InlineData("voter", false)]
    [InlineData("stopping", false)]
    [InlineData("heal", false)]
    [InlineData("rows", false)]
    public void Node_should_be_stoppable_unless_the_rest_would_not_do(string trouble, bool stoppable)
    {
        if (trouble is "own disk" or "other disk")
            Reports[trouble == "own disk" ? 1u : 2u].Storages.Clear();
        if (trouble == "voter")
            Reports[3] = Report(3, "waiting", incarnation: 77);
        Reports[2].Stopping = trouble == "stopping";
        Rows!.HealBacklog = trouble == "heal" ? 1u : 0;
        if (trouble == "rows")
            Rows = null;

        Assert.Equal(stoppable, ClusterHealth.CanSpareAnswerer(Make()));
    }

    [Fact]
    public void Moved_node_should_be_shown_where_it_is_and_ring_differences_should_name_the_remedy()
    {
        ClusterFile moved = ClusterFile.Parse(Sample.Three.Replace("127.9.9.3", "127.9.9.33"), "x.toml");

        ClusterStatus status = Make(new() { [1] = File.SharedKeys(), [2] = File.SharedKeys(), [3] = moved.SharedKeys() });

        Assert.Equal("127.9.9.33:6660", status.Nodes[2].Host);
        Assert.Contains(
            "host of [[storage]] id 3 is 127.9.9.3 in the cluster file of nodes 1, 2, and is 127.9.9.33 in the cluster file of node 3. The cluster runs with "
            + "127.9.9.3: run 's3d admin node replace' for its node to use the value of the file, or correct the file.",
            status.Warnings);
        Assert.Contains(
            "address of [[db]] id 3 is 127.9.9.3:6660 in the cluster file of nodes 1, 2, and is 127.9.9.33:6660 in the cluster "
            + "file of node 3. Each node uses its own file: copy the same file to every node.", status.Warnings);
    }

    [Fact]
    public void Growth_should_be_one_line_for_a_new_disk_until_all_nodes_have_the_file()
    {
        ClusterFile grown = ClusterFile.Parse(
            Sample.Three + "\n\n[[storage]]\nid = 4\nnode = 3\nhost = \"127.9.9.3\"\nport = 9991\npath = \"disk-4\"\n", "x.toml");

        string warning = Assert.Single(Make(new() { [1] = File.SharedKeys(), [3] = grown.SharedKeys() }).Warnings);

        Assert.StartsWith("address of [[storage]] id 4 is missing from the cluster file of node 1, and is 127.9.9.3:9991 in the cluster file of node 3.", warning);
        Assert.Empty(Make(new() { [1] = grown.SharedKeys(), [2] = grown.SharedKeys(), [3] = grown.SharedKeys() }).Warnings);
    }

    [Fact]
    public void Other_accounts_on_one_node_should_be_a_warning_also_during_a_rotation_of_the_master_key()
    {
        using var old = new MasterKeys(new MasterKey(new byte[32]));
        using var both = new MasterKeys(new MasterKey([.. Enumerable.Repeat((byte)1, 32)]), new MasterKey(new byte[32]));
        byte[] accounts = ClusterFileKeys.Accounts(File.Auths);
        Reports[1].AccountsDigest = ByteString.CopyFrom(old.Marks(accounts));
        Reports[2].AccountsDigest = Reports[3].AccountsDigest = ByteString.CopyFrom(both.Marks(accounts));
        Assert.Empty(Make().Warnings);

        byte[] others = ClusterFileKeys.Accounts(ClusterFile.Parse(Sample.Three.Replace("abcdefghijklmnop", "another-secret"), "x.toml").Auths);
        Reports[3].AccountsDigest = ByteString.CopyFrom(both.Marks(others));

        Assert.StartsWith(
            "The accounts ([[auth]]) differ between the cluster files of nodes 1, 2 and node 3, "
                + "so an access key may work on some nodes only",
            Assert.Single(Make().Warnings));
        Assert.Equal(ClusterHealth.Warning, Make().Health);
    }

    [Fact]
    public void Change_of_the_master_key_should_be_shown_with_the_next_step()
    {
        foreach (NodeReport report in Reports.Values)
            report.MasterKeys.Add(1);
        Assert.Equal("", Make().MasterKeys!.Message);

        Reports[1].MasterKeys.Add(2);
        Reports[2].MasterKeys.Add(2);
        Assert.Equal("Master key 0000000000000002 is new, and is still missing on node 3: "
            + "copy the same key file to all nodes, or repeat 's3d admin master-key rotate --save-to FILE'.",
            Make().MasterKeys!.Message);
        Reports[3].MasterKeys.Add(2);
        Assert.Contains("s3d admin master-key rotate --key 0000000000000002", Make().MasterKeys!.Message);

        Rows!.Cluster.MasterKeys.Add(new MasterKeyRow { Id = 1, State = MasterKeyState.MasterKeyFormer });
        Rows.Cluster.MasterKeys.Add(new MasterKeyRow { Id = 2, State = MasterKeyState.MasterKeyCurrent });
        Reports[2].Rewrapping = new MasterKeyReport { Left = 1234 };
        Assert.Equal("1,234 secrets are still to be rewrapped with the new master key. "
            + "Until then, all nodes also need 0000000000000001.", Make().MasterKeys!.Message);
        Assert.Equal(["current", "former"], Make().MasterKeys!.Keys.Select(key => key.State));

        Rows.Cluster.MasterKeys[0].State = MasterKeyState.MasterKeyRetired;
        Rows.Cluster.MasterKeys[0].SinceMs = Now.ToUnixTimeMilliseconds();
        Assert.Equal(
            "Master key 0000000000000001 is no longer needed: remove it from the key files of all hosts and disks, "
            + "or repeat the command of an unfinished rotation. "
            + "That may invalidate temporary credentials issued before the rotation; "
            + "the last of them expire on 2026-05-02 at 12:00 UTC.", Make().MasterKeys!.Message);
        foreach (NodeReport report in Reports.Values)
            report.MasterKeys.Remove(1);
        Assert.Equal("", Make().MasterKeys!.Message);
    }

    [Fact]
    public void Clock_and_certificate_should_be_warnings()
    {
        Reports[2].CertificateEndsMs = Now.AddDays(10).ToUnixTimeMilliseconds();

        ClusterStatus status = Make(clocks: new() { [2] = 900, [3] = 7_200_000 });

        Assert.Equal(
            ["The certificate of node 2 expires on 2026-05-11: renew it before then.",
                "The clock of node 3 is 2 hours ahead of the other nodes: synchronize it with NTP."],
            status.Warnings);
        Assert.Equal(7_200_000, status.Nodes[2].ClockAheadMs);
        Assert.Contains(
            "The clock of node 1 is 2 hours behind the other nodes: synchronize it with NTP.",
            Make(clocks: new() { [2] = 7_200_000, [3] = 7_200_900 }).Warnings);
    }

    [Fact]
    public void Objects_of_an_earlier_code_should_keep_the_status_from_ok_and_the_node_from_stopping()
    {
        Count(([1, 0, 0, 1], 30), ([2, 1, 0, 1, 1, 1], 12));
        Reports[1].Maintenance = new MaintenanceReport { RewrittenRate = 2 };
        Reports[2].Maintenance = new MaintenanceReport { RewrittenRate = 1 };

        ClusterStatus status = Make();

        Assert.Equal(("degraded", false), (status.Health, ClusterHealth.CanSpareAnswerer(status)));
        Assert.StartsWith("Losing one host may make 30 objects unavailable", Assert.Single(status.Warnings), StringComparison.Ordinal);
        Assert.Equal(new WorkStatus("rewriting", 30, 3, Now.AddSeconds(10)), Assert.Single(status.Maintenance.Work));
        Assert.Equal(
            ["30 objects cannot survive the loss of a host", "12 objects can survive the loss of 1 host"],
            Predastore.Host.Client.RedundancyLines.Tolerance(status.Redundancy));
        Assert.Equal(
            ["re-encoding: 30 objects left, 3 per second, estimated end 2026-05-01 00:00 UTC"],
            Predastore.Host.Client.RedundancyLines.Progress(status));
    }

    // The queued shard may be on the node that is away. An object without parity is unreadable if that node has it.
    [Theory]
    [InlineData(new byte[] { 2, 1, 0, 1, 1 }, 0, ClusterHealth.Critical)]
    [InlineData(new byte[] { 2, 1, 0, 1, 1 }, 1, ClusterHealth.Down)]
    [InlineData(new byte[] { 2, 1, 0, 1 }, 0, ClusterHealth.Down)]
    [InlineData(new byte[] { 1, 0, 0, 1 }, 0, ClusterHealth.Down)]
    public void Store_should_be_down_only_for_objects_that_are_unreadable(byte[] shape, int queuedHere, string health)
    {
        Reports[1].Maintenance = new MaintenanceReport { UnhealedShards = { [1] = queuedHere } };
        Count((shape, 1), ([1, 1, 0, 1, 1], 41));
        Reports.Remove(3);

        Assert.Equal(health, Make().Health);
    }

    [Fact]
    public void Store_should_be_degraded_until_its_new_replicas_vote()
    {
        Reports[3].Replica.Role = "learner";
        Reports[1].Replica.Members = new Membership([new(1, 1), new(2, 2)], [new(3, 3)]).ToWire();

        Assert.Equal(ClusterHealth.Degraded, Make().Health);
        Assert.Contains("The metadata group has only 2 of 3 possible voters.", Make().Warnings);
    }

    [Fact]
    public void Code_that_survives_no_host_should_be_a_warning_where_there_are_several()
    {
        (Rows!.Rings[0].DataShards, Rows.Rings[0].ParityShards) = (1, 0);
        Rows.Cluster.FormerCodes.Add(new CodeRow { DataShards = 2, ParityShards = 1 });

        Assert.EndsWith("run 's3d admin erasure set --data 2 --parity 1'.", Assert.Single(Make().Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(1, false)]
    public void Node_should_be_stoppable_during_healing_if_every_object_can_spare_it(byte goodShards, bool stoppable)
    {
        Count(([1, 2, 1, .. Enumerable.Repeat((byte)1, goodShards)], 1), ([2, 1, 0, 1, 1, 1], 41));
        Rows!.HealBacklog = 1;

        Assert.Equal(stoppable, ClusterHealth.CanSpareAnswerer(Make()));
    }

    [Fact]
    public void Disks_that_are_still_to_be_added_should_not_make_a_store_down()
    {
        RingRow ring = Rows!.Rings[0];
        (ring.DataShards, ring.ParityShards) = (1, 0);
        ring.Members.RemoveAt(2);
        ring.Members.RemoveAt(1);
        Reports[2].Storages.Clear();
        Reports[3].Storages.Clear();

        Assert.Equal("warning", Make().Health);
        Assert.StartsWith("All objects are on one host", Assert.Single(Make().Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Store_on_one_machine_should_say_how_many_disks_its_objects_can_lose()
    {
        Count(([2, 1, 0, 3], 42));
        foreach (RingMember disk in Rows!.Rings[0].Members)
            disk.Host = "one";

        Assert.Equal(["every object survives the loss of 1 disk"], Predastore.Host.Client.RedundancyLines.Tolerance(Make().Redundancy));
        Reports[3].Storages.Clear();
        Assert.Equal(["objects cannot survive the loss of a disk"], Predastore.Host.Client.RedundancyLines.Tolerance(Make().Redundancy));
    }
}
