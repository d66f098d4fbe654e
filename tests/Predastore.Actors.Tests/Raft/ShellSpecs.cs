using Predastore.Actors.Raft;
using Predastore.Testing;
using Xunit;

namespace Predastore.Actors.Tests.Raft;

/// <summary>Whole replicas: bootstrap, journal, both planes.</summary>
[Trait("Tier", "Full")]
public sealed class ShellSpecs
{
    [Fact]
    public async Task Group_should_begin_and_survive_the_loss_and_return_of_its_leader()
    {
        await using var cluster = new ShellCluster(3);
        cluster.StartAll();
        ShellNode leader = await cluster.LeaderAsync();
        Assert.Single(cluster.Running.Select(node => node.Replica.Identity!.ClusterId).Distinct());
        ShellNode follower = cluster.Running.First(node => node != leader);

        // Through a follower, small on the control plane and large on the data plane.
        await ShellCluster.ProposeAsync(follower, "small");
        string large = new('x', 200_000);
        await ShellCluster.ProposeAsync(follower, large);
        foreach (ShellNode node in cluster.Running)
            Assert.Equal(["small", large], await ShellCluster.ReadAsync(node));

        uint killed = leader.Replica.Self.Node;
        await cluster.StopAsync(killed);
        await ShellCluster.ProposeAsync(follower, "without it");
        ShellNode back = cluster.Start(killed);
        Assert.Equal(["small", large, "without it"], (await ShellCluster.ReadAsync(back)).Distinct());
        Assert.Equal(leader.Replica.Self, back.Replica.Self);
        Assert.Equal(2UL, back.Replica.Identity!.Boots);
    }

    [Fact]
    public async Task Follower_behind_compaction_should_get_a_snapshot_and_keep_it()
    {
        await using ShellCluster cluster = Compacting();
        cluster.StartAll();
        ShellNode leader = await cluster.LeaderAsync();
        uint away = cluster.Running.First(node => node != leader).Replica.Self.Node;
        await ShellCluster.ProposeAsync(leader, "first");
        await cluster.StopAsync(away);

        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => ShellCluster.ProposeAsync(leader, $"line {i}")));
        await cluster.CompactedAsync(behind: 10);
        ShellNode back = cluster.Start(away);

        Assert.Equal(101, (await ShellCluster.ReadAsync(back)).Distinct().Count());
        Assert.Equal(1, back.Machine.Installs);

        // The journal names the received folder: a restart begins there.
        await cluster.StopAsync(away);
        back = cluster.Start(away);
        Assert.Equal(101, (await ShellCluster.ReadAsync(back)).Distinct().Count());
        Assert.Equal(0, back.Machine.Installs);
    }

    [Fact]
    public async Task Follower_should_need_no_second_snapshot_for_what_was_written_during_the_first()
    {
        await using ShellCluster cluster = Compacting();
        (ShellNode leader, ShellNode back) = await ReturnBehindTheLogAsync(cluster);
        await cluster.UntilAsync("snapshot", () => leader.Machine.Snapshots == 1);
        await Task.WhenAll(Enumerable.Range(100, 100).Select(i => ShellCluster.ProposeAsync(leader, $"line {i}")));
        leader.Machine.SnapshotsFlow.Set();

        await cluster.UntilAsync("follower that has caught up", () => back.Machine.Lines.Distinct().Count() == 200);
        Assert.Equal(1, back.Machine.Installs);
        Assert.Equal(1, leader.Machine.Snapshots);
    }

    [Fact]
    public async Task Follower_that_waits_for_a_snapshot_should_leave_reads_to_the_others()
    {
        await using ShellCluster cluster = Compacting();
        (ShellNode leader, ShellNode back) = await ReturnBehindTheLogAsync(cluster);
        await cluster.UntilAsync("follower that knows it is behind", () => back.Group.Status is { Leader: not null, Readable: false });
        Assert.Equal(0, back.Machine.Installs);
        leader.Machine.SnapshotsFlow.Set();

        await cluster.UntilAsync("follower that serves reads", () => back.Group.Status.Readable);
        Assert.Equal(100, back.Machine.Lines.Distinct().Count());
    }

    [Fact]
    public async Task Member_that_a_cluster_file_does_not_name_should_not_stop_a_replica()
    {
        await using var cluster = new ShellCluster(3);
        cluster.StartAll();
        uint gone = (await cluster.LeaderAsync()).Replica.Self.Node, other = (gone % 3) + 1;
        await cluster.StopAsync(gone);
        await cluster.StopAsync(other);
        ShellNode back = cluster.Start(other, forgotten: gone);

        await ShellCluster.ProposeAsync(back, "without it");
        Assert.Equal(["without it"], (await ShellCluster.ReadAsync(back)).Distinct());
    }

    [Fact]
    public async Task What_was_applied_again_should_be_made_durable_once()
    {
        await using var cluster = new ShellCluster(1, shell => shell with { ReplayMax = 50 });
        cluster.StartAll();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => ShellCluster.ProposeAsync(cluster[1], $"line {i}")));
        Assert.Equal(0, cluster[1].Machine.Flushes);
        await cluster.StopAsync(1);

        ShellNode back = cluster.Start(1);
        Assert.Equal(100, (await ShellCluster.ReadAsync(back)).Count);
        await cluster.UntilAsync("flush", () => back.Machine.Flushes == 1);
        await ShellCluster.ProposeAsync(back, "after");
        Assert.Equal(1, back.Machine.Flushes);
        await cluster.StopAsync(1);

        // Little is left to apply again.
        back = cluster.Start(1);
        Assert.Equal(101, (await ShellCluster.ReadAsync(back)).Count);
        Assert.Equal(0, back.Machine.Flushes);
    }

    [Fact]
    public async Task Failed_journal_write_should_stop_the_replica_until_it_has_recovered()
    {
        await using var cluster = new ShellCluster(1);
        cluster.StartAll();
        await ShellCluster.ProposeAsync(cluster[1], "before");

        cluster[1].Databases.FailNextWrite();
        ProposeResult lost = await cluster[1].Group.Propose("lost"u8.ToArray(), TimeSpan.FromSeconds(20));
        ProposeResult after = await ShellCluster.ProposeAsync(cluster[1], "after");

        Assert.Equal(1, cluster[1].Databases.Failed);
        Assert.Equal(ProposeOutcome.Unknown, lost.Outcome);
        Assert.Equal(ProposeOutcome.Applied, after.Outcome);
        Assert.Equal(["before", "after"], await ShellCluster.ReadAsync(cluster[1]));
    }

    [Fact]
    public async Task Leader_with_a_full_disk_should_hand_over_and_forward_what_grows()
    {
        uint full = 0;
        await using var cluster = new ShellCluster(
            3, shell => shell with { HasRoom = () => shell.Self.Node != Volatile.Read(ref full) });
        cluster.StartAll();
        ShellNode first = await cluster.LeaderAsync();
        Volatile.Write(ref full, first.Replica.Self.Node);

        await Poll.UntilAsync(
            () => first.Group.Status.Leader is { } leader && leader != full, TimeSpan.FromSeconds(30), "another leader");

        ProposeResult taken = await first.Group.Propose("grows"u8.ToArray(), TimeSpan.FromSeconds(20), grows: true);
        Assert.Equal(ProposeOutcome.Applied, taken.Outcome);
    }

    [Fact]
    public async Task Full_disks_of_all_replicas_should_refuse_what_grows_and_nothing_else()
    {
        bool hasRoom = false;
        await using var cluster = new ShellCluster(3, shell => shell with { HasRoom = () => Volatile.Read(ref hasRoom) });
        cluster.StartAll();
        ShellNode leader = await cluster.LeaderAsync();
        ShellNode other = cluster.Running.First(node => node != leader);

        foreach (ShellNode node in new[] { leader, other })
        {
            ProposeResult refused = await node.Group.Propose("grows"u8.ToArray(), TimeSpan.FromSeconds(20), grows: true);
            Assert.Equal(ProposeOutcome.Full, refused.Outcome);
            await ShellCluster.ProposeAsync(node, "frees");
        }

        // The leader learns of the others' room with its next ping, and shows what it knows.
        await Poll.UntilAsync(() => leader.Group.AreOthersFull, TimeSpan.FromSeconds(30));
        Volatile.Write(ref hasRoom, true);
        await Poll.UntilAsync(() => cluster.Running.All(node => !node.Group.AreOthersFull), TimeSpan.FromSeconds(30));
        await Poll.UntilAsync(
            async () => await other.Group.Propose("grows"u8.ToArray(), TimeSpan.FromSeconds(20), grows: true)
                is not { Outcome: ProposeOutcome.Full },
            TimeSpan.FromSeconds(30), () => "room");
        Assert.Equal(["frees", "frees", "grows"], await ShellCluster.ReadAsync(other));
    }

    [Fact]
    public async Task Unknown_command_should_halt_the_replica_with_the_reason()
    {
        await using var cluster = new ShellCluster(1);
        cluster.StartAll();
        await ShellCluster.ProposeAsync(cluster[1], "known");

        ProposeResult result = await cluster[1].Group.Propose("?new"u8.ToArray(), TimeSpan.FromSeconds(20));

        Assert.Equal(ProposeOutcome.Unknown, result.Outcome);
        Assert.Equal(RaftPhase.Halted, cluster[1].Group.Status.Phase);
        Assert.Contains("newer program", cluster[1].Group.Status.Reason, StringComparison.Ordinal);
        await Assert.ThrowsAsync<TimeoutException>(() => cluster[1].Group.ReadIndex(TimeSpan.FromSeconds(10)));
    }

    private static ShellCluster Compacting()
        => new(3, shell => shell with { Compaction = shell.Compaction with { Entries = 20, Tail = 5 } });

    // A follower that was away for longer than the log reaches back; its snapshot waits for SnapshotsFlow.
    private static async Task<(ShellNode Leader, ShellNode Back)> ReturnBehindTheLogAsync(ShellCluster cluster)
    {
        cluster.StartAll();
        ShellNode leader = await cluster.LeaderAsync();
        uint away = cluster.Running.First(node => node != leader).Replica.Self.Node;
        await cluster.StopAsync(away);
        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => ShellCluster.ProposeAsync(leader, $"line {i}")));
        await cluster.CompactedAsync(behind: 10);
        leader.Machine.SnapshotsFlow.Reset();
        return (leader, cluster.Start(away));
    }
}
