using System.IO.Hashing;
using System.Security.Cryptography;
using System.Text.Json;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Http.Admin.Quotas;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Compression;

/// <summary>Three objects that compress: one is stored as copies, one is erasure-coded, and one has two parts.</summary>
internal static class TextObjects
{
    public static readonly byte[][] Parts = [Compressible.Text(Content.PartBytes, 1), Compressible.Mixed(300_000, 2)];

    public static readonly SortedDictionary<string, byte[]> Bodies = new(StringComparer.Ordinal)
    {
        ["large"] = Compressible.Mixed(1_200_000, 3),
        ["parts"] = [.. Parts[0], .. Parts[1]],
        ["small"] = Compressible.Text(50_000, 4),
    };

    public static long Bytes => Bodies.Values.Sum(body => body.Length);

    public static async Task WriteAsync(AmazonS3Client s3, string bucket)
    {
        foreach (string key in (string[])["large", "small"])
        {
            var put = new PutObjectRequest { BucketName = bucket, Key = key, InputStream = new MemoryStream(Bodies[key]) };
            (put.Headers.ContentEncoding, put.UseChunkEncoding, put.ChecksumCRC32) = ("br", false, ChecksumOf(Bodies[key]));
            Assert.Equal(EtagOf(Bodies[key]), (await s3.PutObjectAsync(put)).ETag);
        }

        string id = (await s3.InitiateMultipartUploadAsync(bucket, "parts")).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = bucket, Key = "parts", UploadId = id };
        foreach ((int index, byte[] body) in Parts.Index())
        {
            var part = new UploadPartRequest { BucketName = bucket, Key = "parts", UploadId = id, PartNumber = index + 1 };
            (part.InputStream, part.UseChunkEncoding) = (new MemoryStream(body), false);
            complete.AddPartETags(await s3.UploadPartAsync(part));
        }

        Assert.Equal(
            Parts.Select(body => ((long?)body.Length, EtagOf(body))),
            (await s3.ListPartsAsync(bucket, "parts", id)).Parts.Select(part => (part.Size, part.ETag)));
        await s3.CompleteMultipartUploadAsync(complete);
    }

    /// <summary>Checks the listing, the bytes, a range, the headers and the second part.</summary>
    public static async Task ExpectAsync(AmazonS3Client s3, string bucket)
    {
        Assert.Equal(
            Bodies.Select(one => (one.Key, (long?)one.Value.Length)),
            (await s3.ListObjectsV2Async(new() { BucketName = bucket })).S3Objects.Select(one => (one.Key, one.Size)));
        foreach ((string key, byte[] body) in Bodies)
        {
            int from = body.Length * 9 / 10;
            await ExpectAsync(s3, new() { BucketName = bucket, Key = key }, body);
            await ExpectAsync(s3, new() { BucketName = bucket, Key = key, ByteRange = new(from, body.Length) }, body[from..]);
        }

        await ExpectAsync(s3, new() { BucketName = bucket, Key = "parts", PartNumber = 2 }, Parts[1]);
        GetObjectMetadataResponse head =
            await s3.GetObjectMetadataAsync(new() { BucketName = bucket, Key = "large", ChecksumMode = ChecksumMode.ENABLED });
        Assert.Equal(
            (EtagOf(Bodies["large"]), ChecksumOf(Bodies["large"]), "br", Bodies["large"].LongLength),
            (head.ETag, head.ChecksumCRC32, head.Headers.ContentEncoding, head.ContentLength));
    }

    /// <summary>Reads the output of <c>s3d admin usage --json</c>.</summary>
    public static StoreUsage UsageIn(string json) => JsonSerializer.Deserialize(json, QuotaActions.Usage.Answer)!.Store!;

    /// <summary>Checks that a store holds the objects once, and compressed.</summary>
    public static void ExpectCompressed(StoreUsage usage)
    {
        Assert.Equal((Bytes, Bytes - usage.StoredBytes), (usage.LogicalBytes, usage.SavedBytes));
        Assert.InRange(usage.StoredBytes, Bytes / 10, Bytes / 3);
    }

    private static async Task ExpectAsync(AmazonS3Client s3, GetObjectRequest get, byte[] body)
    {
        using GetObjectResponse got = await s3.GetObjectAsync(get);
        Assert.Equal((body.LongLength, Content.Name(body)), (got.ContentLength, await Content.NameAsync(got.ResponseStream)));
    }

    private static string EtagOf(byte[] body)
        => $"\"{Convert.ToHexStringLower(CryptographicOperations.HashData(HashAlgorithmName.MD5, body))}\"";

    private static string ChecksumOf(byte[] body) => Convert.ToBase64String([.. Crc32.Hash(body).Reverse()]);
}
