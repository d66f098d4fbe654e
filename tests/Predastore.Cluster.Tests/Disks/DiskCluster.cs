using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Http.Admin;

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

    /// <summary>Starts the node, and writes some objects.</summary>
    public static async Task<ObjectSet> StartFilledAsync(this S3Cluster cluster, int count = 12)
    {
        await cluster.StartReadyAsync();
        AmazonS3Client s3 = cluster.Client();
        await s3.PutBucketAsync(ObjectSet.Bucket);
        var objects = new ObjectSet(count, 64 << 10);
        await objects.PutAllAsync([s3]);
        return objects;
    }

    public static Task StartReadyAsync(this S3Cluster cluster, params string[] flags)
    {
        foreach (int node in cluster.Nodes)
            cluster.StartNode(node, flags);
        return cluster.WaitReadyAsync();
    }

    public static async Task<StorageStatus> DiskAsync(this S3Cluster cluster, int storageId)
        => (await cluster.StatusAsync()).Storages.Single(disk => disk.Id == storageId);

    public static async Task<bool> WarnsAsync(this S3Cluster cluster, string words)
        => (await cluster.StatusAsync()).Warnings.Any(line => line.Contains(words, StringComparison.Ordinal));

    public static Task WaitForStateAsync(this S3Cluster cluster, int storageId, string state) => S3Cluster.WaitUntilAsync(
        async () => (await cluster.DiskAsync(storageId)).State == state, Limit, $"storage {storageId} is {state}");

    /// <summary>Waits until a node ends by itself with an error, and returns its last lines.</summary>
    public static async Task<string> FailureAsync(this S3Cluster cluster, int node = 1)
    {
        await cluster.Process(node).WaitForExitAsync();
        Assert.NotEqual(0, cluster.Process(node).ExitCode);
        return cluster.Process(node).Tail;
    }
}
