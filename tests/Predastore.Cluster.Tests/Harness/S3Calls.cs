using System.Net;
using Amazon.S3;
using Amazon.S3.Model;

namespace Predastore.Cluster.Tests.Harness;

internal static class S3Calls
{
    public static async Task<byte[]> BytesAsync(this AmazonS3Client s3, string bucket, string key)
    {
        using GetObjectResponse response = await s3.GetObjectAsync(bucket, key);
        using var copy = new MemoryStream();
        await response.ResponseStream.CopyToAsync(copy);
        return copy.ToArray();
    }

    /// <summary>Null for a 404.</summary>
    public static async Task<string?> TextAsync(this AmazonS3Client s3, string bucket, string key, string? version = null)
    {
        try
        {
            using GetObjectResponse got = await s3.GetObjectAsync(bucket, key, version);
            using var reader = new StreamReader(got.ResponseStream);
            return await reader.ReadToEndAsync();
        }
        catch (AmazonS3Exception error) when (error.ErrorCode is "NoSuchKey" or "NoSuchVersion")
        {
            return null;
        }
    }

    /// <summary>False for a 503. Any other error fails the test.</summary>
    public static async Task<bool> TryPutAsync(this AmazonS3Client s3, string bucket, string key, string text = "x")
    {
        try
        {
            await s3.PutObjectAsync(new PutObjectRequest { BucketName = bucket, Key = key, ContentBody = text });
            return true;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            return false;
        }
    }
}
