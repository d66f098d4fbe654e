using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

public sealed class HotDiskSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Disks_should_be_swapped_renewed_and_added_without_loss()
    {
        await DiskCluster.RunAsync(ClusterShape.ThreeOfFile with { DisksPerNode = 2 }, output, async cluster =>
        {
            ObjectSet objects = await cluster.StartFilledAsync(30);
            Administrator admin = cluster.Admin;
            (string one, string other) = (cluster.Files.StorageFolder(3), cluster.Files.StorageFolder(4));

            // The disks of node 2 change their places, and the index of one moves to another folder.
            await cluster.KillAsync(2);
            Directory.Move(one, one + ".away");
            Directory.Move(other, one);
            Directory.Move(one + ".away", other);
            string ssd = Directory.CreateDirectory(cluster.Files["ssd"]).FullName;
            Edit(cluster, text => text.Replace("path = \"storage-3\"", $"path = \"storage-3\"\nindex_path = \"{ssd}\""));
            await cluster.StartAllAsync();
            await cluster.WaitExactAsync(DiskCluster.Limit);
            Assert.Single(Directory.GetDirectories(ssd));
            Assert.False(Directory.Exists(Path.Combine(other, "index")) || cluster.HasLogged(2, "Rebuilding the index"));

            Directory.Move(one, one + ".away");
            await cluster.WaitForStateAsync(4, "fenced");
            await admin.AdminAsync("storage", "renew", "--id", "4");
            await cluster.WaitExactAsync(DiskCluster.Limit);
            Assert.Contains("renewed 4", await admin.AdminAsync("audit", "--json"));

            Edit(cluster, text => text + ClusterFileText.Disk(202, node: 2, cluster.Network));
            await Wait.UntilAsync(
                async () => (await admin.TryAdminAsync("storage", "add", "--id", "202")).ExitCode == 0,
                DiskCluster.Limit, "the new disk is in the ring");
            await Wait.UntilAsync(
                async () => (await cluster.DiskAsync(202)).Shards > 0, DiskCluster.Limit, "the new disk has shards");
            await objects.ReadAllAsync([cluster.Client(2)]);
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Empty_disk_should_be_taken_when_it_is_mounted_and_its_bare_mount_point_should_not()
    {
        DiskCluster.RequireMounts();
        await DiskCluster.RunAsync(DiskCluster.Shape(3) with { S3Settings = "copies_up_to_kib = 0" }, output, async cluster =>
        {
            string folder = cluster.Files.Drive(2);
            ObjectSet objects;
            using (SmallDisk.Mount(folder, DiskCluster.DiskBytes))
                objects = await cluster.StartFilledAsync();
            await cluster.WaitForStateAsync(2, "fenced");
            await objects.ReadAllAsync([cluster.Client()]);
            Assert.Empty(Directory.GetFileSystemEntries(folder));

            using SmallDisk empty = SmallDisk.Mount(folder, DiskCluster.DiskBytes);
            await cluster.WaitForStateAsync(2, "ok");
            await cluster.WaitExactAsync(DiskCluster.Limit);
            Assert.Equal(objects.Count, (await cluster.DiskAsync(2)).Shards);
        });
    }

    // s3d server meets the hang when it reads its directories, and a node of a cluster file when it opens the disk.
    [SkippableTheory]
    [InlineData(false, "d1 does not respond")]
    [InlineData(true, "Disk 1 has failed: it has not opened yet")]
    [Trait("Tier", "Long")]
    public async Task Node_should_start_without_a_disk_that_hangs_or_cannot_be_written(bool hasFile, string warning)
    {
        await DiskCluster.RunAsync(new ClusterShape(1, 2, 2) { DisksPerNode = 4, HasFile = hasFile }, output, async cluster =>
        {
            ObjectSet objects = await cluster.StartFilledAsync();
            await cluster.KillAsync(1);

            // Whoever opens a named pipe waits for its other end.
            string identity = ClusterFolder.Identity(cluster.Files.StorageFolder(1)), broken = cluster.Files.StorageFolder(2);
            File.Delete(identity);
            Assert.True(await S3dProcess.CanRunAsync(["mkfifo", identity]));
            Directory.Delete(broken, recursive: true);
            await File.WriteAllTextAsync(broken, "no folder");

            await cluster.StartAllAsync();
            Assert.True(await cluster.WarnsAsync(warning));
            Assert.True(await cluster.WarnsAsync("Disk 2 has failed"));
            await objects.ReadAllAsync([cluster.Client()]);
            await objects.PutAsync(cluster.Client(), objects.Count);
            await cluster.StopAsync(1);
        });
    }

    private static void Edit(ServerHosts cluster, Func<string, string> change) => Administrator.Replace(
        cluster.Files.ConfigFile, System.Text.Encoding.UTF8.GetBytes(change(File.ReadAllText(cluster.Files.ConfigFile))));
}
