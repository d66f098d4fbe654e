using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.RewindInterop;

/// <summary>Inline, erasure-coded and multipart objects, with each kind of encryption.</summary>
internal static class MixedObjects
{
    private const string SseC = "sse-c/", SseKms = "sse-kms/";

    private static readonly string CustomerKey = Convert.ToBase64String(SHA256.HashData("key"u8));

    /// <summary>Returns what <see cref="ReadAsync"/> sees afterwards.</summary>
    public static async Task<string[]> WriteAsync(AmazonS3Client s3, string bucket)
    {
        foreach (string kind in (string[])["plain/", SseC, SseKms])
        {
            foreach (int size in (int[])[0, 100, 300_000])
            {
                await s3.WriteAsync(bucket, $"{kind}{size}", Convert.ToHexString(Noise.Next(size))[..size], put =>
                {
                    put.TagSet = [new() { Key = "size", Value = $"{size}" }];
                    put.ServerSideEncryptionMethod = kind == SseKms ? ServerSideEncryptionMethod.AWSKMS : null;
                    (put.ServerSideEncryptionCustomerMethod, put.ServerSideEncryptionCustomerProvidedKey) = KeyOf(kind);
                });
            }
        }

        await s3.InPartsAsync(bucket, "plain/parts", [1, 2]);
        await s3.InPartsAsync(
            bucket, $"{SseKms}parts", [3], begin => begin.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS);
        return await ReadAsync(s3, bucket);
    }

    /// <summary>One line for each current object, with the hash of its bytes.</summary>
    public static async Task<string[]> ReadAsync(AmazonS3Client s3, string bucket)
    {
        List<string> lines = [];
        await foreach (S3Object listed in s3.Paginators.ListObjectsV2(new() { BucketName = bucket }).S3Objects)
        {
            var get = new GetObjectRequest { BucketName = bucket, Key = listed.Key };
            if (listed.Key.StartsWith(SseC, StringComparison.Ordinal))
                await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => s3.GetObjectAsync(get));
            (get.ServerSideEncryptionCustomerMethod, get.ServerSideEncryptionCustomerProvidedKey) = KeyOf(listed.Key);
            using GetObjectResponse got = await s3.GetObjectAsync(get);
            string hash = Convert.ToHexString(await SHA256.HashDataAsync(got.ResponseStream));
            lines.Add($"{listed.Key} {got.ETag} {got.TagCount} {got.ServerSideEncryptionMethod} {hash}");
        }

        return [.. lines];
    }

    /// <summary>Deletes all versions permanently.</summary>
    public static async Task EraseAsync(AmazonS3Client s3, string bucket) => await SourceObjects.EachAsync(
        await StoreComparison.ListAsync(s3, bucket), version => s3.DeleteObjectAsync(bucket, version.Key, version.VersionId));

    /// <summary>Waits for the next second, whose start shows all earlier writes and no later ones.</summary>
    public static async Task<DateTimeOffset> NextSecondAsync()
    {
        var next = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1);
        await Wait.UntilAsync(() => DateTimeOffset.UtcNow > next, Administrator.Limit, "a new second");
        return next;
    }

    public static string AliasOf(string bucket, DateTimeOffset at)
        => RewindAlias.Format(bucket, 0, isDeleted: false, at.ToUnixTimeSeconds());

    private static (ServerSideEncryptionCustomerMethod?, string?) KeyOf(string key)
        => key.StartsWith(SseC, StringComparison.Ordinal) ? (ServerSideEncryptionCustomerMethod.AES256, CustomerKey) : default;
}
