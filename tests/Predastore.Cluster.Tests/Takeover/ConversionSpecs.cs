using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>Clients see what MinIO had before, during and after the conversion, whatever the state of its drives.</summary>
public sealed class ConversionSpecs
{
    public static TheoryData<string> Releases => [MinioLayout.Newest, MinioLayout.Of2023];

    [SkippableTheory]
    [MemberData(nameof(Releases))]
    public async Task Four_drives_should_keep_every_version(string release)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release, HasTls = true });
        string key = Convert.ToBase64String(Noise(32));
        List<string> expected = [];
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await FillAsync(minio, old);
            await old.PutBucketAsync("customer");
            await old.PutAsync("customer", "own.txt", Prose(MiB), put =>
                (put.ServerSideEncryptionCustomerMethod, put.ServerSideEncryptionCustomerProvidedKey) = ("AES256", key));
            expected = await InventoryAsync(old);
        });

        await lab.StartLimitedAsync();
        await ConvertAsync(lab, expected);

        // Its files stay until a client supplies the key.
        Assert.Equal(8, lab.Drives.FilesOf("customer").Count);
        await lab.AdminAsync("migrate reclaim --bucket customer --yes --keep-unreadable");
        await RequireCustomerObjectAsync();
        await lab.ConvertedAsync("customer");
        Assert.Empty(lab.Drives.FilesOf("customer"));
        await RequireCustomerObjectAsync();

        async Task RequireCustomerObjectAsync()
        {
            using GetObjectResponse got = await lab.S3.GetObjectAsync(new GetObjectRequest
            {
                BucketName = "customer",
                Key = "own.txt",
                ServerSideEncryptionCustomerMethod = "AES256",
                ServerSideEncryptionCustomerProvidedKey = key,
            });
            using var bytes = new MemoryStream();
            await got.ResponseStream.CopyToAsync(bytes);
            Assert.Equal(Prose(MiB), bytes.ToArray());
        }
    }

    [SkippableTheory]
    [MemberData(nameof(Releases))]
    [Trait("Tier", "Long")]
    public async Task Two_pools_should_keep_every_version(string release)
    {
        using var lab = new TakeoverLab(MinioLayout.TwoPools with { Release = release });
        List<string> expected = [];
        await lab.WithMinioAsync(FillAsync, hasSecondPool: false);
        await lab.WithMinioAsync(async (_, old) =>
        {
            // MinIO creates its buckets in the new pool in the background.
            await Wait.UntilAsync(
                () => lab.Drives.Numbers.All(drive => Buckets.All(bucket => Directory.Exists(lab.Drives[drive, bucket]))),
                ServerHosts.Limit, "the second pool has the buckets");
            await SourceObjects.EachAsync(Enumerable.Range(0, 60), number => old.PutAsync(
                "history", number % 2 == 0 ? $"later/{number}" : $"later/{number}/", number % 2 == 0 ? Noise(number) : []));
            expected = await InventoryAsync(old);
        });
        Assert.Contains(lab.Drives.FilesOf("history"), file => file.StartsWith("12 later/", StringComparison.Ordinal));

        await lab.StartLimitedAsync();
        await ConvertAsync(lab, expected);
    }

    [SkippableTheory]
    [MemberData(nameof(Releases))]
    [Trait("Tier", "Long")]
    public async Task Four_hosts_should_keep_every_version_and_serve_without_one(string release)
    {
        using var lab = new TakeoverLab(MinioLayout.FourHosts with { Release = release });
        List<string> expected = [];
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await FillAsync(minio, old);
            expected = await InventoryAsync(old);

            // Once MinIO has noticed that a host is down, it writes 8+8 instead of 12+4, so the shards are larger.
            await old.PutBucketAsync("late");
            minio.StopLastHost();
            await Wait.UntilAsync(async () =>
            {
                await old.PutAsync("late", "key", Noise(MiB + 5));
                return new DirectoryInfo(lab.Drives[1, "late"]).GetFiles("*", SearchOption.AllDirectories)
                    .Any(file => file.Length > MiB / 8);
            }, ServerHosts.Limit, "MinIO writes with more parity");
        });

        await lab.StartLimitedAsync();
        await lab.Hosts.WaitStoppableAsync(2, System.Net.HttpStatusCode.OK);
        await lab.Hosts.StopAsync(2);
        Assert.Equal(Noise(MiB + 5), await lab.S3.BytesAsync("late", "key"));

        // Reduced redundancy has one parity shard, so MinIO could not read it now either.
        string[] standard = [.. Buckets.Except(["plain"])];
        StoreComparison.RequireSame(
            [.. expected.Where(line => !line.StartsWith("plain", StringComparison.Ordinal))],
            await InventoryAsync(lab.S3, standard));
        Assert.Equal(new(16, 4, 12, 4, 0), (await lab.StatusAsync()).Drives);
        await lab.Hosts.WaitStoppableAsync(3, System.Net.HttpStatusCode.ServiceUnavailable);

        await lab.StartAsync(2);
        await ConvertAsync(lab, expected);
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Conversion_should_go_on_after_a_dead_host_was_replaced()
    {
        using var lab = new TakeoverLab(MinioLayout.FourHosts);
        string[] buckets = [.. Buckets.Except(["plain"])];
        List<string> expected = [];
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await FillAsync(minio, old);
            expected = await InventoryAsync(old, buckets);
        });
        await lab.StartLimitedAsync();
        await lab.PrepareConsentAsync();

        await lab.Hosts.WipeAsync(4);
        Array.ForEach(lab.Drives.OfHost(4), drive => Directory.CreateDirectory(drive));
        await lab.StartAsync(4);
        await lab.AdminAsync($"migrate reclaim --yes {Named(buckets)}");
        await lab.LimitAsync("none");

        // Nobody knows that the missing drives have no files any more.
        await Task.WhenAll(buckets.Select(bucket => lab.UntilAsync(one => one.Stuck, bucket)));
        Assert.Contains("A drive may still have files", await lab.AdminAsync("migrate report"));
        await lab.AdminAsync($"migrate finish --remote minio-volume --accept-mismatches --wait {Named(buckets)}");
        Assert.Empty(buckets.SelectMany(lab.Drives.FilesOf));
        StoreComparison.RequireSame(expected, await InventoryAsync(lab.Hosts.OnceClient(4), buckets));
    }

    [SkippableTheory]
    [MemberData(nameof(Releases))]
    [Trait("Tier", "Long")]
    public async Task Stale_first_drive_should_change_no_hold_and_revive_nothing(string release)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await FillAsync(minio, old);
            await minio.McAsync($"mc admin user add old gone {UserSecret}; mc admin policy attach old readwrite --user gone");
        });
        lab.Drives.Hide(1);
        List<string> expected = [];
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await old.PutAsync("plain", "size/300001", Noise(300_001, seed: 1));
            await old.DeleteObjectAsync("plain", "size/1000");
            await old.DeleteObjectAsync("history", "shared");
            await minio.McAsync("""
                mc tag set old/plain/headers new=1
                mc legalhold set old/vault/k1
                mc legalhold clear --versions old/vault/k2
                mc admin user remove old gone
                """);
            expected = await InventoryAsync(old);
        });
        lab.Drives.Show(1);
        Assert.Contains("1 size/1000/xl.meta", lab.Drives.FilesOf("plain"));

        await lab.StartLimitedAsync();
        Assert.Equal((false, false), await PermissionsAsync(lab.Hosts, "gone"));
        await ConvertAsync(lab, expected);
    }

    [SkippableTheory]
    [MemberData(nameof(Releases))]
    [Trait("Tier", "Long")]
    public async Task Bit_rot_within_the_parity_should_change_nothing(string release)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        List<string> expected = [];
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await FillAsync(minio, old);
            await old.PutAsync("plain", "rotten", Noise(3 * MiB));
            expected = await InventoryAsync(old);
        });

        // Three of four files are damaged, but in different blocks.
        for (int block = 0; block < 3; block++)
            MinioDrives.FlipBit(lab.Drives.PartOf(block + 1, "plain/rotten"), (block * ((MiB / 2) + 32)) + 100);
        MinioDrives.FlipBit(lab.Drives[1, "plain/size/100000/xl.meta"], 60);
        MinioDrives.FlipBit(lab.Drives[2, "plain/size/100000/xl.meta"], 3000);

        await lab.StartLimitedAsync();
        await ConvertAsync(lab, expected);
    }

    private static string Named(string[] buckets) => string.Join(' ', buckets.Select(bucket => $"--bucket {bucket}"));

    private static async Task ConvertAsync(TakeoverLab lab, List<string> expected)
    {
        Assert.All((await lab.StatusAsync()).Buckets, bucket => Assert.Equal(1024, bucket.Limit));
        StoreComparison.RequireSame(expected, await InventoryAsync(lab.S3));
        Assert.Equal((true, false), await PermissionsAsync(lab.Hosts, "reader"));
        Assert.Contains((await lab.StatusAsync()).Buckets, bucket => bucket is { VersionsLeft: > 0, Failing: 0 });

        await lab.PrepareConsentAsync();
        await lab.AdminAsync($"migrate reclaim --yes {Named(Buckets)}");
        await lab.LimitAsync("none");
        Task converted = Task.WhenAll(Buckets.Select(bucket => lab.ConvertedAsync(bucket)));
        do
            StoreComparison.RequireSame(expected, await InventoryAsync(lab.S3));
        while (!converted.IsCompleted);
        await converted;

        Assert.Empty(Buckets.SelectMany(lab.Drives.FilesOf));
        StoreComparison.RequireSame(expected, await InventoryAsync(lab.S3));
        Assert.Equal((true, false), await PermissionsAsync(lab.Hosts, "reader"));
    }
}
