using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A scheduled backup counts as good only if it is complete and in the right repository.</summary>
public sealed class BackupScheduleSpecs : IDisposable
{
    private const string Status = "admin backup status";

    private readonly OneServer _server = new(), _source = new() { Variables = { ["S3D_BUCKETS"] = ObjectSet.Bucket } };

    public void Dispose()
    {
        _server.Dispose();
        _source.Dispose();
    }

    [Fact]
    public async Task Schedule_should_warn_until_a_migration_is_in_a_backup_and_refuse_an_empty_mount_point()
    {
        await Task.WhenAll(_source.StartAsync(_source["d"]), _server.StartAsync(_server["d"]));
        using (AmazonS3Client s3 = _source.Client())
            await new ObjectSet(10, 300_000, isMixed: true).PutAllAsync([s3]);
        await _server.Hosts.ConfirmKeyAsync();
        await _server.AddRemoteAsync("old", _source.Url);
        await _server.TypeAsync("admin move start --remote old --no-users --bytes-per-second 1KiB");
        await _server.WaitForAsync($"admin backup --repository {_server["manual"]}", "It lacks the data of");
        await _server.Process.KillAsync();
        _server.Hosts.PutOnOtherDrive("mnt");
        await File.WriteAllTextAsync(_server["more.toml"], "[backup]\nrepository = 'mnt/store'\nevery = '31d'\n");
        await _server.StartAsync(_server["d"], "--config", _server["more.toml"]);
        await _server.WaitForAsync(Status, "still in the source");
        Assert.Contains("no good backup yet", await _server.TypeAsync(Status, 1));

        string[] verify = ["admin", "backup", "verify", "--repository", _server["mnt/store"]];
        string[] key = ["--encryption-key-file", _server["d/_predastore/master.key"]];
        Assert.Contains("is incomplete", await _server.RunAsync(verify, 1));
        Assert.Contains("Only in the migration source", await _server.RunAsync([.. verify, .. key], 1));
        Assert.Contains("Only in the migration source", await _server.RunAsync(
            ["restore", "--from", _server["mnt/store"], .. key, "--accept-loss", "--server", _server["new"]], 1));

        File.Delete(_server["mnt"]);
        _server.Hosts.PutOnOtherDrive("mnt");
        await _server.TypeAsync("admin move limit --remote old --bytes-per-second none");
        await _server.TypeAsync("admin move cut --remote old");
        await _server.TypeAsync("admin move finish --remote old --wait");
        await _server.WaitForAsync(Status, "repository is gone");
        await _server.WaitForAsync("status", "A migration has finished");
        Assert.Empty(Directory.GetFileSystemEntries(_server["mnt"]));

        await _server.TypeAsync("admin backup accept");
        await _server.WaitForAsync(Status, "The last good backup is from");
        await _server.TypeAsync(Status);
        await _server.RunAsync([.. verify, .. key]);
        Assert.Contains("admin backup/accept", await _server.TypeAsync("admin audit"));
    }
}
