using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Damage;

/// <summary>A node repairs its replica where that loses nothing. Otherwise it keeps all files, and names the restore.</summary>
[Trait("Tier", "Full")]
public sealed class ReplicaRepairSpecs
{
    [Fact]
    public async Task Sole_replica_should_repair_itself_from_memory_and_from_the_data_disks()
    {
        await using var nodes = new ReplicaNodes(1);
        await nodes.FillAsync();
        nodes.FlipState("db-1");
        DamageAllButTheState(nodes["db-1"]);
        await nodes.ScrubAsync();
        Assert.True(nodes.HasLogged($"The background job '{ReplicaScrub.JobName}' failed"));
        Assert.NotEmpty(StoredReplica.Tables(nodes["db-1/quarantine"]));
        await nodes.WriteAsync();

        await nodes.StopAsync();
        Directory.Delete(nodes["db-1/state"], recursive: true);
        await nodes.StartAsync();
    }

    [Fact]
    public async Task Read_should_outlast_a_slow_rebuild_of_the_sole_replica()
    {
        await using var nodes = new ReplicaNodes(1);
        await nodes.FillAsync();

        // The two slow steps, on the data disk and on the replica's own, take longer than a read otherwise waits.
        var slowSteps = new ConcurrentQueue<string>(["/scratch", "/db-1/state/"]);
        nodes.Disk.Fault = call =>
        {
            if (nodes[1].Replica is { Phase: RaftPhase.Recovering } && call.Kind == DiskCallKind.CreateDirectory
                && slowSteps.TryPeek(out string? path) && call.Path.Contains(path) && slowSteps.TryDequeue(out _))
                Thread.Sleep(TimeSpan.FromSeconds(5.5));
            return null;
        };
        nodes.FlipState("db-1");
        await nodes[1].Scrubs.BeginAsync([], default);
        await nodes.UntilAsync("the rebuild", () => slowSteps.Count < 2);

        Assert.Equal((false, true), (nodes[1].IsReady, nodes[1].IsRebuilding));
        Assert.Equal(45, (await nodes[1].Store.QueryAsync(new Query { ListBuckets = new() }, default)).Buckets.Count);
        Assert.Empty(slowSteps);
    }

    [Fact]
    public async Task Sole_replica_without_a_copy_should_end_its_node_each_time_and_keep_the_state()
    {
        await using var nodes = new ReplicaNodes(1);
        await nodes.FillAsync();
        nodes.FlipState("db-1");
        nodes.HideCopiesOnDisks();
        await nodes[1].Scrubs.BeginAsync([], default);
        Assert.Contains("'s3d recover", await nodes.RefusalAsync(), StringComparison.Ordinal);
        string[] kept = StoredReplica.Tables(nodes["db-1/quarantine"]);
        Assert.NotEmpty(kept);

        await nodes.LaunchAsync();
        Assert.Contains("'s3d recover", await nodes.RefusalAsync(), StringComparison.Ordinal);
        Assert.Equal(kept, StoredReplica.Tables(nodes["db-1/quarantine"]));
    }

    [Fact]
    public async Task Scrub_should_repair_spare_copies_so_that_they_can_take_over()
    {
        await using var nodes = new ReplicaNodes(1, mirrors: true);
        await nodes.FillAsync();

        // If no member is sound, the state comes from the copy on the data disks.
        string[] members = ["db-1", "disk-1/metadata", "disk-2/metadata"];
        Array.ForEach(members, nodes.FlipState);
        await nodes.ScrubAsync();
        await nodes.StartAsync();

        nodes.FlipState("disk-1/metadata");
        nodes.FlipState("disk-2/metadata");
        await nodes.ScrubAsync();

        await nodes.StopAsync();
        nodes.HideCopiesOnDisks();
        Directory.Delete(nodes["db-1"], recursive: true);
        await nodes.StartAsync();
    }

    [Fact]
    public async Task Three_replicas_should_repair_each_other_and_keep_their_states_if_all_are_damaged()
    {
        await using var nodes = new ReplicaNodes(3);
        string[] all = ["db-1", "db-2", "db-3"];
        await nodes.FillAsync();
        nodes.FlipState("db-2");
        DamageAllButTheState(nodes["db-3"]);
        await nodes.ScrubAsync();
        Assert.All(all[1..], db => Assert.True(Directory.Exists(nodes[$"{db}/quarantine/1"])));
        await nodes.RequireAllAsync();

        await nodes.StopAsync();
        Array.ForEach(all, nodes.FlipState);
        nodes.HideCopiesOnDisks();
        await nodes.LaunchAsync();
        await nodes.UntilAsync("advice", () => nodes.HasLogged("run 's3d recover'")
            && Enumerable.Range(1, 3).All(node => nodes[node].Reports.Own().Replica.Reason.Contains("s3d recover")));
        Assert.All(all, db => Assert.NotEmpty(
            Directory.GetDirectories(nodes[$"{db}/quarantine"], "state-*", SearchOption.AllDirectories)));

        await nodes.StopAsync();
        File.Delete(nodes["disk-1/metadata-copy"]);
        Directory.Move(nodes["disk-1.hidden"], nodes["disk-1/metadata-copy"]);
        await nodes.StartAsync();
    }

    private static void DamageAllButTheState(string directory)
    {
        StoredReplica.Flip(Directory.GetFiles(Path.Combine(directory, "journal"), "MANIFEST-*").Single());
        StoredReplica.Flip(Directory.GetFiles(Path.Combine(directory, "journal"), "*.log").Single());
        StoredReplica.Flip(Path.Combine(directory, "identity"));
        File.Delete(Path.Combine(directory, "cluster"));
    }
}
