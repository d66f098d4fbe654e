using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Compression;

/// <summary>Plain, multipart and copied objects that compress, and random ranges of them. One call at a time.</summary>
internal sealed class RangedObjects
{
    public const string Bucket = "texts", CopyBucket = "copies";

    private const int PartBytes = 5 << 20;

    private readonly List<(string Bucket, string Key, byte[] Body)> _objects = [];
    private readonly Random _random = new(74);

    /// <summary>The objects and parts that have data of their own.</summary>
    public int DataRows { get; private set; }

    public async Task PutAsync(IAmazonS3 s3, int count)
    {
        await s3.PutBucketAsync(Bucket);
        await s3.PutBucketAsync(CopyBucket);
        for (int number = 0; number < count; number++)
        {
            (string key, bool hasParts) = ($"object-{number}", number % 12 == 0);
            byte[] body = Compressible.Mixed(_random.Next(5000, 900_000) + (hasParts ? PartBytes : 0), number);
            await (hasParts
                ? PutPartsAsync(s3, key, body)
                : s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, InputStream = new MemoryStream(body) }));
            DataRows += hasParts ? 2 : 1;
            _objects.Add((Bucket, key, body));
            if (number % 3 != 0)
                continue;
            await s3.CopyObjectAsync(Bucket, key, CopyBucket, key);
            _objects.Add((CopyBucket, key, body));
        }
    }

    public async Task CheckAsync(IAmazonS3 s3, int ranges)
    {
        for (int i = 0; i < ranges; i++)
        {
            (string bucket, string key, byte[] body) = _objects[_random.Next(_objects.Count)];
            int from = _random.Next(body.Length);
            int length = Math.Min(body.Length - from, 1 + _random.Next(1 << _random.Next(4, 21)));
            using GetObjectResponse response = await s3.GetObjectAsync(
                new GetObjectRequest { BucketName = bucket, Key = key, ByteRange = new(from, from + length - 1) });
            using var read = new MemoryStream();
            await response.ResponseStream.CopyToAsync(read);
            Assert.True(body.AsSpan(from, length).SequenceEqual(read.ToArray()), $"{length} bytes of {bucket}/{key} at {from}");
        }
    }

    private static async Task PutPartsAsync(IAmazonS3 s3, string key, byte[] body)
    {
        string id = (await s3.InitiateMultipartUploadAsync(Bucket, key)).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = Bucket, Key = key, UploadId = id };
        foreach ((int index, byte[] part) in body.Chunk(PartBytes).Index())
        {
            using var bytes = new MemoryStream(part);
            complete.AddPartETags(await s3.UploadPartAsync(
                new() { BucketName = Bucket, Key = key, UploadId = id, PartNumber = index + 1, InputStream = bytes }));
        }

        await s3.CompleteMultipartUploadAsync(complete);
    }
}
