using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Http.Admin;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

public sealed class OneFullDiskSpecs(ITestOutputHelper output)
{
    private const int Full = 2;
    private const int RelocateSeconds = 2;
    private const int PutsPerSecond = 20;

    [SkippableFact]
    public async Task Full_disk_should_keep_its_shards_and_serve_reads_and_deletes()
    {
        DiskCluster.RequireMounts();
        using ServerHosts cluster = await ServerHosts.CreateAsync(
            DiskCluster.Shape(4) with { Hocon = $"predastore.maintenance.relocate-after = {RelocateSeconds}s" }, output);
        cluster.Logs.ExpectDiskErrors();
        using SmallDisk disk = SmallDisk.Mount(cluster.Files.Drive(Full), DiskCluster.DiskBytes);
        await cluster.RunAsync(async () =>
        {
            ObjectSet objects = await cluster.StartFilledAsync(40);
            AmazonS3Client s3 = cluster.Client();
            disk.FillUp(leftBytes: DiskCluster.DiskBytes / 25);
            await cluster.WaitForStateAsync(Full, "full");
            long? held = (await cluster.DiskAsync(Full)).Shards;
            Assert.True(held > 0);

            using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PutsPerSecond));
            for (int i = 0; i < 5 * RelocateSeconds * PutsPerSecond && await pace.WaitForNextTickAsync(); i++)
            {
                await s3.PutObjectAsync(new PutObjectRequest
                {
                    BucketName = ObjectSet.Bucket, Key = $"more-{i}", InputStream = new MemoryStream(Noise.Bytes(5000)),
                });
            }

            ClusterStatus status = await cluster.StatusAsync();
            Assert.Equal(0, status.Maintenance.Nodes.Sum(node => node.HealedShards + node.MovedShards));
            Assert.Equal(held, (await cluster.DiskAsync(Full)).Shards);

            // Without another disk, most objects need their shard on the full one.
            string other = cluster.Files.StorageFolder(1);
            Directory.Move(other, other + ".away");
            await cluster.WaitForStateAsync(1, "fenced");
            await objects.ReadAllAsync([s3]);

            // No write needs the room, so the rewind history would keep the shards.
            await cluster.Admin.SetRewindAsync(keepSeconds: 0);
            for (int number = 0; number < objects.Count; number++)
                await s3.DeleteObjectAsync(ObjectSet.Bucket, ObjectSet.Key(number));
            await Wait.UntilAsync(
                async () => (await cluster.DiskAsync(Full)).Shards < held, DiskCluster.Limit, "the full disk deletes shards");
        });
    }
}
