using System.Text;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Takeover;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Migration;

/// <summary>A migration from a running MinIO that shares its drives, and fills more than half of them.</summary>
public sealed class OnlineReclaimSpecs
{
    private const string Hidden = ".predastore", Reclaim = "migrate reclaim --remote old --all --yes";

    private static readonly string[] Kinds = ["history", "large", "vault"];

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Migration_that_does_not_fit_should_say_so_leave_room_and_end_after_the_consent()
    {
        using var lab = new TakeoverLab(new MinioLayout { DriveMiB = 200 });
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await Task.WhenAll(SourceObjects.HistoryAsync(old, "history", 60), SourceObjects.LockedAsync(old, "vault", 12),
                old.PutBucketAsync("large"));
            await SourceObjects.EachAsync(
                Enumerable.Range(0, 55), number => old.PutAsync("large", $"{number}", Noise(4 * MiB, number)));
            List<string> expected = await InventoryAsync(old, Kinds);

            // MinIO lists the second key only once the first is gone.
            await old.PutBucketAsync("nested");
            await old.WriteAsync("nested", "report", "listed");
            await old.WriteAsync("nested", "report/2025", "unlisted");

            await StartMigrationAsync(lab, minio);
            await lab.UntilAsync(bucket => bucket.Listed);
            Assert.Contains("migrate reclaim", (await lab.StatusAsync()).Space!.Problem);
            Assert.Contains("cut", await lab.RefusedAsync(Reclaim));
            await lab.AdminAsync("migrate cutover --remote old --force");
            await lab.UntilAsync(bucket => !bucket.Verifying);
            await lab.S3.PutAsync("nested", "new", Noise(2 * MiB));
            StoreComparison.RequireSame(expected, await InventoryAsync(old, Kinds));

            await old.WriteAsync("nested", "late", "written after the cutover");
            await lab.AdminAsync(Reclaim);

            // MinIO would empty its trash only every five minutes.
            await lab.UntilAsync(bucket =>
            {
                foreach (string trash in lab.Drives.All.SelectMany(
                    drive => Directory.GetDirectories($"{drive}/{MinioDrives.Own}/tmp/.trash")))
                    Directory.Delete(trash, recursive: true);
                return bucket is { Phase: "done" } or { Bucket: "vault", Stuck: true };
            });

            StoreComparison.RequireSame(expected, await InventoryAsync(lab.S3, Kinds));
            Assert.Equal("unlisted", await lab.S3.TextAsync("nested", "report/2025"));
            Assert.Equal("written after the cutover", await lab.S3.TextAsync("nested", "late"));
            Assert.Empty(((string[])["history", "large", "nested"]).SelectMany(lab.Drives.FilesOf));
            Assert.NotEmpty(await StoreComparison.ListAsync(old, "vault"));
            Assert.Contains("vault/k1", await lab.AdminAsync("migrate report"));
        });
    }

    // They delete "report/2025" together with "report".
    [SkippableTheory]
    [InlineData(MinioLayout.Of2023)]
    [InlineData("minio-2024")]
    public async Task Older_release_should_be_refused(string release)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await old.PutBucketAsync("nested");
            await old.WriteAsync("nested", "report", "listed");
            await CutOverAsync(lab, minio);

            Assert.Contains("Upgrade MinIO to 2024-12-18", await lab.RefusedAsync(Reclaim));
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Late_overwrite_with_an_earlier_time_should_be_kept()
    {
        using var lab = new TakeoverLab(new MinioLayout());
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await old.PutBucketAsync("files");
            await old.WriteAsync("files", "key", "first");
            await CutOverAsync(lab, minio);
            await lab.UntilAsync(bucket => bucket is { VersionsLeft: 0, Unchecked: 0 });
            await old.WriteAsync("files", "key", "late", put => put.Headers["X-Minio-Source-Mtime"] = "2020-01-01T00:00:00Z");

            await lab.AdminAsync(Reclaim);

            await lab.UntilAsync(bucket => bucket.Reclaim!.Kept == 1);
            Assert.Equal(("late", "first"), (await old.TextAsync("files", "key"), await lab.S3.TextAsync("files", "key")));
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Consent_should_not_extend_to_another_MinIO()
    {
        using var lab = new TakeoverLab(new MinioLayout());
        using OtherStore other = await OtherStore.MinioAsync();
        await other.CreateBucketAsync("vault");
        using AmazonS3Client stranger = other.Client();
        await stranger.WriteAsync("vault", "own", "text");
        await lab.WithMinioAsync(async (minio, old) =>
        {
            // The locks keep the migration open.
            await SourceObjects.LockedAsync(old, "vault", 4);
            await CutOverAsync(lab, minio);
            await lab.AdminAsync(Reclaim);
            await lab.UntilAsync(bucket => bucket.Stuck);
        });

        await SetRemoteAsync(lab, other);
        await lab.AdminAsync("migrate finish --remote old");

        await lab.UntilAsync(bucket => bucket.Reclaim!.Waits?.Contains("another MinIO") == true);
        Assert.Contains("another MinIO", await lab.RefusedAsync(Reclaim));
        Assert.Equal("text", await stranger.TextAsync("vault", "own"));
    }

    private static Task<string> SetRemoteAsync(TakeoverLab lab, OtherStore minio)
    {
        Administrator.Replace(lab.Hosts.PathOf("secret"), Encoding.UTF8.GetBytes(minio.Secret));
        string key = $"--key-id {minio.KeyId} --secret-file {lab.Hosts.PathOf("secret")}";
        return lab.AdminAsync($"remote set --name old --address {minio.Url} --plain-http {key}");
    }

    private static async Task StartMigrationAsync(TakeoverLab lab, OtherStore minio)
    {
        lab.Hosts.Start(1, [.. lab.Drives.All.Select(drive => Path.Join(drive, Hidden))]);
        await lab.Hosts.WaitReadyAsync();
        await lab.ConfirmKeyAsync(Hidden);
        await SetRemoteAsync(lab, minio);
        await lab.AdminAsync("migrate start --remote old --no-users");
    }

    private static async Task CutOverAsync(TakeoverLab lab, OtherStore minio)
    {
        await StartMigrationAsync(lab, minio);
        await lab.AdminAsync("migrate cutover --remote old --force");
        await lab.UntilAsync(bucket => bucket is { Listed: true, Verifying: false });
    }
}
