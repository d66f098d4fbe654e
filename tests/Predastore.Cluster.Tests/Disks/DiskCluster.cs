using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Http.Admin;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>
/// What the tests of this folder share. One node with several disks shows most faults of disks, and costs one process.
/// </summary>
internal static class DiskCluster
{
    public const long DiskBytes = 128L << 20;

    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    public static ClusterShape Shape(int disks) => new(1, disks == 1 ? 1 : 2, disks == 1 ? 0 : 1) { DisksPerNode = disks };

    public static void RequireMounts()
    {
        string? why = SmallDisk.WhyNot();
        Skip.If(why is not null, $"a disk with a file system of its own needs the right to mount: {why}");
    }

    /// <summary>Runs a test that breaks disks, and that starts the cluster itself.</summary>
    public static async Task RunAsync(ClusterShape shape, ITestOutputHelper output, Func<ServerHosts, Task> test)
    {
        using ServerHosts cluster = await ServerHosts.CreateAsync(shape, output);
        cluster.Logs.ExpectDiskErrors();
        await cluster.RunAsync(() => test(cluster));
    }

    /// <summary>Starts the node, and writes some objects.</summary>
    public static async Task<ObjectSet> StartFilledAsync(this ServerHosts cluster, int count = 12)
    {
        await cluster.FormAsync();
        AmazonS3Client s3 = cluster.Client();
        await s3.PutBucketAsync(ObjectSet.Bucket);
        var objects = new ObjectSet(count, 64 << 10);
        await objects.PutAllAsync([s3]);
        return objects;
    }

    public static async Task<StorageStatus> DiskAsync(this ServerHosts cluster, int storageId)
        => (await cluster.StatusAsync()).Storages.Single(disk => disk.Id == storageId);

    public static async Task<bool> WarnsAsync(this ServerHosts cluster, string words)
        => (await cluster.StatusAsync()).Warns(words);

    public static Task WaitForStateAsync(this ServerHosts cluster, int storageId, string state)
        => cluster.StatusAsync(1, status => status.Storages.Single(disk => disk.Id == storageId).State == state, Limit);
}
