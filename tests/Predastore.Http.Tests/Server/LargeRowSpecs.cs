using Amazon.S3;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Tests.Wire;
using Predastore.Shards;

namespace Predastore.Http.Tests.Server;

/// <summary>The gateway neither reads nor keeps more of large rows than it needs.</summary>
public sealed class LargeRowSpecs
{
    [Fact]
    public async Task Listings_should_not_read_what_they_do_not_show()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        AmazonS3Client s3 = door.AsMain();
        string bucket = await door.BucketAsync(), large = new('m', 1900);
        await s3.PutObjectAsync(new() { BucketName = bucket, Key = "k", ContentBody = "x", Metadata = { ["origin"] = large } });
        await s3.InitiateMultipartUploadAsync(new() { BucketName = bucket, Key = "k", Metadata = { ["origin"] = large } });
        await s3.PutBucketTaggingAsync(bucket, [.. Enumerable.Range(0, 10).Select(
            number => new Amazon.S3.Model.Tag { Key = $"{number}", Value = large[..250] })]);
        List<int> sizes = [];
        door.Store.Bend = (_, page) => sizes.AddRange(
            page.Entries.Concat<IMessage>(page.Buckets).Select(row => row.CalculateSize()));

        await s3.ListObjectsV2Async(new() { BucketName = bucket });
        await s3.ListVersionsAsync(bucket);
        await s3.ListMultipartUploadsAsync(bucket);
        await s3.ListBucketsAsync();

        Assert.Equal(4, sizes.Count);
        Assert.All(sizes, size => Assert.InRange(size, 1, 500));
    }

    [Fact]
    public async Task Cache_of_bucket_rules_should_be_bounded_by_the_size_of_their_documents()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        var cache = new RuleCache(door.Gate.Identities, new MachineLimits(192 << 20, 2, null));
        BucketRow[] buckets = [.. Enumerable.Range(1, 100).Select(id => new BucketRow
        {
            Id = (ulong)id,
            Documents = { ["notice"] = ByteString.CopyFrom(new byte[200 << 10]) },
        })];

        object[] first = [.. buckets.Select(cache.Of)];

        Assert.Same(first[^1], cache.Of(buckets[^1]));
        Assert.NotSame(first[^30], cache.Of(buckets[^30]));
    }
}
