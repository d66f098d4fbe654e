using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

public sealed class HotDiskSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Disks_should_be_swapped_renewed_and_added_without_loss()
    {
        ChaosOptions.RequireLong();
        await using S3Cluster cluster = await S3Cluster.CreateAsync(ClusterShape.Three with { DisksPerNode = 2 }, output);
        cluster.Logs.ExpectDiskErrors();
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects = await cluster.StartFilledAsync(30);
            var admin = new Administrator(cluster);
            (string one, string other) = (cluster.Files.StorageFolder(2), cluster.Files.StorageFolder(102));

            // The disks of node 2 change their places, and the index of one moves to another folder.
            await cluster.KillAsync(2);
            Directory.Move(one, one + ".away");
            Directory.Move(other, one);
            Directory.Move(one + ".away", other);
            string ssd = Directory.CreateDirectory(cluster.Files["ssd"]).FullName;
            Edit(cluster, text => text.Replace("path = \"storage-2\"", $"path = \"storage-2\"\nindex_path = \"{ssd}\""));
            cluster.StartNode(2);
            await cluster.WaitReadyAsync();
            await cluster.WaitExactAsync(DiskCluster.Limit);
            Assert.Single(Directory.GetDirectories(ssd));
            Assert.False(Directory.Exists(Path.Combine(other, "index")) || cluster.Files.HasLogged(2, "Rebuilding the index"));

            Directory.Move(one, one + ".away");
            await cluster.WaitForStateAsync(102, "fenced");
            await admin.AdminAsync("storage", "renew", "--id", "102");
            await cluster.WaitExactAsync(DiskCluster.Limit);
            Assert.Contains("renewed 102", await admin.AdminAsync("audit", "--json"));

            Edit(cluster, text => text
                + $"\n[[storage]]\nid = 202\nnode = 2\nhost = \"{cluster.Host(2)}\"\n"
                + $"port = {cluster.DataPort(2)}\npath = \"new\"\n");
            await S3Cluster.WaitUntilAsync(
                async () => (await admin.TryAsync(["admin", "storage", "add", "--id", "202", .. admin.Target])).ExitCode == 0,
                DiskCluster.Limit, "the new disk is in the ring");
            await S3Cluster.WaitUntilAsync(
                async () => (await cluster.DiskAsync(202)).Shards > 0, DiskCluster.Limit, "the new disk has shards");
            await objects.ReadAllAsync([cluster.Client(2)]);
        });
    }

    [SkippableFact]
    public async Task Empty_disk_should_be_taken_when_it_is_mounted_and_its_bare_mount_point_should_not()
    {
        ChaosOptions.RequireLong();
        DiskCluster.RequireMounts();
        await using S3Cluster cluster = await S3Cluster.CreateAsync(DiskCluster.Shape(3) with { CopiesUpToKib = 0 }, output);
        cluster.Logs.ExpectDiskErrors();
        string folder = cluster.Files.StorageFolder(101);
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects;
            using (SmallDisk.Mount(folder, DiskCluster.DiskBytes))
                objects = await cluster.StartFilledAsync();
            await cluster.WaitForStateAsync(101, "fenced");
            await objects.ReadAllAsync([cluster.Client()]);
            Assert.Empty(Directory.GetFileSystemEntries(folder));

            using SmallDisk empty = SmallDisk.Mount(folder, DiskCluster.DiskBytes);
            await cluster.WaitForStateAsync(101, "ok");
            await cluster.WaitExactAsync(DiskCluster.Limit);
            Assert.Equal(objects.Count, (await cluster.DiskAsync(101)).Shards);
        });
    }

    [SkippableFact]
    public async Task Node_should_start_without_a_disk_that_hangs_or_cannot_be_written()
    {
        ChaosOptions.RequireLong();
        await using S3Cluster cluster = await S3Cluster.CreateAsync(new ClusterShape(1, 2, 2) { DisksPerNode = 4 }, output);
        cluster.Logs.ExpectDiskErrors();
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            await cluster.KillAsync(1);

            // Whoever opens a named pipe waits for its other end.
            string identity = ClusterFolder.Identity(cluster.Files.StorageFolder(1)), broken = cluster.Files.StorageFolder(101);
            File.Delete(identity);
            Assert.True(await S3dProcess.CanRunAsync(["mkfifo", identity]));
            Directory.Delete(broken, recursive: true);
            await File.WriteAllTextAsync(broken, "no folder");

            await cluster.StartReadyAsync();
            Assert.True(await cluster.WarnsAsync("Disk 1 has failed: it has not opened yet"));
            Assert.True(await cluster.WarnsAsync("Disk 101 has failed"));
            await objects.ReadAllAsync([cluster.Client()]);
            await objects.PutAsync(cluster.Client(), objects.Count);
            Assert.Equal(0, await cluster.Process(1).TerminateAsync());
        });
    }

    private static void Edit(S3Cluster cluster, Func<string, string> change) => Administrator.Replace(
        cluster.Files.ConfigFile, System.Text.Encoding.UTF8.GetBytes(change(File.ReadAllText(cluster.Files.ConfigFile))));
}
