using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>A cluster that grows while it serves: the running nodes learn of the new one from their cluster file.</summary>
public sealed class GrowthSpecs(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task New_node_should_join_without_a_restart_and_leave_again()
    {
        using ServerHosts cluster = await ServerHosts.CreateAsync(new ClusterShape(4, 2, 1) { Replicas = 3, HasFile = true }, output);
        await cluster.RunAsync(async () =>
        {
            string whole = File.ReadAllText(cluster.Files.ConfigFile);
            File.WriteAllText(cluster.Files.ConfigFile, whole[..whole.LastIndexOf("[[storage]]", StringComparison.Ordinal)]);
            foreach (int node in (int[])[1, 2, 3])
                cluster.StartNode(node);
            await cluster.WaitReadyAsync();
            AmazonS3Client s3 = cluster.Client();
            await s3.PutBucketAsync("kept");
            await PutAsync(s3, 0);
            CommandResult unknown = await NodeAsync(cluster, "add");
            Assert.Equal(6, unknown.ExitCode);
            Assert.Contains("does not list node 4", unknown.Error);

            File.WriteAllText(cluster.Files.ConfigFile, whole);
            cluster.StartNode(4);
            await Wait.UntilAsync(async () => (await NodeAsync(cluster, "add")).ExitCode == 0, Limit, "node 4 is part of the cluster");
            await PutAsync(s3, 1);
            await Wait.UntilAsync(async () => await ShardsAsync(cluster) > 0, Limit, "shards on node 4");

            CommandResult gone = await NodeAsync(cluster, "remove");
            Assert.True(gone.ExitCode == 0, gone.Error + gone.Output);
            await cluster.KillAsync(4);
            for (int i = 0; i < 20; i++)
                (await s3.GetObjectAsync("kept", $"{i % 2}/{i}")).Dispose();
        });
    }

    private static Task PutAsync(AmazonS3Client s3, int round) => Task.WhenAll(Enumerable.Range(0, 20).Select(
        i => s3.PutObjectAsync(new PutObjectRequest { BucketName = "kept", Key = $"{round}/{i}", ContentBody = new string('x', 100_000) })));

    private static async Task<long> ShardsAsync(ServerHosts cluster)
        => (await cluster.TryStatusAsync())?.Storages.FirstOrDefault(storage => storage.Id == 4) is { Shards: long shards } ? shards : 0;

    private static Task<CommandResult> NodeAsync(ServerHosts cluster, string verb) => cluster.Admin.TryAdminAsync("node", verb, "--node", "4");
}
