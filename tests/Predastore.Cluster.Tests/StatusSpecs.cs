using System.Net;
using System.Text.Json;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>What an administrator reads while something is wrong, from real processes that are killed and started with another cluster file.</summary>
public sealed class StatusSpecs(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Other_cluster_file_on_one_node_should_be_named_by_its_log_and_by_status() => ServerHosts.RunAsync(ClusterShape.ThreeOfFile, output, async cluster =>
    {
        await cluster.StatusAsync(1, now => now.Health == ClusterHealth.Ok, Limit);
        Assert.Equal(0, (await cluster.TryAsync(1, "status", "--fail-if", "warning")).ExitCode);
        await cluster.StopAsync(3);
        string file = File.ReadAllText(cluster.Files.ConfigFile);
        File.WriteAllText(cluster.Files.OwnConfigFile(3), file.Replace("data = 2", "data = 1")
            + "\n[[auth]]\naccess_key_id = \"AKIAONLYHERE\"\nsecret_access_key = \"a-secret-of-one-node\"\naccount_id = \"000000000009\"\n");
        cluster.StartNode(3);
        await cluster.WaitReadyAsync(3);

        ClusterStatus status = await cluster.StatusAsync(1, now => now.Health == ClusterHealth.Warning, Limit);

        Assert.Contains(
            "[rs] data is 2 in the cluster file of nodes 1, 2, and is 1 in the cluster file of node 3. The cluster runs with 2: "
                + "correct the file, or change the erasure coding scheme with 's3d admin erasure set' or "
                + "'s3d grow finish --shards'.",
            status.Warnings);
        Assert.Contains(status.Warnings, warning => warning.StartsWith(
            "The accounts ([[auth]]) differ between the cluster files of nodes 1, 2 and node 3", StringComparison.Ordinal));
        Assert.True(cluster.HasLogged(3, "[rs] data is 1 in the cluster file, and the cluster runs with 2; correct the file"));
        Assert.Equal(0, (await cluster.TryAsync(1, "status", "--fail-if", "degraded")).ExitCode);
        Assert.Equal(1, (await cluster.TryAsync(1, "status", "--fail-if", "warning")).ExitCode);
    });

    [Fact]
    public Task Numbers_should_be_true_while_nodes_are_away() => ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
    {
        ClusterStatus whole = await cluster.StatusAsync(1, now => now.Health == ClusterHealth.Ok, Limit);
        Assert.InRange((await cluster.TryAsync(1, "status")).Output.TrimEnd().Split('\n').Length, 10, 24);
        await cluster.StatusAsync(1, now => now.Space is { Complete: true, UsableBytes: > 0 }, Limit);
        Assert.All(whole.Storages, storage => Assert.NotNull(storage.Shards));
        Assert.All(whole.Nodes, node => Assert.True(node.CertificateEnds > DateTimeOffset.UtcNow.AddYears(1)));
        await cluster.WaitStoppableAsync(1, HttpStatusCode.OK);

        await cluster.KillAsync(3);
        ClusterStatus one = await cluster.StatusAsync(1, now => now.Health == ClusterHealth.Critical, Limit);
        Assert.Equal(one.Health, JsonSerializer.Deserialize((await cluster.TryAsync(1, "status", "--json")).Output, ClusterStatusJson.Default.ClusterStatus)!.Health);
        Assert.Equal((3, 2), (one.Raft.Voters, one.Raft.VotersReachable));
        await cluster.WaitStoppableAsync(1, HttpStatusCode.ServiceUnavailable);
        CommandResult failed = await cluster.TryAsync(1, "status", "--fail-if", "degraded");
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("s3d: the cluster is critical: Node 3 does not respond.", failed.Error);
        Assert.Equal(0, (await cluster.TryAsync(1, "status")).ExitCode);
        Assert.Contains("3 disks (1 unreachable)", (await cluster.TryAsync(1, "admin", "storage", "list")).Output);

        await cluster.KillAsync(2);
        ClusterStatus two = await cluster.StatusAsync(1, now => now.Health == ClusterHealth.Down, Limit);
        Assert.Equal((3, 1), (two.Raft.Voters, two.Raft.VotersReachable));
        Assert.Equal((whole.ClusterId, whole.Ring), (two.ClusterId, two.Ring));
        Assert.Contains(two.Warnings, warning => warning.Contains("needs 2 of "
            + "its 3 voters, and reaches 1", StringComparison.Ordinal));
        CommandResult refused = await cluster.TryAsync(1, "admin", "replica", "remove", "--node", "3");
        Assert.Equal(6, refused.ExitCode);
        Assert.Contains("the metadata group has no leader: 2 of 3 voters are needed, and it reaches 1; "
            + "start node 2 or 3", refused.Error);
    });
}
