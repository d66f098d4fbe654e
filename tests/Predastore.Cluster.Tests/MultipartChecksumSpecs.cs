using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests;

/// <summary>Checksums of multipart uploads, as the AWS SDK sends and verifies them.</summary>
[Collection(SharedCluster.Name)]
public sealed class MultipartChecksumSpecs(SharedCluster shared)
{
    private const int PartBytes = 5 << 20;

    private ServerHosts Cluster => shared.Cluster;

    [Theory]
    [InlineData("CRC32", "FULL_OBJECT")]
    [InlineData("CRC32", "COMPOSITE")]
    [InlineData("SHA256", "COMPOSITE")]
    public Task Checksum_of_a_multipart_object_should_be_what_the_sdk_computes(string algorithm, string type) => Cluster.RunAsync(async () =>
    {
        AmazonS3Client s3 = Cluster.Client(1);
        string bucket = $"sums-{algorithm}-{type}".ToLowerInvariant().Replace('_', '-');
        await s3.PutBucketAsync(bucket);
        string upload = (await s3.InitiateMultipartUploadAsync(new InitiateMultipartUploadRequest
        {
            BucketName = bucket, Key = "k", ChecksumAlgorithm = new ChecksumAlgorithm(algorithm), ChecksumType = new ChecksumType(type),
        })).UploadId;
        var parts = new List<PartETag>();
        byte[] body = new byte[PartBytes + 1000];
        new Random(1).NextBytes(body);
        foreach ((int number, byte[] bytes) in new[] { (1, body[..PartBytes]), (2, body[PartBytes..]) })
        {
            parts.Add(new PartETag(await s3.UploadPartAsync(new UploadPartRequest
            {
                BucketName = bucket, Key = "k", UploadId = upload, PartNumber = number, InputStream = new MemoryStream(bytes),
                ChecksumAlgorithm = new ChecksumAlgorithm(algorithm),
            })));
        }

        await s3.CompleteMultipartUploadAsync(new CompleteMultipartUploadRequest
        {
            BucketName = bucket, Key = "k", UploadId = upload, PartETags = parts, ChecksumType = new ChecksumType(type),
        });

        // The SDK verifies a full-object checksum as it reads, and throws if it differs.
        using GetObjectResponse got = await s3.GetObjectAsync(new GetObjectRequest { BucketName = bucket, Key = "k", ChecksumMode = ChecksumMode.ENABLED });
        using var copy = new MemoryStream();
        await got.ResponseStream.CopyToAsync(copy);
        Assert.Equal(body, copy.ToArray());
        Assert.Equal(type, got.ChecksumType.Value);
    });
}
