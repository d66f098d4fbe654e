using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary><c>s3d server --import-minio</c> carries everything over. VOLUME_VERSIONS is the size.</summary>
public sealed class VolumeImportSpecs(ITestOutputHelper output) : VolumeImportBench
{
    private const int Kills = 3;

    private static readonly string[] Buckets = ["history", "plain", "vault"];

    [SkippableFact]
    public async Task Volume_should_be_imported_in_place_through_kills_and_still_serve_MinIO()
    {
        await WithMinioAsync(FillAsync);
        string[] files = MinioFiles();
        Server.Variables["S3D_IMPORT_MINIO"] = Volume;
        var watch = Stopwatch.StartNew();
        for (int kill = 0; kill < Kills; kill++)
        {
            await Server.StartAsync(Volume);
            long copied = 0;
            if (kill > 0)
                await WaitAsync($"kill {kill}", async () => (copied = await CopiedAsync()) >= Versions * kill / Kills);
            await Server.Process.KillAsync();
            output.WriteLine($"killed after {watch.Elapsed.TotalSeconds:0} s and {copied} versions");
        }

        await Server.StartAsync(Volume);
        await WaitForLogAsync("is complete", "import from MinIO has ended");
        string report = await Server.TypeAsync("admin migrate report");
        output.WriteLine($"done after {watch.Elapsed.TotalSeconds:0} s\n{report}");
        Assert.Contains("1 unfinished multipart upload", report);
        Assert.Contains("consoleAdmin", report);
        Assert.Equal(files, MinioFiles());
        using AmazonS3Client s3 = Server.Client();
        await WithMinioAsync(async (_, old) =>
        {
            Assert.Equal(await BucketsOfAsync(old), await BucketsOfAsync(s3));
            foreach (string bucket in Buckets)
                output.WriteLine($"{bucket}: {await StoreComparison.RequireSameAsync(old, s3, bucket)} versions are equal");
        });
        await RequireUsersAndSettingsAsync(s3);

        await s3.DeleteBucketAsync("empty");
        await s3.DeleteObjectAsync("plain", "a0");
        await Server.TypeAsync("admin user remove --name ann");
        await Server.Process.KillAsync();
        await Server.StartAsync(Volume);
        using AmazonS3Client again = Server.Client();
        Assert.DoesNotContain("empty", await BucketsOfAsync(again));
        Assert.Null(await again.TextAsync("plain", "a0"));
        Assert.False(await MayReadAsync("ann", "a-b"));

        await Server.Process.KillAsync();
        await WithMinioAsync((_, old) => old.WriteAsync("plain", "later", "text"));
        Assert.Contains("has changed since it was imported", await FailedStartAsync(Volume));
        Server.Variables.Remove("S3D_IMPORT_MINIO");
        await Server.StartAsync(Volume);
        await WaitForLogAsync("MinIO has run");
    }

    [SkippableFact]
    public async Task Report_should_name_the_composite_checksum_that_a_copy_loses()
    {
        await WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync("plain");
            await old.InPartsAsync("plain", "parts", [1, 2], begin => begin.ChecksumAlgorithm = ChecksumAlgorithm.CRC32);
            await old.CopyObjectAsync("plain", "parts", "plain", "copy");
        });

        await Server.StartAsync(Volume, "--import-minio", Volume);

        await WaitForLogAsync("is complete");
        Assert.Contains("composite checksum was omitted", await Server.TypeAsync("admin migrate report"));
    }

    private static async Task FillAsync(OtherStore minio, AmazonS3Client old)
    {
        await Task.WhenAll(
            SourceObjects.HistoryAsync(old, "history", Versions), SourceObjects.LockedAsync(old, "vault", 12),
            SourceObjects.PlainAsync(old, "plain"), old.PutBucketAsync("empty"), old.PutBucketAsync("open"));
        await old.InPartsAsync("plain", "gaps", [2, 5], begin => begin.ChecksumAlgorithm = ChecksumAlgorithm.CRC32);

        // The bitrot checksum pads each of these lengths differently.
        await SourceObjects.EachAsync(
            Enumerable.Range(1, 33), size => old.WriteAsync("plain", $".sizes/{size}", $"{Secret}{Secret}"[..size]));
        await old.InitiateMultipartUploadAsync("open", "unfinished");
        await old.WriteAsync("open", "report", "listed");
        await old.WriteAsync("open", "report/2025", "unlisted");
        await File.WriteAllTextAsync(minio["policy.json"], """
            {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::plain/a0"]}]}
            """);
        await minio.McAsync($"""
            for user in ann bob off; do mc admin user add old $user {Secret}; done
            mc admin policy attach old readonly --user ann
            mc admin user svcacct add old ann --access-key limited --secret-key {Secret} --policy policy.json
            mc admin policy create old one policy.json
            mc admin group add old team bob off
            mc admin policy attach old one --group team
            mc admin policy attach old consoleAdmin --user off
            mc admin user disable old off
            mc anonymous set download old/open
            mc tag set old/open team=web
            mc ilm rule add old/open --expire-days 30
            """);
    }

    private async Task RequireUsersAndSettingsAsync(AmazonS3Client s3)
    {
        Assert.Equal((true, true), (await MayReadAsync("ann", "a0"), await MayReadAsync("ann", "a-b")));
        Assert.Equal((true, false), (await MayReadAsync("limited", "a0"), await MayReadAsync("limited", "a-b")));
        Assert.Equal((true, false), (await MayReadAsync("bob", "a0"), await MayReadAsync("bob", "a-b")));
        Assert.False(await MayReadAsync("off", "a0"));
        Assert.Equal(HttpStatusCode.OK, await Server.StatusOfAsync("/open/report/2025"));
        Assert.Equal("web", (await s3.GetBucketTaggingAsync(new() { BucketName = "open" })).TagSet.Single().Value);
        Assert.Equal(30, (await s3.GetLifecycleConfigurationAsync("open")).Configuration.Rules.Single().Expiration.Days);
    }

    private static async Task<List<string>> BucketsOfAsync(AmazonS3Client s3)
        => (await s3.ListBucketsAsync()).Buckets.ConvertAll(bucket => bucket.BucketName);

    private string[] MinioFiles() =>
    [
        .. Directory.EnumerateFileSystemEntries(Volume, "*", SearchOption.AllDirectories)
            .Where(path => !path.StartsWith(Path.Join(Volume, "_predastore"), StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).Select(path => $"{path} {File.GetLastWriteTimeUtc(path):O} "
                + (File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : "")),
    ];

    private async Task<long> CopiedAsync()
        => JsonNode.Parse(await Server.TypeAsync("admin migrate status --json"))!["buckets"]!.AsArray()
            .Sum(bucket => (long)bucket!["versions"]! - (long)bucket["versionsLeft"]!);

    private async Task<bool> MayReadAsync(string user, string key)
    {
        using AmazonS3Client s3 = Server.Client(user, Secret);
        try
        {
            return await s3.TextAsync("plain", key) == key;
        }
        catch (AmazonS3Exception error) when (error.StatusCode == HttpStatusCode.Forbidden)
        {
            return false;
        }
    }
}
