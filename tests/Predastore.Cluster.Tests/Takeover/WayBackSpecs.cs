using System.Net;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Without consent, nothing changes MinIO's files.</summary>
public sealed class WayBackSpecs
{
    [SkippableFact]
    [Trait("Tier", "Gate")]
    public Task MinIO_should_serve_its_former_inventory_after_reads_writes_and_kills() => GoBackAsync(MinioLayout.Newest, 1);

    [SkippableFact]
    public Task MinIO_of_2023_should_serve_its_former_inventory() => GoBackAsync(MinioLayout.Of2023, 1);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Four_hosts_of_MinIO_should_serve_their_former_inventory() => GoBackAsync(MinioLayout.Newest, 4);

    private static async Task GoBackAsync(string release, int hosts)
    {
        using var lab = new TakeoverLab(new MinioLayout(hosts) { Release = release });
        List<string> expected = [];
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await FillAsync(minio, old);
            expected = await InventoryAsync(old);
        });
        List<string> files = lab.Drives.Fingerprints();

        await lab.StartAsync();
        await lab.Hosts.KillAllAsync();
        await lab.StartAsync();
        StoreComparison.RequireSame(expected, await InventoryAsync(lab.S3));
        await lab.S3.PutAsync("plain", "size/300001", Noise(500_000));
        await lab.S3.DeleteObjectAsync("plain", "parts");
        await lab.S3.DeleteObjectAsync("history", "shared");
        await lab.PrepareConsentAsync();
        Assert.Contains("dry run", await lab.AdminAsync("migrate reclaim --all --dry-run"));
        Assert.Contains("--yes", await lab.RefusedAsync("migrate reclaim --all"));
        await lab.Hosts.KillAllAsync();
        await lab.StartAsync();

        // Even a finished copy leaves them.
        await lab.AdminAsync("migrate finish --remote minio-volume --bucket packed --wait");
        Assert.All((await lab.StatusAsync()).Buckets, bucket => Assert.Null(bucket.Reclaim));
        await lab.Hosts.KillAllAsync();

        StoreComparison.RequireSame(files, lab.Drives.Fingerprints());
        await lab.WithMinioAsync(async (_, old) =>
        {
            Assert.Equal(Buckets, (await old.ListBucketsAsync()).Buckets.Select(bucket => bucket.BucketName));
            List<string>? found = null;
            await Wait.UntilAsync(
                async () => (found = await TryInventoryAsync(old)) is not null, ServerHosts.Limit, "MinIO reads all its objects");
            StoreComparison.RequireSame(expected, found!);
        });
    }

    // The hosts of a MinIO report their own drives as online before they have connected to those of the others.
    private static async Task<List<string>?> TryInventoryAsync(AmazonS3Client minio)
    {
        try
        {
            return await InventoryAsync(minio);
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.ServiceUnavailable)
        {
            return null;
        }
    }
}
