using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>A rename works for inline objects, and for objects that are too large for CopyObject.</summary>
[Collection(SharedCluster.Name)]
public sealed class RenameSizeSpecs(SharedCluster shared)
{
    private const string Bucket = "renames";
    private const int PartBytes = 16 << 20, Renames = 9;

    [Fact]
    public Task Rename_should_keep_the_bytes_at_any_size() => RunAsync(shared.Cluster, 2 * PartBytes);

    /// <summary>Returns the median time of a rename in milliseconds.</summary>
    internal static async Task<double> RunAsync(ServerHosts cluster, long bytes)
    {
        AmazonS3Client s3 = cluster.KeepAliveClient();
        await s3.PutBucketAsync(Bucket);
        await s3.PutObjectAsync(new() { BucketName = Bucket, Key = "inline", InputStream = new PatternStream(100) });
        await RenameAsync(s3, "inline", "small");
        await ExpectAsync(s3, "small", 1, 100);

        int parts = (int)(bytes / PartBytes);
        await AssembleAsync(s3, "0", parts);
        List<double> timesMs = [];
        for (int key = 0; key < Renames; key++)
            timesMs.Add(await RenameAsync(s3, $"{key}", $"{key + 1}"));
        await ExpectAsync(s3, $"{Renames}", parts, PartBytes);
        return timesMs.Order().ElementAt(Renames / 2);
    }

    // Copied parts share their data, so the object takes the disk space of one part.
    private static async Task AssembleAsync(AmazonS3Client s3, string key, int parts)
    {
        await s3.PutObjectAsync(new()
        {
            BucketName = Bucket,
            Key = "part",
            InputStream = new PatternStream(PartBytes),
            ChecksumAlgorithm = "CRC32",
        });
        var create = new InitiateMultipartUploadRequest
        {
            BucketName = Bucket,
            Key = key,
            ChecksumAlgorithm = "CRC32",
            ChecksumType = "FULL_OBJECT",
        };
        string upload = (await s3.InitiateMultipartUploadAsync(create)).UploadId;
        List<PartETag> etags = [];
        for (int number = 1; number <= parts; number++)
            etags.Add(new(number, (await s3.CopyPartAsync(Bucket, "part", Bucket, key, upload, number)).ETag));
        await s3.CompleteMultipartUploadAsync(new() { BucketName = Bucket, Key = key, UploadId = upload, PartETags = etags });
    }

    private static async Task<double> RenameAsync(AmazonS3Client s3, string source, string key)
    {
        long started = Stopwatch.GetTimestamp();
        await s3.RenameObjectAsync(new() { BucketName = Bucket, Key = key, RenameSource = source });
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }

    private static async Task ExpectAsync(AmazonS3Client s3, string key, int part, int bytes)
    {
        using GetObjectResponse got = await s3.GetObjectAsync(new() { BucketName = Bucket, Key = key, PartNumber = part });
        await using var expected = new PatternStream(bytes);
        await expected.ExpectNextAsync(got.ResponseStream, bytes);
    }
}
