using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

public sealed class UnmountedDiskSpecs(ITestOutputHelper output)
{
    private const int Id = 101;
    private const string Replaced = "Disk 101 was replaced";

    [SkippableFact]
    public async Task Mount_point_should_become_a_disk_only_on_request_and_the_old_disk_should_come_back()
    {
        DiskCluster.RequireMounts();

        // Without copies, each object has a shard on each disk.
        await using S3Cluster cluster = await S3Cluster.CreateAsync(DiskCluster.Shape(3) with { CopiesUpToKib = 0 }, output);
        cluster.Logs.ExpectDiskErrors();
        string folder = cluster.Files.StorageFolder(Id);
        using SmallDisk disk = SmallDisk.Mount(cluster.Files["disk"], DiskCluster.DiskBytes);
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects;
            using (disk.MountAt(folder))
            {
                objects = await cluster.StartFilledAsync();
                await cluster.KillAsync(1);
            }

            await cluster.StartReadyAsync();
            Assert.Empty(Directory.GetFileSystemEntries(folder));
            Assert.True(await cluster.WarnsAsync($"no longer mounted at {folder}"));
            await objects.ReadAllAsync([cluster.Client()]);
            using (disk.MountAt(folder))
            {
                await cluster.WaitForStateAsync(Id, "ok");
                Assert.Equal(objects.Count, (await cluster.DiskAsync(Id)).Shards);
                await cluster.KillAsync(1);
            }

            Assert.False(cluster.Files.HasLogged(1, Replaced));
            await cluster.StartReadyAsync("--new-disk", $"{Id}");
            Assert.True(cluster.Files.HasLogged(1, Replaced));
            await objects.PutAsync(cluster.Client(), objects.Count);
            await cluster.KillAsync(1);

            using (disk.MountAt(folder))
            {
                await cluster.StartReadyAsync();
                await cluster.WaitExactAsync(DiskCluster.Limit);
                Assert.Equal(objects.Count + 1, (await cluster.DiskAsync(Id)).Shards);
            }
        });
    }
}
