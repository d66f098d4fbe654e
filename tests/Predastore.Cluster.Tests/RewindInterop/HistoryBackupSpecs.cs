using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.RewindInterop;

/// <summary>
/// A deleted bucket survives a new disk, erasure coding scheme and master key, and a restore on empty machines.
/// REWIND_BACKUP_OBJECTS is the size of the long test.
/// </summary>
public sealed class HistoryBackupSpecs(ITestOutputHelper output)
{
    private const string Bucket = "photos";

    [Fact]
    public Task History_of_one_node_should_read_back_whole() => RunAsync(new ClusterShape(1, 2, 1) { DisksPerNode = 3 }, 0);

    [SkippableFact]
    public Task History_of_three_nodes_should_read_back_whole()
    {
        ChaosOptions.RequireLong();
        return RunAsync(ClusterShape.Three, TestVariables.Number("REWIND_BACKUP_OBJECTS", 2000));
    }

    private static async Task MaintainAndBackUpAsync(ServerHosts cluster, string repository)
    {
        Administrator admin = cluster.Admin;
        await cluster.WaitExactAsync(Administrator.Limit);
        await cluster.KillAsync(1);
        Directory.Delete(cluster.Files.StorageFolder(1), recursive: true);
        cluster.StartNode(1, "--new-disk", "1");
        await cluster.WaitReadyAsync();
        await cluster.WaitExactAsync(Administrator.Limit);
        await admin.AdminAsync("erasure", "set", "--data", "1", "--parity", "2", "--allow-reduced-redundancy");
        await admin.ChangeMasterKeyAsync();
        await Wait.UntilAsync(
            async () => (await admin.AdminAsync("erasure", "show")).Contains("All objects use this scheme"),
            Administrator.Limit, "the history is re-encoded");
        await admin.AdminAsync("backup", "--repository", repository);

        // A purge does not reach that snapshot, and neither does a prune of the one before.
        await admin.AdminAsync("rewind", "purge", "--bucket", Bucket, "--yes");
        await admin.AdminAsync("backup", "--repository", repository);
        await admin.RunAsync("admin", "backup", "prune", "--repository", repository, "--keep-last", "2");
        await admin.RunAsync(
            "admin", "backup", "verify", "--repository", repository, "--at", "2", "--encryption-key-file", cluster.Files.KeyFile);
        await cluster.KillAllAsync();
    }

    private async Task RunAsync(ClusterShape shape, int moreObjects)
    {
        shape = shape with { HasKeyFile = true };
        using ServerHosts cluster = await ServerHosts.StartAsync(shape, output);
        using ServerHosts empty = await ServerHosts.CreateAsync(shape, output);
        await cluster.RunAsync(() => empty.RunAsync(async () =>
        {
            (AmazonS3Client s3, string repository) = (cluster.KeepAliveClient(), empty.Files["repository"]);
            Administrator admin = cluster.Admin;
            await admin.AdminAsync("rewind", "set", "--default", "--keep", "2d");
            await s3.PutBucketAsync(Bucket);
            await SourceObjects.EachAsync(
                Enumerable.Range(0, moreObjects), n => s3.WriteAsync(Bucket, $"more/{n}", $"{n}".PadRight(n % 10 * 500)));
            string[] objects = await MixedObjects.WriteAsync(s3, Bucket);
            await admin.AdminAsync("backup", "--repository", repository);
            DateTimeOffset at = await MixedObjects.NextSecondAsync();
            await MixedObjects.EraseAsync(s3, Bucket);
            await s3.DeleteBucketAsync(Bucket);
            await MaintainAndBackUpAsync(cluster, repository);

            admin = empty.Admin;
            File.Copy(cluster.Files.KeyFile, empty.Files.KeyFile, overwrite: true);
            string[] from = ["--from", repository, "--at", "2", "--encryption-key-file", empty.Files.KeyFile, "--yes"];
            foreach (int node in empty.Nodes)
            {
                string[] place = ["--node", $"{node}", "--hosts", string.Join(',', empty.Nodes.Select(empty.Address))];
                await admin.RunAsync(["recover", .. empty.Files.DrivesOf(node), .. from, .. shape.Nodes > 1 ? place : []]);
            }

            await empty.StartAllAsync();
            s3 = empty.KeepAliveClient();
            string[] restore = ["rewind", "restore", "--bucket", Bucket, "--at", $"{at:s}Z", "--yes"];
            await admin.AdminAsync(restore);
            Assert.Equal(objects, await MixedObjects.ReadAsync(s3, Bucket));
            Assert.Equal(objects, await MixedObjects.ReadAsync(s3, MixedObjects.AliasOf(Bucket, at)));

            await admin.AdminAsync([.. restore, "--to", "clone"]);
            await MixedObjects.EraseAsync(s3, Bucket);
            await s3.DeleteBucketAsync(Bucket);
            await admin.AdminAsync("rewind", "purge", "--bucket", Bucket, "--yes");
            Assert.Equal(objects, await MixedObjects.ReadAsync(s3, "clone"));
            await empty.WaitExactAsync(Administrator.Limit);

            await admin.AdminAsync("backup", "--repository", empty.Files["clone"]);
            await admin.RunAsync(["restore", "object", "--from", empty.Files["clone"], "--bucket", "clone", "--all",
                "--to", "copy", "--create-bucket", .. admin.Target]);
            Assert.Equal(objects, await MixedObjects.ReadAsync(s3, "copy"));
        }));
    }
}
