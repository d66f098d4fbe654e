using Amazon.S3;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.RewindInterop;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.Quotas;
using Xunit.Abstractions;
using static Predastore.Cluster.Tests.Harness.ClusterShape;

namespace Predastore.Cluster.Tests.Compression;

/// <summary>Clients and other stores get logical bytes, and copies within a store share the stored ones.</summary>
public sealed class CompressedTransferSpecs(ITestOutputHelper output)
{
    private const string Bucket = "logs";

    [Fact]
    public Task Clients_replicas_and_migrations_should_get_logical_bytes() => TwoSites.RunAsync(One, output, async sites =>
    {
        (Site source, Site target) = (sites.Here, sites.There);
        await source.AdminAsync("rewind set --default --keep 2d");
        await target.AdminAsync("compression set --mode off");
        await sites.LinkAsync(Bucket);
        await WriteWithEventsAndQuotaAsync(source);
        StoreUsage usage = await UsageAsync(source);
        TextObjects.ExpectCompressed(usage);
        Assert.Matches(@"6\.5 MiB logical, 1\.\d MiB stored. Compression saves .*\(7\d\s+%\)", await source.AdminAsync("usage"));

        await source.DrainAsync();
        await TextObjects.ExpectAsync(target.S3, Bucket);
        Assert.Equal(new(TextObjects.Bytes, TextObjects.Bytes, 0), await UsageAsync(target));

        await CopyRenameAndRestoreAsync(source);
        Assert.Equal(usage, await UsageAsync(source));

        await target.AdminAsync("compression set --mode on");
        await target.MigrateAsync(source, "copies");
        await target.AdminAsync("migrate cutover --remote old");
        await target.AdminAsync("migrate finish --remote old --wait");
        await TextObjects.ExpectAsync(target.S3, "copies");
        Assert.Equal(usage.SavedBytes, (await UsageAsync(target)).SavedBytes);

        await WriteWithOwnKeysAsync(source.S3, "clone");
        Assert.Equal(usage.SavedBytes, (await UsageAsync(source)).SavedBytes);
    });

    [Fact]
    public Task Standby_should_apply_its_own_setting() => TwoSites.RunAsync(One, output, async sites =>
    {
        await sites.Here.AdminAsync("compression set --mode off");
        await sites.Here.BucketAsync(Bucket);
        await TextObjects.WriteAsync(sites.Here.S3, Bucket);
        await sites.JoinAsync();

        await TextObjects.ExpectAsync(sites.There.S3, Bucket);
        TextObjects.ExpectCompressed(await UsageAsync(sites.There));
        Assert.Equal(0, (await UsageAsync(sites.Here)).SavedBytes);
        await sites.Here.VerifyAsync();
    });

    private static async Task<StoreUsage> UsageAsync(Site site) => TextObjects.UsageIn(await site.AdminAsync("usage --json"));

    private static async Task WriteWithEventsAndQuotaAsync(Site site)
    {
        await using Receiver receiver = await Receiver.StartAsync("webhook");
        var admin = new ClusterAdmin(site.Cluster);
        await admin.UsageAsync();
        await admin.SetAsync(new TargetChange(receiver.Target));
        await admin.NotifyAsync(Bucket, "webhook");
        await admin.SetAsync(new QuotaChange(Bucket, Bytes: TextObjects.Bytes + 10_000));
        await TextObjects.WriteAsync(site.S3, Bucket);
        await TextObjects.ExpectAsync(site.S3, Bucket);

        var refused = await Assert.ThrowsAnyAsync<AmazonS3Exception>(() => site.S3.WriteAsync(Bucket, "k", new('x', 10_001)));
        Assert.Equal("QuotaExceeded", refused.ErrorCode);
        await admin.WaitForAsync("webhook", status => status.Waiting == 0);
        Assert.Equal(
            TextObjects.Bodies.Select(one => $"{one.Key} {one.Value.Length}"),
            (await receiver.ReadAsync()).Select(one => $"{one.Key} {one.Size}").Distinct().Order());
    }

    private static async Task CopyRenameAndRestoreAsync(Site site)
    {
        await site.BucketAsync("copies", versioned: false);
        foreach (string key in TextObjects.Bodies.Keys)
        {
            await site.S3.CopyObjectAsync(Bucket, key, "copies", "temporary");
            await site.S3.RenameObjectAsync(new() { BucketName = "copies", Key = key, RenameSource = "temporary" });
        }

        DateTimeOffset at = await MixedObjects.NextSecondAsync();
        await MixedObjects.EraseAsync(site.S3, "copies");
        await site.AdminAsync($"rewind restore --bucket copies --at {at:s}Z --to clone --yes");
        await site.AdminAsync($"rewind restore --bucket copies --at {at:s}Z --yes");
        await TextObjects.ExpectAsync(site.S3, "clone");
        await TextObjects.ExpectAsync(site.S3, "copies");
    }

    private static async Task WriteWithOwnKeysAsync(AmazonS3Client s3, string bucket)
    {
        string text = new('x', 300_000), key = Convert.ToBase64String(new byte[32]);
        await s3.WriteAsync(bucket, "sse-kms", text, put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AWSKMS);
        await s3.WriteAsync(bucket, "sse-c", text,
            put => (put.ServerSideEncryptionCustomerMethod, put.ServerSideEncryptionCustomerProvidedKey) = ("AES256", key));
        Assert.Equal(text, await s3.TextAsync(bucket, "sse-kms"));
    }
}
