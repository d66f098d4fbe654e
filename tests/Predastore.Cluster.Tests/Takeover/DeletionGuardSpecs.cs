using Amazon.S3;
using Predastore.Cluster.Tests.Migration;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Each of these faults alone keeps MinIO's files, although an administrator has consented.</summary>
public sealed class DeletionGuardSpecs
{
    private const string Bucket = "files";

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    public async Task Missing_shard_a_hold_and_a_start_of_MinIO_should_each_prevent_deletion(string release)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        lab.Hosts.Logs.ExpectDiskErrors();
        List<string> expected = [];
        await lab.WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync(Bucket);
            await old.PutAsync(Bucket, "key", Noise(MiB));
            expected = await InventoryAsync(old, Bucket);
        });
        List<string> files = lab.Drives.FilesOf(Bucket);
        await lab.StartAsync();
        await lab.UntilAsync(bucket => bucket is { Listed: true, Verifying: false, VersionsLeft: 0 });
        Assert.Contains("confirm-saved", await lab.RefusedAsync("migrate reclaim --all --yes"));
        await lab.PrepareConsentAsync();

        Directory.Move(lab.Drives[4, MinioDrives.Store], lab.Hosts.PathOf("away"));
        await lab.Hosts.KillAllAsync();
        await File.WriteAllTextAsync(lab.Drives[4, MinioDrives.Store], "nothing can be written here");
        await lab.StartAsync();
        await lab.AdminAsync("migrate reclaim --all --yes");
        await lab.UntilAsync(bucket => bucket.Reclaim is { Kept: 1 });
        Assert.Contains("shard", await lab.AdminAsync("migrate report"));
        Assert.Equal(files, lab.Drives.FilesOf(Bucket));

        await lab.Hosts.KillAllAsync();
        File.Delete(lab.Drives[4, MinioDrives.Store]);
        Directory.Move(lab.Hosts.PathOf("away"), lab.Drives[4, MinioDrives.Store]);
        await lab.Hosts.Admin.RunAsync(["recover", "--yes", .. lab.Volumes]);
        await lab.StartAsync();
        await lab.AdminAsync("recovery resume");
        Assert.True((await lab.StatusAsync()).Buckets.Single().Reclaim!.Stopped);
        await lab.AdminAsync("migrate reclaim --all --yes");
        await lab.UntilAsync(bucket => bucket.Reclaim?.Waits?.Contains("hold") == true);
        Assert.Equal(files, lab.Drives.FilesOf(Bucket));

        await lab.Hosts.KillAllAsync();
        await lab.WithMinioAsync(async (_, old) => Assert.Empty((await old.ListBucketsAsync()).Buckets ?? []));
        await lab.StartAsync();
        await lab.AdminAsync("recovery release-shards --yes");
        await lab.UntilAsync(bucket => bucket.Reclaim?.Waits?.Contains("MinIO has run") == true);
        Assert.Contains("--accept-minio-start", await lab.RefusedAsync("migrate reclaim --all --yes"));
        Assert.Equal(files, lab.Drives.FilesOf(Bucket));

        await lab.AdminAsync("migrate reclaim --all --yes --accept-minio-start");
        await lab.ConvertedAsync();
        Assert.Empty(lab.Drives.FilesOf(Bucket));
        StoreComparison.RequireSame(expected, await InventoryAsync(lab.S3, Bucket));
    }

    // Each shard passes its bitrot check, and the decoded bytes are wrong every time.
    [SkippableFact]
    public Task Shards_in_the_wrong_order_should_prevent_deletion() => RequireKeptAsync(MinioLayout.Newest, lab =>
    {
        foreach (string part in Directory.GetFiles(lab.Drives[1, Bucket], "part.*", SearchOption.AllDirectories))
        {
            string[] all = [.. lab.Drives.Numbers.Select(drive => lab.Drives[drive, Path.GetRelativePath(lab.Drives[1], part)])];
            byte[][] shards = Array.ConvertAll(all, File.ReadAllBytes);
            foreach ((int index, string file) in all.Index())
                File.WriteAllBytes(file, shards[(index + 1) % all.Length]);
        }
    });

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public Task Planted_decoding_bug_should_prevent_deletion(string release)
    {
        string? program = Environment.GetEnvironmentVariable("S3D_PLANTED_PROGRAM");
        Skip.If(program is null, "it needs a build with planted bugs: scripts/test.sh --long makes one");
        return RequireKeptAsync(
            release, lab => (lab.Program, lab.Hosts.Variables["PLANTED_BUG"]) = (program, "MinioShardsSwapped"));
    }

    private static async Task RequireKeptAsync(string release, Action<TakeoverLab> breakDecoding)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        await lab.WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync(Bucket);
            await old.PutAsync(Bucket, "with an ETag", Noise(MiB));
            await old.PutAsync(Bucket, "compressed.txt", Noise(MiB));
            await old.PutAsync(
                Bucket, "encrypted", Noise(MiB), put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256);
            await old.InPartsAsync(Bucket, "parts", [1, 2]);

            // It keeps the ETag of the parts, but has only one, so nothing proves its bytes.
            await old.InPartsAsync(Bucket, "source", [1, 2]);
            await old.CopyObjectAsync(Bucket, "source", Bucket, "copy");
        });
        breakDecoding(lab);
        List<string> files = lab.Drives.FilesOf(Bucket);

        await lab.StartAsync();
        await lab.PrepareConsentAsync();
        await lab.AdminAsync("migrate reclaim --all --yes --keep-unreadable");

        await lab.UntilAsync(bucket => bucket.Stuck && bucket.Failing + bucket.Reclaim!.Kept == 6);
        Assert.Equal(files, lab.Drives.FilesOf(Bucket));
    }
}
