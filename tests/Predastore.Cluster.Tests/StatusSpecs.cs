using System.Net;
using System.Text.Json;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>What an administrator reads while something is wrong, from real processes that are killed and started with another cluster file.</summary>
public sealed class StatusSpecs(ITestOutputHelper output) : ClusterSpecs(output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public Task Other_cluster_file_on_one_node_should_be_named_by_its_log_and_by_status() => Cluster.RunAsync(async () =>
    {
        await ReachAsync(ClusterHealth.Ok);
        Assert.Equal(0, (await StatusAsync("--fail-if", "warning")).ExitCode);
        Assert.Equal(0, await Cluster.Process(3).TerminateAsync());
        string file = File.ReadAllText(Cluster.Files.ConfigFile);
        File.WriteAllText(Cluster.Files.OwnConfigFile(3), file.Replace("data = 2", "data = 1")
            + "\n[[auth]]\naccess_key_id = \"AKIAONLYHERE\"\nsecret_access_key = \"a-secret-of-one-node\"\naccount_id = \"000000000009\"\n");
        Cluster.StartNode(3);
        await Cluster.WaitReadyAsync(3);

        ClusterStatus status = await ReachAsync(ClusterHealth.Warning);

        Assert.Contains(
            "[rs] data is 2 in the cluster file of nodes 1, 2, and is 1 in the cluster file of node 3. The cluster runs with 2: "
                + "correct the file, or change the erasure coding scheme with 's3d admin erasure set' or "
                + "'s3d grow finish --shards'.",
            status.Warnings);
        Assert.Contains(status.Warnings, warning => warning.StartsWith(
            "The accounts ([[auth]]) differ between the cluster files of nodes 1, 2 and node 3", StringComparison.Ordinal));
        Assert.True(Cluster.Files.HasLogged(3, "[rs] data is 1 in the cluster file, and the cluster runs with 2; correct the file"));
        Assert.Equal(0, (await StatusAsync("--fail-if", "degraded")).ExitCode);
        Assert.Equal(1, (await StatusAsync("--fail-if", "warning")).ExitCode);
    });

    [Fact]
    public Task Numbers_should_be_true_while_nodes_are_away() => Cluster.RunAsync(async () =>
    {
        ClusterStatus whole = await ReachAsync(ClusterHealth.Ok);
        Assert.InRange((await StatusAsync()).Output.TrimEnd().Split('\n').Length, 10, 24);
        await S3Cluster.WaitUntilAsync(
            async () => await Cluster.TryStatusAsync() is { Space: { Complete: true, UsableBytes: > 0 } },
            TimeSpan.FromSeconds(60), "the space of all nodes");
        Assert.All(whole.Storages, storage => Assert.NotNull(storage.Shards));
        Assert.All(whole.Nodes, node => Assert.True(node.CertificateEnds > DateTimeOffset.UtcNow.AddYears(1)));
        await Cluster.WaitStoppableAsync(1, HttpStatusCode.OK);

        await Cluster.KillAsync(3);
        ClusterStatus one = await ReachAsync(ClusterHealth.Critical);
        Assert.Equal((3, 2), (one.Raft.Voters, one.Raft.VotersReachable));
        await Cluster.WaitStoppableAsync(1, HttpStatusCode.ServiceUnavailable);
        CommandResult failed = await StatusAsync("--fail-if", "degraded");
        Assert.Equal(1, failed.ExitCode);
        Assert.Contains("s3d: the cluster is critical: Node 3 does not respond.", failed.Error);
        Assert.Equal(0, (await StatusAsync()).ExitCode);
        Assert.Contains("3 disks (1 unreachable)", (await AdminAsync("storage", "list")).Output);

        await Cluster.KillAsync(2);
        ClusterStatus two = await ReachAsync(ClusterHealth.Down);
        Assert.Equal((3, 1), (two.Raft.Voters, two.Raft.VotersReachable));
        Assert.Equal((whole.ClusterId, whole.Ring), (two.ClusterId, two.Ring));
        Assert.Contains(two.Warnings, warning => warning.Contains("needs 2 of "
            + "its 3 voters, and reaches 1", StringComparison.Ordinal));
        CommandResult refused = await AdminAsync("replica", "remove", "--node", "3");
        Assert.Equal(6, refused.ExitCode);
        Assert.Contains("the metadata group has no leader: 2 of 3 voters are needed, and it reaches 1; "
            + "start node 2 or 3", refused.Error);
    });

    // The view of membership follows a kill after seconds.
    private async Task<ClusterStatus> ReachAsync(string health)
    {
        ClusterStatus? status = null;
        try
        {
            await S3Cluster.WaitUntilAsync(
                async () =>
                {
                    CommandResult result = await StatusAsync("--json");
                    status = result.ExitCode == 0 ? JsonSerializer.Deserialize(result.Output, ClusterStatusJson.Default.ClusterStatus) : null;
                    return status?.Health == health;
                },
                Limit, $"a cluster that is {health}");
        }
        catch (TimeoutException)
        {
            Output.WriteLine(JsonSerializer.Serialize(status, ClusterStatusJson.Default.ClusterStatus!));
            throw;
        }

        return status!;
    }

    private Task<CommandResult> StatusAsync(params string[] more) => S3dProcess.RunAsync(["status", .. Target, .. more]);

    private Task<CommandResult> AdminAsync(params string[] verb) => S3dProcess.RunAsync(["admin", .. verb, .. Target]);

    private string[] Target => ["--config", Cluster.Files.ConfigFile, "--endpoint", $"{Cluster.Endpoint(1)}", "--tls-ca", Cluster.Files.CaFile];
}
