using Amazon.S3.Model;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

public sealed class ListBucketsSpecs : DoorSpecs
{
    [Fact]
    public async Task Buckets_should_be_found_by_region_and_prefix()
    {
        await MakeAsync("far-1", "eu-far-1");
        await MakeAsync("near-1", WireDoor.Region);
        await MakeAsync("near-2", WireDoor.Region);
        Assert.Equal(["far-1"], Names(await _s3.ListBucketsAsync(new ListBucketsRequest { BucketRegion = "eu-far-1" })));
        Assert.Empty(Names(await _s3.ListBucketsAsync(new ListBucketsRequest { BucketRegion = "eu-north-9" })));
        ListBucketsResponse near = await _s3.ListBucketsAsync(new ListBucketsRequest { Prefix = "near" });
        Assert.Equal(["near-1", "near-2"], Names(near));
        Assert.Equal("near", near.Prefix);
        Assert.All(near.Buckets, bucket => Assert.Equal(WireDoor.Region, bucket.BucketRegion));
        Assert.All((await _s3.ListBucketsAsync()).Buckets, bucket => Assert.Null(bucket.BucketRegion));
    }

    [Fact]
    public async Task Pages_should_hold_what_is_asked_for_and_lead_on()
    {
        for (int i = 0; i < 7; i++)
            await MakeAsync($"b-{i}", i % 2 == 0 ? WireDoor.Region : "eu-far-1");
        var pages = new List<string>();
        string? token = null;
        do
        {
            ListBucketsResponse page = await _s3.ListBucketsAsync(
                new ListBucketsRequest { BucketRegion = WireDoor.Region, MaxBuckets = 2, ContinuationToken = token });
            pages.Add(string.Join(' ', Names(page)));
            token = page.ContinuationToken;
        }
        while (token is not null);
        Assert.Equal(["b-0 b-2", "b-4 b-6"], pages);
    }

    private static IEnumerable<string> Names(ListBucketsResponse page) => (page.Buckets ?? []).Select(bucket => bucket.BucketName);

    private async Task MakeAsync(string name, string region) => await _door.Store.ExecuteAsync(
        new Actors.Metadata.Command { CreateBucket = new Actors.Metadata.CreateBucket { Name = name, Owner = WireDoor.Main.Account.Id, Region = region } }, default);
}
