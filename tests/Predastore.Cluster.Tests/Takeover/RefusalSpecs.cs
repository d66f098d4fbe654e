using System.Text.Json.Nodes;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing;
using static Predastore.Cluster.Tests.Takeover.MinioContent;

namespace Predastore.Cluster.Tests.Takeover;

/// <summary>What cannot be read is refused by name, before anything is written.</summary>
public sealed class RefusalSpecs
{
    private const string Bucket = "files", Remedy = ".*s3d admin migrate";

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public async Task Start_should_name_what_it_cannot_read_and_write_nothing(string release)
    {
        using var lab = new TakeoverLab(MinioLayout.TwoPools with { Release = release });
        await lab.WithMinioAsync((minio, _) => minio.McAsync($"mc mb old/{Bucket}; mc admin user add old ann {UserSecret}"));
        Dictionary<string, string> variables = lab.Hosts.Variables;

        await RequireRefusedAsync(lab, "has 2 pools", [lab.Volumes[0]]);
        await RequireRefusedAsync(lab, "has 2 pools", [lab.Volumes[1]]);
        lab.Drives.Hide(5, 6, 7);
        await RequireRefusedAsync(lab, "only 1 of the 4 drives");
        lab.Drives.Show(5, 6, 7);
        (await ExternalProgram.RunAsync(["cp", "--archive", lab.Drives[1], lab.Hosts.PathOf("copy")])).Require();
        await RequireRefusedAsync(lab, "the same drive of MinIO", [.. lab.Volumes, lab.Hosts.PathOf("copy")]);

        await WithFormatsAsync([3], format => format["id"] = $"{Guid.NewGuid()}", "d3 is a drive of another MinIO");
        await WithFormatsAsync(lab.Drives.Numbers, format => format["format"] = "fs", $"old filesystem mode{Remedy}");
        await WithFormatsAsync(lab.Drives.Numbers, format => format["xl"]!["distributionAlgo"] = "CRCMOD", $"CRCMOD{Remedy}");

        variables["MINIO_KMS_KES_ENDPOINT"] = "https://127.0.0.1:7373";
        await RequireRefusedAsync(lab, $"KES{Remedy}");
        variables.Remove("MINIO_KMS_KES_ENDPOINT");
        variables[TakeoverLab.KmsVariable] = $"{OtherStore.KmsKey}:{Convert.ToBase64String(Noise(32))}";
        await RequireRefusedAsync(lab, $"{TakeoverLab.KmsVariable}{Remedy}");
        variables.Remove(TakeoverLab.KmsVariable);
        await RequireRefusedAsync(lab, $"KMS key {OtherStore.KmsKey}, which {TakeoverLab.KmsVariable} does not have{Remedy}");
        variables[TakeoverLab.KmsVariable] = OtherStore.KmsSecret;

        await lab.WithMinioAsync(async (minio, old) =>
        {
            await SourceObjects.EachAsync(Enumerable.Range(0, 300), number => old.PutAsync(Bucket, $"{number}", Noise(300_000)));
            await minio.McAsync($"mc admin decommission start old '{lab.Volumes[0]}'");
        });
        await RequireRefusedAsync(lab, "decommissioning a pool");

        async Task WithFormatsAsync(IEnumerable<int> drives, Action<JsonNode> change, string message)
        {
            Dictionary<string, string> formats = drives.Select(drive => lab.Drives[drive, $"{MinioDrives.Own}/format.json"])
                .ToDictionary(file => file, File.ReadAllText);
            foreach ((string file, string text) in formats)
            {
                JsonNode format = JsonNode.Parse(text)!;
                change(format);
                await File.WriteAllTextAsync(file, format.ToJsonString());
            }

            await RequireRefusedAsync(lab, message);
            await Task.WhenAll(formats.Select(one => File.WriteAllTextAsync(one.Key, one.Value)));
        }
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Cluster_should_be_refused_on_every_host_and_write_nothing()
    {
        using var lab = new TakeoverLab(MinioLayout.FourHosts);
        await lab.WithMinioAsync((_, old) => old.PutBucketAsync(Bucket));
        lab.Hosts.Variables.Remove(TakeoverLab.KmsVariable);

        await RequireRefusedAsync(lab, $"{TakeoverLab.KmsVariable} does not have");
    }

    [SkippableTheory]
    [MemberData(nameof(ConversionSpecs.Releases), MemberType = typeof(ConversionSpecs))]
    [Trait("Tier", "Long")]
    public async Task Unreadable_versions_should_be_named_get_503_and_block_the_consent(string release)
    {
        using var lab = new TakeoverLab(new MinioLayout { Release = release });
        using OtherStore tier = await OtherStore.MinioAsync();
        await tier.CreateBucketAsync("cold");
        await lab.WithMinioAsync(async (minio, old) =>
        {
            await minio.McAsync($"""
                mc mb old/{Bucket}
                mc ilm tier add minio old COLD --endpoint {tier.Url} --bucket cold \
                  --access-key {tier.KeyId} --secret-key {tier.Secret}
                mc ilm rule add old/{Bucket} --prefix tiered --transition-days 0 --transition-tier COLD
                """);
            await SourceObjects.EachAsync(
                ["tiered", "legacy", "older", "damaged", "good"], key => old.WriteAsync(Bucket, key, key));
            await Wait.UntilAsync(
                async () => (await old.GetObjectMetadataAsync(Bucket, "tiered")).StorageClass?.Value == "COLD",
                ServerHosts.Limit, "the transition");
            Assert.Contains("in a remote tier", (await CheckAsync()).Output);
        });
        foreach (int drive in lab.Drives.Numbers)
        {
            File.Move(lab.Drives[drive, $"{Bucket}/legacy/xl.meta"], lab.Drives[drive, $"{Bucket}/legacy/xl.json"]);
            MinioDrives.FlipBit(lab.Drives[drive, $"{Bucket}/older/xl.meta"], 6);
            MinioDrives.FlipBit(lab.Drives[drive, $"{Bucket}/damaged/xl.meta"], 100);
        }

        List<string> files = lab.Drives.Fingerprints();
        CommandResult check = await CheckAsync();
        Assert.Matches($"cannot be imported{Remedy}", check.Error);
        RequireCauses(check.Output);
        Assert.DoesNotContain(lab.Drives.Numbers, drive => Path.Exists(lab.Drives[drive, MinioDrives.Store]));

        await lab.StartAsync();
        await lab.PrepareConsentAsync();
        await lab.UntilAsync(bucket => bucket.Failing == 4);
        RequireCauses(await lab.AdminAsync("migrate report"));
        foreach (string key in (string[])["tiered", "legacy", "older", "damaged"])
            Assert.Equal(503, (int)(await Assert.ThrowsAsync<AmazonS3Exception>(() => lab.S3.TextAsync(Bucket, key))).StatusCode);
        Assert.Contains("4 versions that cannot be read", await lab.RefusedAsync("migrate reclaim --all --yes"));
        StoreComparison.RequireSame(files, lab.Drives.Fingerprints());

        List<string> kept = lab.Drives.FilesOf(Bucket).FindAll(file => !file.Contains("good"));
        await lab.AdminAsync("migrate reclaim --all --yes --keep-unreadable");
        await lab.UntilAsync(bucket => bucket is { Stuck: true, Reclaim.Keys: 1 });
        await lab.AdminAsync("migrate finish --remote minio-volume --drop-unreadable --wait");
        Assert.Equal(kept, lab.Drives.FilesOf(Bucket));
        Assert.Equal("good", await lab.S3.TextAsync(Bucket, "good"));

        Task<CommandResult> CheckAsync() => lab.Hosts.Admin.TryAsync(["server", .. lab.Volumes, TakeoverLab.Flag, "--check"]);

        static void RequireCauses(string text)
            => Assert.All(["remote tier", "xl.json", "2021", "checksum is wrong"], cause => Assert.Contains(cause, text));
    }

    private static async Task RequireRefusedAsync(TakeoverLab lab, string message, string[]? volumes = null)
    {
        List<string> files = lab.Drives.Fingerprints();
        foreach (int host in lab.Numbers)
            lab.Launch(host, volumes);
        foreach (int host in lab.Numbers)
            Assert.Matches(message, await lab.Hosts.FailureAsync(host));
        Assert.DoesNotContain(lab.Drives.Numbers, drive => Path.Exists(lab.Drives[drive, MinioDrives.Store]));
        StoreComparison.RequireSame(files, lab.Drives.Fingerprints());
    }
}
