using System.Text.Json.Nodes;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>Replication between two real stores of one node, set up as the manual says.</summary>
public sealed class ReplicationSpecs(ITestOutputHelper output)
{
    private const string Bucket = "photos", Sealed = "photos-sealed";
    private static readonly string CustomerKey = Convert.ToBase64String([.. Enumerable.Range(1, 32).Select(one => (byte)one)]);

    [Fact]
    public Task Every_kind_of_version_should_arrive_as_it_is()
        => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
        {
            (Site here, Site there) = (sites.Here, sites.There);
            await Task.WhenAll(sites.ConnectAsync("--bucket photos*"), PrepareAsync(here), PrepareAsync(there));
            (string id, string secret) = await here.UserAsync(
                "ann", "s3:PutReplicationConfiguration s3:GetObjectVersionForReplication", "arn:aws:s3:::photos*");
            AmazonS3Client ann = here.Cluster.Client(credentials: new BasicAWSCredentials(id, secret));
            await here.S3.WriteAsync(Bucket, "before the rule", "existing");
            await Assert.ThrowsAsync<AmazonS3Exception>(() => TwoSites.RuleAsync(ann, Bucket));
            await here.AdminAsync($"remote set --name dr --allow {TwoSites.Account}:photos*");
            await Task.WhenAll(TwoSites.RuleAsync(ann, Bucket), TwoSites.RuleAsync(ann, Sealed));

            await Task.WhenAll(WriteAsync(here.S3), WriteSealedAsync(here.S3));
            await here.DrainAsync();

            Assert.Equal(9, await StoreComparison.RequireSameAsync(here.S3, there.S3, Bucket));
            Assert.Equal(await PartsAsync(here.S3), await PartsAsync(there.S3));
            Assert.Equal(await ReadSealedAsync(here.S3), await ReadSealedAsync(there.S3));
            Assert.Equal("COMPLETED", (await here.S3.GetObjectMetadataAsync(Bucket, "parts")).ReplicationStatus);
            Assert.Equal("REPLICA", (await there.S3.GetObjectMetadataAsync(Bucket, "parts")).ReplicationStatus);
            JsonNode accepted = (await there.JsonAsync("remote list"))["accepted"]![0]!;
            Assert.Equal([Bucket, Sealed], accepted["arriving"]!.AsArray().Select(one => (string?)one!["source"]).Order());

            await there.AdminAsync("remote revoke --name main");
            await here.S3.WriteAsync(Bucket, "late", "too late");
            await here.WaitAsync(
                $"replication status --bucket {Bucket}", json => (string?)json["outgoing"]![0]!["error"]?["class"] == "denied");
            Assert.Null(await there.S3.TextAsync(Bucket, "late"));
        });

    private static Task PrepareAsync(Site site) => Task.WhenAll(
        site.S3.PutBucketAsync(new PutBucketRequest { BucketName = Bucket, ObjectLockEnabledForBucket = true }),
        site.BucketAsync(Sealed));

    private static async Task WriteAsync(AmazonS3Client s3)
    {
        await s3.WriteAsync(Bucket, "small", "one", put => put.ChecksumAlgorithm = ChecksumAlgorithm.SHA256);
        await s3.WriteAsync(Bucket, "small", "");
        await s3.DeleteObjectAsync(Bucket, "small");
        await s3.WriteAsync(Bucket, "tagged", new string('t', 300_000), put => put.Metadata["colour"] = "red");
        await s3.PutObjectTaggingAsync(new()
        {
            BucketName = Bucket,
            Key = "tagged",
            Tagging = new() { TagSet = [new Tag { Key = "added", Value = "later" }] },
        });
        await s3.WriteAsync(Bucket, "locked", "kept", put =>
        {
            (put.ChecksumAlgorithm, put.ObjectLockLegalHoldStatus) = (ChecksumAlgorithm.CRC32, ObjectLockLegalHoldStatus.On);
            (put.ObjectLockMode, put.ObjectLockRetainUntilDate) = (ObjectLockMode.Compliance, DateTime.UtcNow.AddDays(1));
        });
        await s3.WriteAsync(Bucket, "kms", "sealed", put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS);
        await s3.InPartsAsync(
            Bucket, "kms parts", [4], begin => begin.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS);
        await s3.InPartsAsync(Bucket, "parts", [1, 2], begin => begin.ChecksumAlgorithm = ChecksumAlgorithm.CRC32);
    }

    private static Task<PutObjectResponse> WriteSealedAsync(AmazonS3Client s3)
        => s3.WriteAsync(Sealed, "own key", new string('s', 300_000), put =>
            (put.ServerSideEncryptionCustomerMethod, put.ServerSideEncryptionCustomerProvidedKey)
                = (ServerSideEncryptionCustomerMethod.AES256, CustomerKey));

    private static async Task<(string, string, DateTime?, string)> ReadSealedAsync(AmazonS3Client s3)
    {
        await Assert.ThrowsAsync<AmazonS3Exception>(() => s3.GetObjectAsync(Sealed, "own key"));
        Assert.Equal(
            ServerSideEncryptionMethod.AWSKMS, (await s3.GetObjectMetadataAsync(Bucket, "kms")).ServerSideEncryptionMethod);
        using GetObjectResponse got = await s3.GetObjectAsync(new GetObjectRequest
        {
            BucketName = Sealed,
            Key = "own key",
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = CustomerKey,
        });
        using var text = new StreamReader(got.ResponseStream);
        return (got.VersionId, got.ETag, got.LastModified, await text.ReadToEndAsync());
    }

    private static async Task<string[]> PartsAsync(AmazonS3Client s3)
    {
        GetObjectAttributesResponse found = await s3.GetObjectAttributesAsync(new()
        {
            BucketName = Bucket,
            Key = "parts",
            ObjectAttributes = [ObjectAttributes.ObjectParts, ObjectAttributes.Checksum],
        });
        Assert.Equal(2, found.ObjectParts.Parts.Count);
        IEnumerable<string> parts = found.ObjectParts.Parts.Select(one => $"{one.PartNumber} {one.Size} {one.ChecksumCRC32}");
        return [found.Checksum.ChecksumCRC32, .. parts];
    }
}
