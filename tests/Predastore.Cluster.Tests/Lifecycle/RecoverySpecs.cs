using System.Security.Cryptography;
using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>Metadata that is lost on a majority of the nodes, and then on all of them, while the disks are still there.</summary>
[Collection(Alone.Name)]
public sealed class RecoverySpecs(ITestOutputHelper output)
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Objects_should_survive_another_master_key_and_the_loss_of_most_metadata()
    {
        await ServerHosts.RunAsync(ClusterShape.ThreeOfFile, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            var objects = new ObjectSet(40, 100_000, isMixed: true);
            AmazonS3Client s3 = cluster.Client();
            await s3.PutBucketAsync(ObjectSet.Bucket);
            await Task.WhenAll(Enumerable.Range(0, 20).Select(number => objects.PutAsync(s3, number)));
            await admin.ChangeMasterKeyAsync();
            await cluster.ConfirmKeyAsync();
            await admin.AdminAsync("backup", "--metadata-only", "--out", cluster.Files["backup"]);
            await Task.WhenAll(Enumerable.Range(20, 20).Select(number => objects.PutAsync(s3, number)));

            // Node 1 has acknowledged all objects, so it has applied them.
            await BeginAnewAsync(cluster, cluster.Files["old-1/node-1"], "old-1");
            await objects.ReadAllAsync([cluster.Client(3)]);
            output.WriteLine(Assert.Single((await cluster.StatusAsync()).Warnings, warning => warning.Contains("Changes after", StringComparison.Ordinal)));

            await BeginAnewAsync(cluster, cluster.Files["backup"], "old-2");
            s3 = cluster.Client(2);
            Assert.Equal(20, (await s3.ListObjectsAsync(ObjectSet.Bucket)).S3Objects.Count);
            await objects.PutAsync(s3, 20);
            await Task.WhenAll(Enumerable.Range(0, 21).Select(number => objects.ReadAsync(s3, number)));
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Serving_majority_should_follow_a_node_that_was_recovered_while_it_was_off()
    {
        using ServerHosts cluster = await ServerHosts.StartAsync(ClusterShape.ThreeOfFile, output);
        Administrator admin = cluster.Admin;
        await cluster.RunAsync(async () =>
        {
            var objects = new ObjectSet(6, 100_000, isMixed: true);
            await cluster.Client(3).PutBucketAsync(ObjectSet.Bucket);
            await objects.PutAllAsync([cluster.Client(3)]);
            await cluster.KillAsync(3);
            string[] recover =
                ["recover", .. cluster.Files.NodeArgs(3).TakeWhile(word => word != "--log-level"), "--yes"];
            Assert.Contains("quorum, ", (await admin.TryAsync(recover)).Error);
            await cluster.KillAsync(1, 2);
            output.WriteLine(await admin.RunAsync(recover));

            Array.ForEach([1, 2], node => cluster.StartNode(node));
            await UntilVotersAsync(2);
            cluster.StartNode(3);
            await UntilVotersAsync(3);
            await cluster.WaitReadyAsync();
            await objects.ReadAllAsync([cluster.Client(1)]);
            await objects.PutAsync(cluster.Client(2), 0);
            Assert.All([1, 2, 3], node => Assert.Single(Directory.GetDirectories(cluster.Files.DbFolder(node), "set-aside*")));
        });

        Task UntilVotersAsync(int count) => cluster.StatusAsync(1, now => now.Raft.Leader is not null && now.Raft.VotersReachable == count);
    }

    private static string[] Fingerprint(string folder) => [.. Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
        .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}")];

    private async Task BeginAnewAsync(ServerHosts cluster, string source, string oldFolder)
    {
        await cluster.KillAllAsync();
        Directory.CreateDirectory(cluster.Files[oldFolder]);
        foreach (int node in cluster.Nodes)
            Directory.Move(cluster.Files.DbFolder(node), cluster.Files[$"{oldFolder}/node-{node}"]);
        Administrator admin = cluster.Admin;
        string[] before = Fingerprint(source), restore = ["restore", "--from", source, "--out", cluster.Files.DbFolder(1), "--node", "1"];
        Assert.Contains("is lost", (await admin.TryAsync(restore)).Output);
        Assert.False(Path.Exists(cluster.Files.DbFolder(1)), "it has not waited for consent");
        output.WriteLine(await admin.RunAsync([.. restore, "--accept-loss"]));
        Assert.Equal(before, Fingerprint(source));
        await admin.StartRestoredAsync();
    }
}
