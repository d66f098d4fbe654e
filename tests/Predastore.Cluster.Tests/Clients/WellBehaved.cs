using System.Diagnostics;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>Reads of a client that takes what it asks for, beside clients that do not.</summary>
internal static class WellBehaved
{
    /// <summary>How much slower the p99 may become by what others do, on a machine that does nothing else.</summary>
    public const double SlowerMax = 1.5;

    private const int ObjectBytes = 100_000;
    private const string Key = "object";

    /// <summary>Makes a bucket with an object to read.</summary>
    public static async Task PrepareAsync(AmazonS3Client s3, string bucket)
    {
        await s3.PutBucketAsync(bucket);
        await s3.PutObjectAsync(
            new() { BucketName = bucket, Key = Key, InputStream = new MemoryStream(Noise.Bytes(ObjectBytes)) });
    }

    /// <summary>p99 of so many reads, one after the other.</summary>
    public static async Task<TimeSpan> P99Async(AmazonS3Client s3, string bucket, int reads)
    {
        var took = new List<TimeSpan>();
        for (int i = 0; i < reads; i++)
        {
            long started = Stopwatch.GetTimestamp();
            using GetObjectResponse got = await s3.GetObjectAsync(bucket, Key);
            await got.ResponseStream.CopyToAsync(Stream.Null);
            took.Add(Stopwatch.GetElapsedTime(started));
        }

        return took.Order().ElementAt(reads * 99 / 100);
    }
}
