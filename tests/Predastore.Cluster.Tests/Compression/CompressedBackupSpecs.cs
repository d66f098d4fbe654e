using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;

namespace Predastore.Cluster.Tests.Compression;

public sealed class CompressedBackupSpecs : IDisposable
{
    private const string Bucket = "logs";

    private readonly OneServer _server = new() { Variables = { ["S3D_BUCKETS"] = Bucket } };

    public void Dispose() => _server.Dispose();

    [Fact]
    [Trait("Tier", "Gate")]
    public async Task Repository_should_stay_compressed_and_restore_objects_and_disks()
    {
        (string disks, string repository) = (_server["disks/{1...3}"], _server["repository"]);
        await _server.StartAsync(disks);
        using AmazonS3Client s3 = _server.Client();
        await TextObjects.WriteAsync(s3, Bucket);
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --repository {repository}");
        long bytes = new DirectoryInfo(repository).GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        Assert.InRange(bytes, TextObjects.Bytes / 10, TextObjects.Bytes / 3);

        SegmentDamage.Apply(_server["disks"]);
        string restore = $"restore object --from {repository} --bucket {Bucket} --all";
        Assert.Contains("versions repaired: 3.", await _server.TypeAsync(restore));
        await ExpectAsync(s3);
        await _server.TypeAsync($"{restore} --to copy --create-bucket");
        await TextObjects.ExpectAsync(s3, "copy");

        await _server.Process.KillAsync();
        File.Move(_server["disks/1/_predastore/master.key"], _server["master.key"]);
        Directory.Delete(_server["disks"], recursive: true);
        string[] key = ["--encryption-key-file", _server["master.key"]];
        await _server.RunAsync(["restore", "server", disks, "--from", repository, "--accept-loss", .. key]);

        // Reads then need the restored parity.
        SegmentDamage.Apply(_server["disks/1"]);
        await _server.StartAsync([disks, .. key]);
        using AmazonS3Client restored = _server.Client();
        await ExpectAsync(restored);
    }

    private async Task ExpectAsync(AmazonS3Client s3)
    {
        await TextObjects.ExpectAsync(s3, Bucket);
        TextObjects.ExpectCompressed(TextObjects.UsageIn(await _server.TypeAsync("admin usage --json")));
    }
}
