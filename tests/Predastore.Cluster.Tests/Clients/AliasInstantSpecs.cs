using System.Globalization;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Clients;

/// <summary>Bucket aliases with the same time show one instant, whichever nodes wrote and read.</summary>
[Collection(SharedCluster.Name)]
public sealed class AliasInstantSpecs(SharedCluster shared)
{
    private const string First = "instant-first", Second = "instant-second", Key = "counter";

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    [Fact]
    public Task Bucket_that_is_written_second_should_never_be_ahead() => CompareAsync(seconds: 4);

    [Fact]
    [Trait("Tier", "Long")]
    public Task Bucket_that_is_written_second_should_not_be_ahead_for_a_minute() => CompareAsync(seconds: 60);

    private async Task CompareAsync(int seconds)
    {
        AmazonS3Client one = shared.Cluster.Client(1), two = shared.Cluster.Client(2), three = shared.Cluster.Client(3);
        await one.PutBucketAsync(First);
        await two.PutBucketAsync(Second);
        await WriteAsync(0);

        // Each second is first read while the writes go on.
        Dictionary<long, Task<(int, int)>> reads = [];
        long start = Now;
        for (int counter = 1; reads.Count < seconds; counter++)
        {
            long second = Now;
            if (second > start && !reads.ContainsKey(second))
                reads[second] = ReadAsync(three, second);
            await WriteAsync(counter);
        }

        Assert.True((await Task.WhenAll(reads.Values)).Distinct().Count() > 1, "all aliases show the same counters");
        foreach ((long second, Task<(int, int)> read) in reads)
        {
            (int ahead, int behind) = await read;
            Assert.InRange(ahead - behind, 0, 1);
            Assert.Equal((ahead, behind), await ReadAsync(one, second));
        }

        async Task WriteAsync(int counter)
        {
            await one.PutObjectAsync(new() { BucketName = First, Key = Key, ContentBody = $"{counter}" });
            await two.PutObjectAsync(new() { BucketName = Second, Key = Key, ContentBody = $"{counter}" });
        }
    }

    private static async Task<(int, int)> ReadAsync(AmazonS3Client s3, long second)
    {
        return (await CounterAsync(First), await CounterAsync(Second));

        async Task<int> CounterAsync(string bucket)
        {
            using GetObjectResponse got = await s3.GetObjectAsync(RewindAlias.Format(bucket, 0, isDeleted: false, second), Key);
            using var text = new StreamReader(got.ResponseStream);
            return int.Parse(await text.ReadToEndAsync(), CultureInfo.InvariantCulture);
        }
    }
}
