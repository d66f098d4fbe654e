using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.RewindInterop;

/// <summary>Recovered metadata keeps its history, and trusts it only if its shards were verified.</summary>
public sealed class HistoryRecoverySpecs : OneServerSpecs
{
    private const string Bucket = "photos", Flag = "--allow-unverified";
    private const string Undelete = $"admin rewind restore --bucket {Bucket} --deleted --key kept --yes";

    private static readonly string Body = new('x', 100_000);

    private string Data => _server["data"];

    private string Db => Path.Combine(Data, "_predastore/node-1/db");

    [Fact]
    public async Task History_should_be_unverified_after_a_rollback_but_not_after_a_restore_from_the_disks()
    {
        await _server.StartAsync(Data);
        using (AmazonS3Client s3 = _server.Client())
        {
            await s3.PutBucketAsync(Bucket);
            await SourceObjects.EachAsync(["kept", "purged"], key => s3.WriteAsync(Bucket, key, Body));
            await MixedObjects.EraseAsync(s3, Bucket);
            await s3.DeleteBucketAsync(Bucket);
        }

        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --metadata-only --out {_server["backup"]}");
        await Wait.UntilAsync(
            () => Directory.GetFiles(Data, "manifest", SearchOption.AllDirectories).Length >= 2,
            OneServer.Limit, "the disk has its copies of the metadata");
        Assert.Equal(0, await _server.Process.TerminateAsync());
        TemporaryFolder.Copy(Db, _server["older"]);
        Directory.Delete(Db, recursive: true);
        string[] fromDisks = ["restore", "from-disks", "--server", Data, "--yes"];
        Assert.Contains(Flag, await _server.RunAsync([.. fromDisks, "--skip-verify"]));
        Assert.DoesNotContain(Flag, await _server.RunAsync(fromDisks));
        await _server.StartAsync(Data);
        await RestoreAsync(Undelete);

        await _server.TypeAsync("admin recovery resume");
        await _server.TypeAsync($"admin rewind purge --bucket {Bucket} --key purged --yes");
        await _server.WaitForAsync("admin fsck --json", "\"garbageBacklog\": 0");
        Assert.Equal(0, await _server.Process.TerminateAsync());
        Directory.Delete(Db, recursive: true);
        TemporaryFolder.Copy(_server["older"], Db);
        await _server.StartAsync(Data, "--accept-older-metadata");
        Assert.Contains(Flag, await _server.TypeAsync(Undelete, exit: null));
        await RestoreAsync($"{Undelete} {Flag}");

        await _server.Process.KillAsync();
        string report =
            await _server.RunAsync(["restore", "server", Data, "--from", _server["backup"], "--yes", "--replace-metadata"]);
        Assert.Matches($"(?s)Rewind history without data: bucket {Bucket}, version null, key purged.*{Flag}", report);
        Assert.DoesNotContain("key kept", report);
    }

    private async Task RestoreAsync(string line)
    {
        using AmazonS3Client s3 = _server.Client();
        await _server.TypeAsync(line);
        Assert.Equal(Body, await s3.TextAsync(Bucket, "kept"));
    }
}
