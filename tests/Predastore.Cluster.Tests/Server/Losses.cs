using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Lets a server with one disk lose objects. Their sizes tell them apart on the disk.</summary>
internal static class Losses
{
    public static async Task<string> PutNoiseAsync(
        this AmazonS3Client s3, string bucket, string key, int size, Action<PutObjectRequest>? change = null)
    {
        var put = new PutObjectRequest { BucketName = bucket, Key = key, InputStream = new MemoryStream(Noise.Bytes(size)) };
        change?.Invoke(put);
        return (await s3.PutObjectAsync(put)).VersionId;
    }

    /// <summary>Creates a bucket with Object Lock, and an object under a legal hold in it.</summary>
    public static async Task PutLockedAsync(this AmazonS3Client s3, string bucket, string key, int size)
    {
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true });
        await s3.PutNoiseAsync(bucket, key, size, put => put.ObjectLockLegalHoldStatus = ObjectLockLegalHoldStatus.On);
    }

    /// <summary>Corrupts the shards within a range of sizes, scrubs, and waits until the status has counted them.</summary>
    public static async Task LoseAsync(
        this OneServer server, string directory, int lost, long bytesMin = 0, long bytesMax = long.MaxValue)
    {
        SegmentDamage.Apply(server[directory], bytesMin, bytesMax);
        await server.TypeAsync("admin disk scrub");
        await server.WaitForAsync("status --json", $"\"lost\": {lost},");
        await server.WaitForAsync("status --json", "\"firstLost\": \"");
    }
}
