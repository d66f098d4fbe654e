using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Http.Identity;
using Predastore.Http.Tests.Door;

namespace Predastore.Http.Tests.Operations;

/// <summary>Requests whose work would otherwise grow with what is stored.</summary>
public sealed class BoundedWorkSpecs : DoorSpecs
{
    private const string Name = "ballast";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Deletion_of_a_bucket_should_end_very_many_uploads_only_if_it_is_empty(bool isEmpty)
    {
        await _s3.PutBucketAsync(Name);
        for (int number = 0; number < 1300; number++)
            await RunAsync(new() { CreateUpload = new() { Bucket = Name, Upload = new() { Key = $"{number}" } } });
        Assert.Equal(ResultCode.ResultConflict, (await RunAsync(new() { DeleteBucket = new() { Name = Name } })).Code);
        if (!isEmpty)
            await _s3.PutObjectAsync(new PutObjectRequest { BucketName = Name, Key = "key", ContentBody = "text" });

        Exception? refusal = await Record.ExceptionAsync(() => _s3.DeleteBucketAsync(Name));

        QueryResult cluster = await _door.Store.QueryAsync(new Query { GetCluster = new() }, default);
        Assert.Equal((isEmpty, isEmpty ? 0ul : 1300), (refusal is null, cluster.Counters.OpenUploads));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Bucket_beyond_the_limit_should_be_refused_until_another_is_deleted()
    {
        await _s3.PutBucketAsync(Name);
        for (int number = 1; number < 100_000; number++)
            await RunAsync(new() { CreateBucket = new() { Name = $"other-{number}", Owner = "other" } });

        AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(() => _s3.PutBucketAsync("next"));
        await _s3.DeleteBucketAsync(Name);
        await _s3.PutBucketAsync("next");

        Assert.Equal(("TooManyBuckets", 400), (refusal.ErrorCode, (int)refusal.StatusCode));
        Assert.Equal("next", Assert.Single((await _s3.ListBucketsAsync()).Buckets).BucketName);
    }

    [Fact]
    public async Task Both_kinds_of_listing_should_find_a_folder_behind_its_delete_markers()
    {
        await _s3.PutBucketAsync(Name);
        await RunAsync(new() { UpdateBucket = new() { Name = Name, Versioning = Versioning.Enabled } });
        foreach (int[] numbers in Enumerable.Range(0, MetadataQueries.ScanMax + 1).Chunk(1000))
        {
            IEnumerable<DeleteItem> items = numbers.Select(number => new DeleteItem { Key = $"old/{number}" });
            await RunAsync(new() { DeleteVersions = new() { Bucket = Name, Items = { items } } });
        }

        foreach (string key in (string[])["first", "old/last"])
            await _s3.PutObjectAsync(new PutObjectRequest { BucketName = Name, Key = key, ContentBody = "text" });

        var first = new ListObjectsRequest { BucketName = Name, Delimiter = "/" };
        var second = new ListObjectsV2Request { BucketName = Name, Delimiter = "/" };
        Assert.Equal(["old/"], await _s3.Paginators.ListObjects(first).CommonPrefixes.ToArrayAsync());
        Assert.Equal(["old/"], await _s3.Paginators.ListObjectsV2(second).CommonPrefixes.ToArrayAsync());

        // The gateway reads on past a page that has nothing.
        second = new ListObjectsV2Request { BucketName = Name, Delimiter = "/", Prefix = "old" };
        Assert.Equal(["old/"], (await _s3.ListObjectsV2Async(second)).CommonPrefixes);
    }

    [Fact]
    public void Policy_should_be_compiled_once_for_each_text_name_and_scope()
    {
        byte[] allow = """{"Statement": {"Effect": "Allow", "Action": "*", "Resource": "*"}}"""u8.ToArray();
        byte[] deny = """{"Statement": {"Effect": "Deny" , "Action": "*", "Resource": "*"}}"""u8.ToArray();
        object first = PrincipalBuilder.Compile(allow, "shared");

        Assert.Same(first, PrincipalBuilder.Compile([.. allow], "shared"));
        Assert.NotSame(first, PrincipalBuilder.Compile(deny, "shared"));
        Assert.NotSame(first, PrincipalBuilder.Compile(allow, "other"));
        Assert.NotSame(first, PrincipalBuilder.Compile(allow, "shared", PolicyScope.Cluster));
    }

    private Task<CommandResult> RunAsync(Command command) => _door.Store.ExecuteAsync(command, default);
}
