using System.Text.RegularExpressions;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>
/// Other features, and MinIO itself, meet a conversion. A second copy does not fit, so nothing is copied early.
/// </summary>
public sealed class TakeoverMistakeSpecs
{
    private const string Bucket = "files", Last = "k29";

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Commands_that_would_strand_objects_should_be_refused()
    {
        using TakeoverLab lab = await StartAsync();
        Assert.Contains("--encryption-key-file", lab.Hosts.LogOf(1));
        await lab.LimitAsync("1KiB");
        await lab.AdminAsync("migrate reclaim --all --yes");
        Administrator.Replace(lab.Hosts.PathOf("secret"), [.. "any secret"u8]);
        string key = $"--key-id any --secret-file {lab.Hosts.PathOf("secret")}";

        Assert.Contains("being converted", await lab.RefusedAsync("migrate cancel --remote minio-volume --force"));
        Assert.Contains("MinIO's format", await lab.RefusedAsync("disk replace --id 2 --by 3"));
        Assert.Contains(
            TakeoverLab.Flag, await lab.RefusedAsync($"remote set --name minio-volume --address https://127.0.0.1:1 {key}"));

        Assert.Equal(Body(29), await lab.S3.BytesAsync(Bucket, Last));
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Long")]
    public async Task Restored_backup_should_not_release_converted_objects(bool isFromTheMiddle)
    {
        using TakeoverLab lab = await StartAsync();
        string repository = lab.Hosts.PathOf("repository");
        await lab.LimitAsync("2MiB");
        if (isFromTheMiddle)
        {
            await lab.AdminAsync("migrate reclaim --all --yes");
            await lab.UntilAsync(bucket => bucket.Reclaim!.Keys > 0);
        }

        await lab.AdminAsync($"backup --repository {repository}");
        await lab.LimitAsync("none");
        await lab.AdminAsync("migrate reclaim --all --yes");
        await lab.ConvertedAsync();
        await lab.Hosts.StopAsync(1);

        string[] restore = ["recover", .. lab.Volumes, "--from", repository, "--source", "backup", "--yes"];
        Assert.Contains("could not be recovered", (await lab.Hosts.Admin.TryAsync(restore)).Error);
        await lab.StartAsync();
        await lab.Hosts.StatusAsync(1, status => status.Warns("older than the conversion"));
        Assert.Contains("s3d recover", await lab.RefusedAsync("recovery release-shards --yes"));
        await lab.Hosts.StopAsync(1);

        string sources = await lab.Hosts.Admin.RunAsync(["recover", .. lab.Volumes, "--dry-run"]);
        string newer = Regex.Match(sources, @"set-aside-[^\s:/]+").Value;
        await lab.Hosts.Admin.RunAsync(["recover", .. lab.Volumes, "--source", newer, "--yes"]);
        await lab.StartAsync();
        await SourceObjects.EachAsync(Enumerable.Range(0, 30), async number =>
            Assert.Equal(Body(number), await lab.S3.BytesAsync(Bucket, $"k{number:00}")));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task What_MinIO_writes_during_a_takeover_should_be_imported_or_reported()
    {
        using TakeoverLab lab = await StartAsync();
        await WithMinioAsync(lab, old => old.WriteAsync(Bucket, Last, "newer"));
        await lab.LimitAsync("2MiB");
        await lab.AdminAsync("migrate reclaim --all --yes --accept-minio-start --keep-unreadable");
        await lab.UntilAsync(bucket => bucket.Reclaim!.Keys > 0);
        await WithMinioAsync(lab, async old =>
        {
            await old.PutBucketAsync(Bucket);
            await old.WriteAsync(Bucket, "second", "in another bucket of that name");
        });

        await lab.LimitAsync("none");
        await lab.AdminAsync("migrate reclaim --all --yes --accept-minio-start");

        await lab.UntilAsync(bucket => bucket.Stuck);
        Assert.Equal("newer", await lab.S3.TextAsync(Bucket, Last));
        Assert.Contains("created this bucket again", await lab.AdminAsync("migrate report"));
        Assert.Equal(["1 second/xl.meta", $"1 {Last}/xl.meta"], lab.Drives.FilesOf(Bucket).Where(file => file[0] == '1'));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Uncopied_version_that_loses_its_quorum_should_keep_its_other_files()
    {
        using TakeoverLab lab = await StartAsync();
        int[] drives = [1, 2, 3];
        foreach (int drive in drives)
            File.Move(lab.Drives[drive, $"{Bucket}/{Last}/xl.meta"], lab.Hosts.PathOf($"meta{drive}"));

        await lab.AdminAsync("migrate reclaim --all --yes --keep-unreadable");
        await lab.UntilAsync(bucket => bucket.Stuck);

        Assert.Equal(5, lab.Drives.FilesOf(Bucket).Count);
        foreach (int drive in drives)
            File.Move(lab.Hosts.PathOf($"meta{drive}"), lab.Drives[drive, $"{MinioDrives.Reclaiming}/{Bucket}/{Last}/xl.meta"]);
        Assert.Equal(Body(29), await lab.S3.BytesAsync(Bucket, Last));
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Second_store_should_not_convert_the_same_bucket()
    {
        using TakeoverLab lab = await StartAsync();
        await SwapStoresAsync();
        await lab.StartAsync();
        await lab.PrepareConsentAsync();
        await lab.LimitAsync("2MiB");
        await lab.AdminAsync("migrate reclaim --all --yes");
        await lab.UntilAsync(bucket => bucket.Reclaim!.Keys > 0);

        await SwapStoresAsync();
        await lab.StartAsync();

        Assert.Contains("another store", await lab.RefusedAsync("migrate reclaim --all --yes --keep-unreadable"));

        async Task SwapStoresAsync()
        {
            await lab.Hosts.StopAsync(1);
            foreach (int drive in lab.Drives.Numbers)
            {
                (string store, string other) = (lab.Drives[drive, MinioDrives.Store], lab.Drives[drive, ".other"]);
                Directory.Move(store, $"{other}.next");
                if (Directory.Exists(other))
                    Directory.Move(other, store);
                Directory.Move($"{other}.next", other);
            }
        }
    }

    private static byte[] Body(int number) => Noise(4 * MiB, number);

    private static async Task WithMinioAsync(TakeoverLab lab, Func<AmazonS3Client, Task> use)
    {
        await lab.Hosts.StopAsync(1);
        await lab.WithMinioAsync((_, old) => use(old));
        await lab.StartAsync();
    }

    private static Task<TakeoverLab> StartAsync() => TakeoverLab.PrepareAsync(new MinioLayout { DriveMiB = 100 }, async lab =>
    {
        await lab.WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync(Bucket);
            await SourceObjects.EachAsync(Enumerable.Range(0, 30), number => old.PutAsync(Bucket, $"k{number:00}", Body(number)));
        });
        await lab.StartAsync();
        await lab.PrepareConsentAsync();
    });
}
