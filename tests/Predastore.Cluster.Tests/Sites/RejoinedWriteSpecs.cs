using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>The copies that a former primary keeps in a rejoin, with real shards and keys.</summary>
[Trait("Tier", "Full")]
public sealed class RejoinedWriteSpecs(ITestOutputHelper output)
{
    private const string Plain = "plain", Unsent = "unsent";

    [Fact]
    public Task Former_primary_should_decrypt_its_copies() => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
    {
        (Site old, Site now) = (sites.Here, sites.There);
        string large = new('x', 300_000);
        await sites.JoinAsync();
        await old.BucketAsync(Plain, versioned: false);
        await old.S3.WriteAsync(Plain, "creates the KMS key", "", WithKms);
        await TwoSites.CaughtUpAsync(now);
        await now.KillAsync();
        await old.BucketAsync(Unsent);
        await old.S3.WriteAsync(Unsent, "inline", "small");
        await old.S3.WriteAsync(Unsent, "shards", large, WithKms);
        await old.S3.WriteAsync(Plain, "merged", large, WithKms);
        await old.KillAsync();
        await now.StartAsync();
        await now.AdminAsync("site promote --yes");

        await old.StartAsync();
        await now.AdminAsync("site rejoin");
        await TwoSites.CaughtUpAsync(old);
        string found = Assert.Single((await old.S3.ListBucketsAsync()).Buckets, one => one.BucketName != Plain).BucketName;
        Assert.Equal("small", await old.S3.TextAsync(found, "inline"));
        Assert.Equal(large, await old.S3.TextAsync(found, "shards"));
        Assert.Equal(large, await old.S3.TextAsync(Plain, "merged"));
    });

    [Fact]
    public Task Rejoin_should_keep_both_kms_keys_of_one_name_and_apply_a_revocation()
        => TwoSites.RunAsync(ClusterShape.One, output, async sites =>
    {
        (Site old, Site now) = (sites.Here, sites.There);
        await sites.JoinAsync();
        await old.BucketAsync(Plain, versioned: false);
        (string id, string secret) = await old.UserAsync("ann", "s3:*", "*");
        await TwoSites.CaughtUpAsync(now);
        await now.KillAsync();
        await old.S3.WriteAsync(Plain, "before", "old key", WithKms);
        await old.AdminAsync($"key disable --id {id}");
        await old.KillAsync();
        await now.StartAsync();
        await now.AdminAsync("site promote --yes");
        await now.S3.WriteAsync(Plain, "after", "new key", WithKms);

        await old.StartAsync();
        Assert.Contains("It is disabled here too.", await now.AdminAsync("site rejoin"), StringComparison.Ordinal);
        await TwoSites.CaughtUpAsync(old);

        foreach (Site site in new[] { old, now })
        {
            Assert.Contains("aws/s3~", await site.AdminAsync("encryption-key list"), StringComparison.Ordinal);
            Assert.Equal("old key", await site.S3.TextAsync(Plain, "before"));
            Assert.Equal("new key", await site.S3.TextAsync(Plain, "after"));
            using var ann = new AmazonS3Client(id, secret, (AmazonS3Config)site.S3.Config);
            Assert.Equal(
                "InvalidAccessKeyId", (await Assert.ThrowsAsync<AmazonS3Exception>(() => ann.ListBucketsAsync())).ErrorCode);
        }
    });

    private static void WithKms(PutObjectRequest put) => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS;
}
