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
        List<string>[] both =
            await Task.WhenAll(DescribeAsync(old, bucket, hasVersions), DescribeAsync(here, bucket, hasVersions));
        Assert.True(both[0].Count > 1, $"the bucket {bucket} is empty");
        RequireSame(both[0], both[1]);
        return both[0].Count - 1;
    }

    public static void RequireSame(List<string> old, List<string> here)
    {
        string[] differences =
        [
            .. old.Except(here).Take(5).Select(line => $"old  {line}"), .. here.Except(old).Take(5)
                .Select(line => $"here {line}"),
        ];
        Assert.True(differences is [], $"{old.Except(here).Count()} of {old.Count} differ:\n{string.Join('\n', differences)}");
        Assert.Equal(old, here, StringComparer.Ordinal);
    }

    /// <summary>
    /// One line with the settings of a bucket, and one for each version and marker, in the order of its listing.
    /// </summary>
    public static async Task<List<string>> DescribeAsync(AmazonS3Client s3, string bucket, bool hasVersions = true)
    {
        List<S3ObjectVersion> versions = await ListAsync(s3, bucket, hasVersions);
        string[] lines = new string[versions.Count];
        await SourceObjects.EachAsync(versions.Index(), async one => lines[one.Index] = $"{bucket}/{LineOf(one.Item)} "
            + (one.Item.IsDeleteMarker == true ? "" : await FieldsAsync(s3, bucket, one.Item)));
        return [$"{bucket} {(hasVersions ? await SettingsAsync(s3, bucket) : "")}", .. lines];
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
