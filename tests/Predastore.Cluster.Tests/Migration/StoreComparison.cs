using System.Collections.Concurrent;
using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>Compares a bucket of two stores field by field, as the AWS SDK sees them.</summary>
internal static class StoreComparison
{
    /// <param name="old">The source.</param>
    /// <param name="here">The cluster.</param>
    /// <param name="bucket">Of both.</param>
    /// <param name="hasVersions">False for a source without versions and tags.</param>
    /// <returns>How many versions and markers each has.</returns>
    public static async Task<int> RequireSameAsync(
        AmazonS3Client old, AmazonS3Client here, string bucket, bool hasVersions = true)
    {
        List<S3ObjectVersion> there = await ListAsync(old, bucket, hasVersions);
        Assert.NotEmpty(there);
        Assert.Equal(there.Select(LineOf), (await ListAsync(here, bucket, hasVersions)).Select(LineOf), StringComparer.Ordinal);
        if (hasVersions)
            Assert.Equal(await SettingsAsync(old, bucket), await SettingsAsync(here, bucket));
        var differences = new ConcurrentQueue<string>();
        await SourceObjects.EachAsync(there.Where(version => version.IsDeleteMarker != true), async version =>
        {
            string[] both = await Task.WhenAll(FieldsAsync(old, bucket, version), FieldsAsync(here, bucket, version));
            if (both[0] != both[1])
                differences.Enqueue($"{LineOf(version)}\n  old  {both[0]}\n  here {both[1]}");
        });
        Assert.True(differences.IsEmpty, $"{differences.Count} differ:\n{string.Join('\n', differences.Take(5))}");
        return there.Count;
    }

    public static async Task<List<S3ObjectVersion>> ListAsync(AmazonS3Client s3, string bucket, bool hasVersions = true)
        => hasVersions
        ? await s3.Paginators.ListVersions(new ListVersionsRequest { BucketName = bucket }).Responses
            .SelectMany(page => page.Versions ?? []).ToListAsync()
        : await s3.Paginators.ListObjectsV2(new ListObjectsV2Request { BucketName = bucket }).S3Objects
            .Select(one =>
                new S3ObjectVersion { Key = one.Key, ETag = one.ETag, Size = one.Size, LastModified = one.LastModified })
            .ToListAsync();

    private static string LineOf(S3ObjectVersion one) => $"{one.Key} {one.VersionId} {one.IsLatest} {one.LastModified:O} "
        + (one.IsDeleteMarker == true ? "marker" : $"{one.Size} {one.ETag}");

    private static async Task<string> SettingsAsync(AmazonS3Client s3, string bucket)
    {
        string versioning = (await s3.GetBucketVersioningAsync(bucket)).VersioningConfig.Status;
        try
        {
            ObjectLockConfiguration? locks = (await s3.GetObjectLockConfigurationAsync(new() { BucketName = bucket }))
                .ObjectLockConfiguration;
            DefaultRetention? rule = locks?.Rule?.DefaultRetention;
            return $"{versioning} {locks?.ObjectLockEnabled} {rule?.Mode} {rule?.Days}".Trim();
        }
        catch (AmazonS3Exception error) when (error.ErrorCode == "ObjectLockConfigurationNotFoundError")
        {
            return versioning;
        }
    }

    private static async Task<string> FieldsAsync(AmazonS3Client s3, string bucket, S3ObjectVersion version)
    {
        using GetObjectResponse got = await s3.GetObjectAsync(new GetObjectRequest
        {
            BucketName = bucket,
            Key = version.Key,
            VersionId = version.VersionId,
            ChecksumMode = ChecksumMode.ENABLED,
        });
        string bytes = Convert.ToHexString(await SHA256.HashDataAsync(got.ResponseStream));
        List<Tag> tags = got.TagCount > 0
            ? (await s3.GetObjectTaggingAsync(new() { BucketName = bucket, Key = version.Key, VersionId = version.VersionId }))
                .Tagging
            : [];
        object?[] fields =
        [
            bytes, got.ETag, $"{got.LastModified:u}", got.ContentLength, got.Headers.ContentType, got.Headers.ContentEncoding,
            got.Headers.CacheControl, got.Headers.ContentDisposition, got.Headers["Content-Language"], got.ExpiresString,
            got.ChecksumCRC32, got.ChecksumSHA256, got.ObjectLockMode, $"{got.ObjectLockRetainUntilDate:o}",
            got.ObjectLockLegalHoldStatus,
            .. got.Metadata.Keys.Select(name => $"{name.ToLowerInvariant()}={got.Metadata[name]}").Order(),
            .. tags.Select(tag => $"{tag.Key}={tag.Value}").Order(),
        ];
        return string.Join(" | ", fields);
    }
}
