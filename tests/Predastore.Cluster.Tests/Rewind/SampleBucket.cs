using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary>A bucket of tagged objects. Every tenth is too large to be stored inline.</summary>
internal sealed class SampleBucket(int count)
{
    public const string Name = "photos";

    private static readonly ParallelOptions Clients = new() { MaxDegreeOfParallelism = 16 };

    private readonly string[] _etags = new string[count];

    public async Task CreateAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(Name);
        await ForEachAsync(async (number, cancel) =>
        {
            var put = new PutObjectRequest { BucketName = Name, Key = KeyOf(number), ContentBody = BodyOf(number) };
            put.TagSet = [new Tag { Key = "number", Value = $"{number}" }];
            _etags[number] = (await s3.PutObjectAsync(put, cancel)).ETag;
        });
    }

    /// <summary>As <c>aws s3 rb --force</c>, but in batches.</summary>
    public async Task DeleteAsync(AmazonS3Client s3)
    {
        foreach (KeyVersion[] batch in Enumerable.Range(0, count).Select(one => new KeyVersion { Key = KeyOf(one) }).Chunk(1000))
            await s3.DeleteObjectsAsync(new DeleteObjectsRequest { BucketName = Name, Objects = [.. batch] });
        await s3.DeleteBucketAsync(Name);
    }

    public Task VerifyAsync(AmazonS3Client s3, string bucket = Name) => ForEachAsync(async (number, cancel) =>
    {
        using GetObjectResponse found = await s3.GetObjectAsync(bucket, KeyOf(number), cancel);
        using var body = new StreamReader(found.ResponseStream);
        Assert.Equal((BodyOf(number), _etags[number]), (await body.ReadToEndAsync(cancel), found.ETag));
        GetObjectTaggingResponse tags = await s3.GetObjectTaggingAsync(new() { BucketName = bucket, Key = found.Key }, cancel);
        Assert.Equal($"{number}", Assert.Single(tags.Tagging).Value);
    });

    private Task ForEachAsync(Func<int, CancellationToken, ValueTask> run) => Parallel.ForAsync(0, count, Clients, run);

    private static string KeyOf(int number) => $"dir{number % 7}/{number}";

    private static string BodyOf(int number) => $"{number}".PadRight(number % 10 == 0 ? 6000 : 20, '.');
}
