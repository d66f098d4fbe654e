using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

public sealed class UnmountedDiskSpecs(ITestOutputHelper output)
{
    private const int Id = 2;
    private const string Replaced = "Disk 2 was replaced";

    [SkippableFact]
    public async Task Mount_point_should_become_a_disk_only_on_request_and_the_old_disk_should_come_back()
    {
        DiskCluster.RequireMounts();

        // Without copies, each object has a shard on each disk.
        using ServerHosts cluster = await ServerHosts.CreateAsync(DiskCluster.Shape(3) with { S3Settings = "copies_up_to_kib = 0" }, output);
        cluster.Logs.ExpectDiskErrors();
        string folder = cluster.Files.Drive(Id);
        using SmallDisk disk = SmallDisk.Mount(cluster.Files["disk"], DiskCluster.DiskBytes);
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects;
            using (disk.MountAt(folder))
            {
                objects = await cluster.StartFilledAsync();
                await cluster.KillAsync(1);
            }

            await cluster.StartAllAsync();
            Assert.Empty(Directory.GetFileSystemEntries(folder));
            Assert.True(await cluster.WarnsAsync($"no longer mounted at {folder}"));
            await objects.ReadAllAsync([cluster.Client()]);
            using (disk.MountAt(folder))
            {
                await cluster.WaitForStateAsync(Id, "ok");
                Assert.Equal(objects.Count, (await cluster.DiskAsync(Id)).Shards);
                await cluster.KillAsync(1);
            }

            Assert.False(cluster.HasLogged(1, Replaced));
            await cluster.StartAllAsync("--new-disk", $"{Id}");
            Assert.True(cluster.HasLogged(1, Replaced));
            await objects.PutAsync(cluster.Client(), objects.Count);
            await cluster.KillAsync(1);

            using (disk.MountAt(folder))
            {
                await cluster.StartAllAsync();

                // The last object may have been written before the new disk took shards, and is then re-encoded.
                await cluster.WaitExactAsync(DiskCluster.Limit, census => census.Narrow == 0);
                Assert.Equal(objects.Count + 1, (await cluster.DiskAsync(Id)).Shards);
            }
        });
    }
}
