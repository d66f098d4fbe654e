using Amazon.S3;
using Predastore.Actors.Backups.Repositories;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Cluster.Tests.Server;
using Predastore.Cluster.Tests.Upgrades;
using Predastore.Host.Features.Backups;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>Backups with the data of objects, restored on machines that have other addresses and nothing but the master key.</summary>
public sealed class BackupSpecs(ITestOutputHelper output)
{
    [Fact]
    public async Task Backup_in_a_bucket_should_fill_an_empty_machine()
    {
        var shape = new ClusterShape(1, 2, 1) { DisksPerNode = 3, HasFile = true };
        using ServerHosts cluster = await ServerHosts.StartAsync(shape, output), empty = await ServerHosts.CreateAsync(shape, output);
        await cluster.RunAsync(() => empty.RunAsync(async () =>
        {
            ObjectSet objects = await FillAsync(cluster, 12);
            await cluster.Client().PutBucketAsync("backups");
            var admin = new Administrator(cluster)
            {
                Environment =
                {
                    ["AWS_ENDPOINT_URL"] = cluster.Endpoint(1).ToString(), ["AWS_CA_BUNDLE"] = cluster.Files.CaFile, ["AWS_DEFAULT_REGION"] = ClusterFolder.Region,
                    ["AWS_ACCESS_KEY_ID"] = ClusterFolder.AccessKeyId, ["AWS_SECRET_ACCESS_KEY"] = ClusterFolder.SecretAccessKey,
                },
            };
            const string Place = "s3://backups/mö nday/00:00+1";
            await cluster.ConfirmKeyAsync();
            await admin.AdminAsync("backup", "--out", Place);
            Assert.Contains("overwrites nothing", (await admin.TryAdminAsync("backup", "--out", Place)).Error);
            Assert.Contains("NoSuchBucket", (await admin.TryAdminAsync("backup", "--out", "s3://nowhere/a")).Error);
            Assert.Contains("needs the master key", (await admin.TryAsync(Restore(Place, empty, 1))).Error);

            File.Copy(cluster.Files.KeyFile, empty.Files.KeyFile, overwrite: true);
            await admin.RunAsync(Restore(Place, empty, 1));
            Assert.Contains("is not empty", (await admin.TryAsync(Restore(Place, empty, 1))).Error);
            await empty.Admin.StartRestoredAsync();
            await objects.ReadAllAsync([empty.Client()]);
            Assert.True((await empty.CensusAsync()).Exact);
        }));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Backup_should_have_all_that_was_acknowledged_although_a_node_is_down_and_objects_are_deleted()
    {
        ClusterShape shape = new ChaosOptions().Shape with { HasFile = true };
        using ServerHosts cluster = await ServerHosts.StartAsync(shape, output), empty = await ServerHosts.CreateAsync(shape, output);
        await cluster.RunAsync(() => empty.RunAsync(async () =>
        {
            await cluster.Admin.SetRewindAsync(keepSeconds: 0);
            ObjectSet objects = await FillAsync(cluster, 200);

            // It ends with node 3 killed.
            await GoldenWorkload.FillAsync(cluster);
            AmazonS3Client s3 = cluster.Client();
            IReadOnlyList<string> picture = await ClusterPicture.TakeAsync(s3);
            using var folder = new RepositoryDirectory(empty.Files["backup"]);
            using var place = new LatePlace(folder, async () =>
            {
                for (int number = 0; number < objects.Count; number++)
                    await s3.DeleteObjectAsync(ObjectSet.Bucket, ObjectSet.Key(number));
                await s3.DeleteBucketAsync(ObjectSet.Bucket);

                // Without the backup's hold, the session of the dead node would end and the garbage would go in this time.
                await Task.Delay(TimeSpan.FromSeconds(100));
            });
            var writer = new BackupWriter(
                cluster.TargetOf(cluster.Nodes), place, CommandContext.OfProcess(RunningNode.StartAsync));
            BackupNote note = await writer.WriteAsync(cluster.Files.ConfigFile, withData: true, CancellationToken.None);
            Assert.Equal(0, note.Unreadable);
            await cluster.KillAllAsync();

            Administrator admin = empty.Admin;
            File.Copy(cluster.Files.KeyFile, empty.Files.KeyFile, overwrite: true);
            foreach (int node in empty.Nodes)
                output.WriteLine(await admin.RunAsync(Restore(place.Name, empty, node)));
            await admin.StartRestoredAsync();
            await admin.AdminAsync("node", "replace", "--node", "1");
            Assert.Equal(picture, await ClusterPicture.TakeAsync(empty.Client(2)));
            await empty.WaitExactAsync(Administrator.Limit);
            output.WriteLine($"{note.Rows} rows and {note.Data!.Bytes >> 20} MiB are restored.\n{await admin.RunAsync(["status", "--verbose", .. admin.Target])}");
            await empty.KillAsync(1);
            await objects.ReadAllAsync([empty.Client(3)]);
        }));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Three_nodes_should_be_repaired_and_restored_onto_their_damaged_disks()
    {
        ClusterShape shape = ClusterShape.ThreeOfFile with { MoreToml = "[backup]\nrepository = 'auto'\nevery = '1m'\nkeep_last = 1" };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            (string full, string metadata) = (cluster.Files["full"], cluster.Files["metadata"]);
            ObjectSet objects = await FillAsync(cluster, 10);
            await cluster.ConfirmKeyAsync();
            await WaitForAsync("The last good backup is from");
            await admin.AdminAsync("backup", "--repository", full);
            await admin.AdminAsync("backup", "--out", metadata, "--metadata-only");
            SegmentDamage.Apply(cluster.Files.Path);
            Assert.Equal(
                1, (await admin.TryAdminAsync("backup", "--repository", full, "--copy-all")).ExitCode);
            await admin.RunAsync("admin", "backup", "prune", "--repository", full, "--keep-last", "1");
            await admin.RunAsync(
                ["restore", "object", "--from", full, "--at", "1", "--bucket", ObjectSet.Bucket, "--prefix", "",
                    .. admin.Target]);
            await objects.ReadAllAsync([cluster.Client(2)]);

            Directory.Move(cluster.Files["auto"], cluster.Files["unmounted"]);
            await WaitForAsync("mount its disk");
            await cluster.KillAllAsync();
            Directory.Delete(cluster.Files.NodeFolder(2), recursive: true);
            CommandResult bare = await admin.TryAsync([.. Restore(metadata, cluster, 1), "--replace-metadata"]);
            Assert.Equal(1, bare.ExitCode);
            Assert.Matches($"(?s)Shards missing on this node.*{ObjectSet.Key(9)}.*other nodes were NOT checked", bare.Output);
            foreach (int node in cluster.Nodes)
                output.WriteLine(await admin.RunAsync([.. Restore(full, cluster, node), "--at", "1", "--replace-metadata"]));
            await admin.StartRestoredAsync();
            await cluster.KillAsync(1);
            await objects.ReadAllAsync([cluster.Client(3)]);

            Task WaitForAsync(string text) => Wait.UntilAsync(
                async () => (await admin.TryAdminAsync("backup", "status")).Output.Contains(text),
                Administrator.Limit, text);
        });
    }

    private static async Task<ObjectSet> FillAsync(ServerHosts cluster, int count)
    {
        var objects = new ObjectSet(count, 700_000, isMixed: true);
        await cluster.Client().PutBucketAsync(ObjectSet.Bucket);
        await objects.PutAllAsync([cluster.Client()]);
        return objects;
    }

    private static string[] Restore(string place, ServerHosts to, int node) =>
    [
        "restore", "node", "--from", place, "--config", to.Files.ConfigFile, "--node", $"{node}", "--base-path", to.Files.Path,
        "--encryption-key-file", to.Files.KeyFile, "--accept-loss",
    ];

    /// <summary>Lets something happen between the snapshot and the copy of the data.</summary>
    private sealed class LatePlace(IRepositoryFiles inner, Func<Task> meanwhile) : IRepositoryFiles
    {
        public string Name => inner.Name;

        public IAsyncEnumerable<StoredFile> ListAsync(string prefix, CancellationToken cancel) => throw new NotSupportedException();

        public Task DeleteAsync(string file, CancellationToken cancel) => throw new NotSupportedException();

        public Task<byte[]?> ReadAsync(string file, long offset, int length, CancellationToken cancel) => throw new NotSupportedException();

        public Task<byte[]?> ReadAsync(string file, CancellationToken cancel) => inner.ReadAsync(file, cancel);

        public async Task WriteAsync(string file, ReadOnlyMemory<byte> content, CancellationToken cancel)
        {
            if (file == BackupWriter.ClusterFileName)
                await meanwhile();
            await inner.WriteAsync(file, content, cancel);
        }

        public void Dispose()
        {
        }
    }
}
