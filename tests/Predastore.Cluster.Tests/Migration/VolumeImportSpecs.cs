using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Migration;

/// <summary><c>s3d server --import-minio</c> on directories that a real MinIO writes. VOLUME_VERSIONS is the size.</summary>
public sealed class VolumeImportSpecs(ITestOutputHelper output) : IDisposable
{
    private const string Flag = "--import-minio", Secret = "the-secret-of-ann";
    private const int Kills = 3;

    private static readonly int Versions = TestVariables.Number("VOLUME_VERSIONS", 200);
    private static readonly string[] Buckets = ["history", "plain", "vault"];

    private readonly OneServer _server = new();

    private string Volume => _server["volume"];

    public void Dispose() => _server.Dispose();

    [SkippableFact]
    public async Task Volume_should_be_imported_in_place_through_kills_and_still_serve_MinIO()
    {
        await WithMinioAsync(FillAsync);
        string[] files = MinioFiles();
        _server.Variables["S3D_IMPORT_MINIO"] = Volume;
        var watch = Stopwatch.StartNew();
        for (int kill = 0; kill < Kills; kill++)
        {
            await _server.StartAsync(Volume);
            long copied = 0;
            if (kill > 0)
                await WaitAsync($"kill {kill}", async () => (copied = await CopiedAsync()) >= Versions * kill / Kills);
            await _server.Process.KillAsync();
            output.WriteLine($"killed after {watch.Elapsed.TotalSeconds:0} s and {copied} versions");
        }

        await _server.StartAsync(Volume);
        await WaitForLogAsync("is complete", "import from MinIO has ended");
        string report = await _server.TypeAsync("admin migrate report");
        output.WriteLine($"done after {watch.Elapsed.TotalSeconds:0} s\n{report}");
        Assert.Contains("1 unfinished multipart upload", report);
        Assert.Contains("consoleAdmin", report);
        Assert.Equal(files, MinioFiles());
        using AmazonS3Client s3 = _server.Client();
        await WithMinioAsync(async (_, old) =>
        {
            Assert.Equal(await BucketsOfAsync(old), await BucketsOfAsync(s3));
            foreach (string bucket in Buckets)
                output.WriteLine($"{bucket}: {await StoreComparison.RequireSameAsync(old, s3, bucket)} versions are equal");
        });
        await RequireUsersAndSettingsAsync(s3);

        await s3.DeleteBucketAsync("empty");
        await s3.DeleteObjectAsync("plain", "a0");
        await _server.TypeAsync("admin user remove --name ann");
        await _server.Process.KillAsync();
        await _server.StartAsync(Volume);
        using AmazonS3Client again = _server.Client();
        Assert.DoesNotContain("empty", await BucketsOfAsync(again));
        Assert.Null(await again.TextAsync("plain", "a0"));
        Assert.False(await MayReadAsync("ann", "a-b"));

        await _server.Process.KillAsync();
        await WithMinioAsync((_, old) => old.WriteAsync("plain", "later", "text"));
        Assert.Contains("has changed since it was imported", await FailedStartAsync(Volume));
    }

    // The damaged object keeps the import from finishing, so each step happens in its middle.
    [SkippableFact]
    public async Task Unfinished_import_should_serve_clients_and_report_what_is_wrong()
    {
        string large = string.Join(' ', Enumerable.Range(0, 400_000)), data = _server["data"];
        await WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync("files");
            await Task.WhenAll(old.WriteAsync("files", "large", large), old.WriteAsync("files", "deleted", "text"));
        });
        string part = Directory.GetFiles(Path.Join(Volume, "files"), "part.1", SearchOption.AllDirectories).Single();
        FlipBit(part, 100);
        await _server.StartAsync(data, Flag, Volume);
        using (AmazonS3Client s3 = _server.Client())
        {
            await s3.DeleteObjectAsync("files", "deleted");
            await s3.WriteAsync("files", "new", "text");
            using GetObjectResponse range = await s3.GetObjectAsync(
                new GetObjectRequest { BucketName = "files", Key = "large", ByteRange = new(2_000_000, 2_199_999) });
            using var reader = new StreamReader(range.ResponseStream);
            Assert.Equal(large[2_000_000..2_200_000], await reader.ReadToEndAsync());
        }

        await RequireUnavailableAsync();
        await _server.WaitForAsync("admin migrate report", "block 1 does not match its bitrot checksum");
        Assert.Contains("incomplete", await _server.TypeAsync($"admin backup --out {_server["backup"]}"));
        Assert.Contains(Flag, await _server.TypeAsync("admin migrate start --remote minio-volume", exit: null));
        Assert.Contains(Flag, await _server.TypeAsync("admin remote set --name minio-volume --deletes", exit: null));
        await _server.Process.KillAsync();

        FlipBit(part, 100);
        await _server.StartAsync(data);
        await RequireUnavailableAsync();
        await _server.TypeAsync("admin migrate finish --remote minio-volume");
        await _server.WaitForAsync("admin migrate status --json", Flag);
        await _server.Process.KillAsync();

        JsonNode format = JsonNode.Parse(await File.ReadAllTextAsync(Path.Join(Volume, ".minio.sys/format.json")))!;
        format["id"] = $"{Guid.NewGuid()}";
        Directory.CreateDirectory(_server["other/.minio.sys"]);
        await File.WriteAllTextAsync(_server["other/.minio.sys/format.json"], format.ToJsonString());
        Assert.Contains("is not the volume", await FailedStartAsync(data, Flag, _server["other"]));

        await WithMinioAsync((_, old) => old.WriteAsync("files", "late", "text"));
        await _server.StartAsync(data, Flag, Volume);
        await WaitForLogAsync("may be incomplete");
        await _server.WaitForAsync("status --json", "has changed during its import");
        Directory.Delete(Volume, recursive: true);
        using AmazonS3Client after = _server.Client();
        Assert.Equal(large, await after.TextAsync("files", "large"));
        Assert.Equal(["large", "late", "new"], (await StoreComparison.ListAsync(after, "files")).Select(one => one.Key));
    }

    [SkippableFact]
    public async Task Unsupported_volume_should_be_refused_before_anything_is_written()
    {
        using (OtherStore minio = await OtherStore.MinioAsync(Volume))
        {
            using AmazonS3Client old = minio.Client();
            await McAsync(minio, $"mc mb old/files; mc admin user add old ann {Secret}");
            await McAsync(minio, "mc admin config set old compression enable=on");
            await old.WriteAsync("files", "packed.txt", new string('x', 100_000));
            await old.WriteAsync(
                "files", "secret", "x", put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256);
            await old.WriteAsync("files", "damaged", "x");
        }

        await RequireRefusedAsync("users and policies .* are encrypted");
        Directory.Delete(Path.Join(Volume, ".minio.sys/config"), recursive: true);
        await RequireRefusedAsync("compressed .1 version, such as files/packed.txt. or encrypted .*files/secret");
        Directory.Delete(Path.Join(Volume, "files/packed.txt"), recursive: true);
        Directory.Delete(Path.Join(Volume, "files/secret"), recursive: true);
        FlipBit(Path.Join(Volume, "files/damaged/xl.meta"), 100);
        await RequireRefusedAsync("damaged/xl.meta .its checksum is wrong");

        Directory.Delete(Volume, recursive: true);
        (await OtherStore.MinioAsync(_server["drive{1...2}"])).Dispose();
        Directory.Move(_server["drive1"], Volume);
        await RequireRefusedAsync("one of several drives");

        async Task RequireRefusedAsync(string pattern)
        {
            Assert.Matches($"{pattern}.*s3d admin migrate", await FailedStartAsync(Volume, Flag, Volume));
            Assert.False(Path.Exists(Path.Join(Volume, "_predastore")));
        }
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
        await McAsync(minio, $"""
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
        Assert.Equal(HttpStatusCode.OK, await _server.StatusOfAsync("/open/report/2025"));
        Assert.Equal("web", (await s3.GetBucketTaggingAsync(new() { BucketName = "open" })).TagSet.Single().Value);
        Assert.Equal(30, (await s3.GetLifecycleConfigurationAsync("open")).Configuration.Rules.Single().Expiration.Days);
    }

    private static async Task McAsync(OtherStore minio, string script)
    {
        string[] words = ["-ec", $"mc() {{ \"$MC\" \"$@\"; }}\n{script}"];
        (int code, string said) = await ClientSpecs.RunAsync("bash", words, minio[""], new()
        {
            ["MC"] = OtherStore.Program("minio-mc"),
            ["MC_CONFIG_DIR"] = minio["mc"],
            ["MC_HOST_old"] = minio.Url.Replace("//", $"//{minio.KeyId}:{minio.Secret}@", StringComparison.Ordinal),
        });
        Assert.True(code == 0, said);
    }

    private static async Task<List<string>> BucketsOfAsync(AmazonS3Client s3)
        => (await s3.ListBucketsAsync()).Buckets.ConvertAll(bucket => bucket.BucketName);

    private static void FlipBit(string file, int offset)
    {
        byte[] bytes = File.ReadAllBytes(file);
        bytes[offset] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private static Task WaitAsync(string what, Func<Task<bool>> condition)
        => S3Cluster.WaitUntilAsync(condition, OneServer.Limit * (2 + (Versions / 5000)), what);

    private Task WaitForLogAsync(params string[] any)
        => WaitAsync(any[0], () => Task.FromResult(any.Any(_server.Process.Tail.Contains)));

    private async Task WithMinioAsync(Func<OtherStore, AmazonS3Client, Task> use)
    {
        using OtherStore minio = await OtherStore.MinioAsync(Volume, kms: false);
        using AmazonS3Client old = minio.Client();
        await use(minio, old);
    }

    private string[] MinioFiles() =>
    [
        .. Directory.EnumerateFileSystemEntries(Volume, "*", SearchOption.AllDirectories)
            .Where(path => !path.StartsWith(Path.Join(Volume, "_predastore"), StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).Select(path => $"{path} {File.GetLastWriteTimeUtc(path):O} "
                + (File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : "")),
    ];

    private async Task<long> CopiedAsync()
        => JsonNode.Parse(await _server.TypeAsync("admin migrate status --json"))!["buckets"]!.AsArray()
            .Sum(bucket => (long)bucket!["versions"]! - (long)bucket["versionsLeft"]!);

    private async Task<string> FailedStartAsync(params string[] words)
    {
        _server.Launch(words);
        await WaitAsync("exit", () => Task.FromResult(_server.Process.HasExited || _server.Process.Tail.Contains("To try it")));
        Assert.True(_server.Process.HasExited, _server.Process.Tail);
        await _server.Process.WaitForExitAsync();
        Assert.NotEqual(0, _server.Process.ExitCode);
        return _server.Process.Tail;
    }

    private async Task RequireUnavailableAsync()
    {
        using AmazonS3Client s3 = _server.Client();
        AmazonS3Exception error = await Assert.ThrowsAsync<AmazonS3Exception>(() => s3.TextAsync("files", "large"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, error.StatusCode);
    }

    private async Task<bool> MayReadAsync(string user, string key)
    {
        using AmazonS3Client s3 = _server.Client(user, Secret);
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
