using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Disks;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary>The rewind history on small file systems.</summary>
public sealed class RewindSpaceSpecs(ITestOutputHelper output)
{
    private const string Bucket = "photos";
    private const int ShardBytes = 1 << 20, DiskShards = 192;

    [SkippableFact]
    public Task Overwrites_should_not_fill_disks_with_70_percent_live_data_and_leave_nothing_after_the_window()
        => OverwriteAsync(DiskCluster.Shape(1), capacities: 0.55);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Overwrites_of_five_times_the_capacity_should_not_fill_three_nodes()
        => OverwriteAsync(ClusterShape.Three, capacities: 5);

    [SkippableFact]
    public async Task Locked_history_should_outlast_a_full_disk()
    {
        DiskCluster.RequireMounts();
        using var server = new OneServer();
        SmallDisk disk = server.Mount("d", DiskCluster.DiskBytes);
        await server.StartAsync(server["d"]);
        await server.Hosts.ConfirmKeyAsync();
        Assert.Contains("kept for 24 hours; turn it off with 's3d admin rewind set --default --keep 0'", server.Process.Tail);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync(Bucket);
        await server.TypeAsync($"admin rewind set --bucket {Bucket} --keep 1h --lock --yes");
        await PutAsync(s3, 0, 20);
        await s3.DeleteObjectAsync(Bucket, "0");

        // The eviction of this bucket shows that the job has seen the full disk.
        await s3.PutBucketAsync("unlocked");
        await s3.PutObjectAsync(new() { BucketName = "unlocked", Key = "k", ContentBody = Noise.Text(ShardBytes) });
        disk.FillUp(leftBytes: ShardBytes);
        await s3.DeleteObjectAsync("unlocked", "k");
        await server.WaitForAsync("status --json", "\"evictedBuckets\": 1");
        await server.WaitForAsync("status --json", "The metadata disk of node 1 is full");
        await server.WaitForAsync("status --json", "Locked rewind history holds 20");
        AmazonS3Exception refused = await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => PutAsync(s3, 1, 0));
        Assert.Equal(HttpStatusCode.InsufficientStorage, refused.StatusCode);
        const string Restore = $"admin rewind restore --bucket {Bucket} --deleted --yes";
        string said = await server.TypeAsync(Restore, exit: null);
        output.WriteLine(said);
        Assert.Contains("space", said.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1]);

        disk.Free();
        await server.WaitForAsync("status", "health: ok");
        await server.TypeAsync(Restore);
        using var restored = await s3.GetObjectAsync(Bucket, "0");
        Assert.Equal(Content.Name(Content.Of(1, 0, 20 * ShardBytes)), await Content.NameAsync(restored.ResponseStream));
    }

    private async Task OverwriteAsync(ClusterShape shape, double capacities)
    {
        DiskCluster.RequireMounts();
        await ServerHosts.RunAsync(shape with { NodeDiskBytes = DiskShards * ShardBytes }, output, async cluster =>
        {
            AmazonS3Client s3 = cluster.OnceClient();
            await s3.PutBucketAsync(Bucket);
            int objects = DiskShards * 7 / 10;
            for (int key = 0; key < objects; key++)
                await PutAsync(s3, key, shape.Data);

            await Parallel.ForAsync(
                0, (int)(DiskShards * capacities), new ParallelOptions { MaxDegreeOfParallelism = 4 },
                async (put, _) => await PutAsync(s3, put % objects, shape.Data));
            await cluster.StatusAsync(1, s => s.Rewind is { DefaultKeepSeconds: 86400, EvictedBuckets: 1 }, DiskCluster.Limit);
            await cluster.Admin.SetRewindAsync(keepSeconds: 2);
            for (int key = 0; key < objects; key++)
                await s3.DeleteObjectAsync(Bucket, $"{key}");
            await s3.DeleteBucketAsync(Bucket);
            await cluster.StatusAsync(1, status => status.Rewind is { Versions: 0, DeletedBuckets: 0 }, DiskCluster.Limit);
            await cluster.WaitExactAsync(DiskCluster.Limit, census => census is { Rows: 0, GarbageBacklog: 0 });
        });
    }

    private static async Task PutAsync(AmazonS3Client s3, int key, int shards) => await s3.PutObjectAsync(
        new() { BucketName = Bucket, Key = $"{key}", InputStream = new MemoryStream(Content.Of(1, key, shards * ShardBytes)) });
}
