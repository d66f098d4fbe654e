using System.Net;
using System.Security.Cryptography;
using System.Text;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Lifecycle;

/// <summary>Lifecycle rules on a node whose days last a second.</summary>
public sealed class ExpirySpecs(ITestOutputHelper output)
{
    private const string Bucket = "expiring";

    // No SDK for .NET writes a filter with two prefixes, so the test sends the rules without a signature.
    private const string Policy = $$$"""
        {"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:PutLifecycleConfiguration",
          "Resource": "arn:aws:s3:::{{{Bucket}}}"}}
        """;

    [Fact]
    public async Task Filter_with_two_prefixes_should_delete_nothing_outside_of_either()
    {
        var shape = new ClusterShape(1, 2, 1) { DisksPerNode = 3, S3Settings = "lifecycle_day_seconds = 1" };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            AmazonS3Client s3 = cluster.Client();
            await s3.PutBucketAsync(Bucket);
            await s3.PutBucketPolicyAsync(Bucket, Policy);
            foreach (string key in (string[])["kept", "tall", "tmp/old"])
                await s3.PutObjectAsync(new() { BucketName = Bucket, Key = key, ContentBody = key });

            Assert.Equal(HttpStatusCode.OK, await PutRuleAsync(cluster, outerPrefix: "t"));
            await Wait.UntilAsync(
                async () => !(await KeysAsync(s3)).Contains("tmp/old"), TimeSpan.FromSeconds(60), "tmp/old has expired");

            Assert.Equal(["kept", "tall"], await KeysAsync(s3));
            Assert.Equal(HttpStatusCode.BadRequest, await PutRuleAsync(cluster, outerPrefix: ""));
        });
    }

    private static async Task<string[]> KeysAsync(AmazonS3Client s3)
        => [.. (await s3.ListObjectsV2Async(new() { BucketName = Bucket })).S3Objects?.Select(found => found.Key) ?? []];

    private static async Task<HttpStatusCode> PutRuleAsync(ServerHosts cluster, string outerPrefix)
    {
        byte[] document = Encoding.UTF8.GetBytes($"""
            <LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>
              <Filter><Prefix>{outerPrefix}</Prefix><And><Prefix>tmp/</Prefix></And></Filter>
            </Rule></LifecycleConfiguration>
            """);
        using var content = new ByteArrayContent(document);
        content.Headers.Add("x-amz-checksum-sha256", Convert.ToBase64String(SHA256.HashData(document)));
        using HttpResponseMessage answer = await cluster.Http()
            .PutAsync(new Uri($"/{Bucket}?lifecycle", UriKind.Relative), content);
        return answer.StatusCode;
    }
}
