using System.Net;
using System.Text;
using Amazon.S3.Model;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

public sealed class NewBucketSpecs : DoorSpecs
{
    // Only in this region may an owner make his bucket again.
    private const string Region = "us-east-1";

    private protected override Task<WireDoor> StartDoorAsync()
        => WireDoor.StartAsync(change: options => options with { Region = Region });

    [Theory]
    [InlineData(1u, 2)]
    [InlineData(2u, 1)]
    public async Task Tags_of_a_new_bucket_should_be_there_at_every_feature_level(uint level, int commands)
    {
        _door.Store.FeatureLevel = level;
        int before = _door.Store.Commands;
        await CreateAsync("tagged", new Tag { Key = "team", Value = "a" }, new Tag { Key = "cost", Value = "" });
        Assert.Equal(commands, _door.Store.Commands - before);
        Assert.Equal(["cost=", "team=a"], (await TagsAsync("tagged")).Select(tag => $"{tag.Key}={tag.Value}"));
    }

    [Fact]
    public async Task Bucket_with_tags_that_are_not_allowed_should_not_be_made()
    {
        Assert.Equal("InvalidTag", (await WireDoor.RefusedAsync(() => CreateAsync("refused", new Tag { Key = "aws:x", Value = "1" }))).Code);
        Assert.Equal(HttpStatusCode.NotFound, (await WireDoor.RefusedAsync(() => _s3.GetBucketLocationAsync("refused"))).Status);
    }

    [Fact]
    public async Task Making_ones_own_bucket_again_should_need_the_same_tags()
    {
        await CreateAsync("again", new Tag { Key = "team", Value = "a" });
        await CreateAsync("again", new Tag { Key = "team", Value = "a" });
        Assert.Equal("BucketAlreadyExists", (await WireDoor.RefusedAsync(() => CreateAsync("again", new Tag { Key = "team", Value = "b" }))).Code);
        Assert.Equal("a", Assert.Single(await TagsAsync("again")).Value);
    }

    [Theory]
    [InlineData("", "true", 409)]
    [InlineData("true", "false", 409)]
    [InlineData("true", "true", 200)]
    [InlineData("true", "", 200)]
    [InlineData("", "false", 200)]
    [InlineData("", "yes", 400)]
    public async Task Making_ones_own_bucket_again_should_need_the_same_object_lock(string first, string second, int status)
    {
        Assert.Equal((200, status), (await StatusAsync(first), await StatusAsync(second)));

        async Task<int> StatusAsync(string locked) => (await (_door.Call("PUT", "/again") with
        {
            Region = Region,
            Headers = locked.Length > 0 ? [("x-amz-bucket-object-lock-enabled", locked)] : [],
        }).SendAsync()).Status;
    }

    [Fact]
    public async Task Making_ones_own_bucket_again_should_need_the_same_location()
    {
        await using WireDoor door = await WireDoor.StartAsync(
            change: options => options with { Region = Region, AnyBucketRegion = true });
        List<int> statuses = [];
        foreach (string location in (string[])["Home_Lab", "Home_Lab", "", "eu-west-3"])
        {
            string body =
                $"<CreateBucketConfiguration><LocationConstraint>{location}</LocationConstraint></CreateBucketConfiguration>";
            statuses.Add(
                (await (door.Call("PUT", "/again", Encoding.UTF8.GetBytes(body)) with { Region = Region }).SendAsync()).Status);
        }

        Assert.Equal([200, 200, 200, 409], statuses);
    }

    private Task CreateAsync(string name, params Tag[] tags) => _s3.PutBucketAsync(new PutBucketRequest
    {
        BucketName = name, PutBucketConfiguration = new PutBucketConfiguration { Tags = [.. tags] },
    });

    private async Task<List<Tag>> TagsAsync(string name)
        => (await _s3.GetBucketTaggingAsync(new GetBucketTaggingRequest { BucketName = name })).TagSet;
}
