using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>A single server of a release, with each source of a recovery: metadata copies, a backup and a repository.</summary>
public sealed class GoldenServerSpecs : OneServerSpecs
{
    private const string Disks = "d{1...3}", Bucket = "gold";

    private static readonly string[] Packed = ["d1", "d2", "d3", "backup", "repository"];

    public static TheoryData<string> Releases => [.. new DirectoryInfo(Archives).GetFiles("*.tar.br").Select(file => file.Name)];

    private static string Archives => Path.Combine(AppContext.BaseDirectory, "golden", "server");

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Store_and_backups_of_a_release_should_open(string release)
    {
        IReadOnlyList<string> expected = Unpack("opened");
        await StartAndCompareAsync(_server[$"opened/{Disks}"]);
        await _server.AskAsync("admin", "upgrade", "finish");
        Assert.Equal(expected, await PictureAsync());

        string[] key = ["--encryption-key-file", _server["opened/d1/_predastore/master.key"]];
        await RecoverAsync([_server[$"empty/{Disks}"], .. key], "--from", _server["opened/repository"]);
        await RecoverAsync([_server[$"other/{Disks}"], .. key], "--from", _server["opened/backup"]);

        Unpack("copies");
        foreach (string journal in Directory.GetDirectories(_server["copies"], "journal", SearchOption.AllDirectories))
            Directory.Delete(Path.GetDirectoryName(journal)!, recursive: true);
        await RecoverAsync([_server[$"copies/{Disks}"]]);

        IReadOnlyList<string> Unpack(string name) => GoldenArchive.Unpack(Path.Combine(Archives, release), _server[name]);

        async Task RecoverAsync(string[] store, params string[] source)
        {
            await _server.Process.KillAsync();
            await _server.RunAsync(["recover", .. store, .. source, "--yes"]);
            await StartAndCompareAsync(store);
        }

        async Task StartAndCompareAsync(params string[] store)
        {
            await _server.StartAsync(store);
            Assert.Equal(expected, await PictureAsync());
        }
    }

    [SkippableFact]
    [Trait("Tier", "Script")]
    public async Task Store_of_a_release_should_be_packed()
    {
        string? path = Environment.GetEnvironmentVariable("GOLDEN_CLUSTER");
        Skip.If(string.IsNullOrEmpty(path), "scripts/golden.sh runs it for a release");
        await _server.StartAsync(_server[Disks]);
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync(Bucket);
        await s3.PutBucketVersioningAsync(
            new() { BucketName = Bucket, VersioningConfig = new() { Status = VersionStatus.Enabled } });
        await _server.Hosts.ConfirmKeyAsync();

        // The second snapshot of the repository is a difference. The sizes are stored inline, as copies, and erasure-coded.
        foreach (char filling in "ab")
        {
            foreach (int size in (int[])[10, 5_000, 300_000])
                await s3.WriteAsync(Bucket, $"{size}", new string(filling, size));
            await s3.DeleteObjectAsync(Bucket, "10");
            await _server.AskAsync("admin", "backup", "--repository", _server["repository"]);
        }

        await _server.AskAsync("admin", "backup", "--out", _server["backup"]);
        IReadOnlyList<string> picture = await PictureAsync();
        Assert.Equal(0, await _server.Process.TerminateAsync());
        GoldenArchive.Pack(path, _server[""], Packed.SelectMany(name => GoldenArchive.FilesOf(_server[name])), picture);
    }

    private async Task<IReadOnlyList<string>> PictureAsync()
    {
        using AmazonS3Client s3 = _server.Client();
        return await ClusterPicture.TakeAsync(s3);
    }
}
