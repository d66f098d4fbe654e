using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Disk;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Server;

/// <summary>No series of backups begins unless somebody could open it after the loss of the server.</summary>
public sealed class FirstBackupSpecs : OneServerSpecs
{
    private const string Refusal = "nobody could restore a backup", Problem = "master-key-not-saved";
    private const int Bytes = 300_000, Usage = 2, Refused = 6;

    private string Backup => $"admin backup --repository {_server["backups"]}";

    [Fact]
    public async Task Backup_should_need_a_key_that_is_saved_off_the_data_drive()
    {
        _server.Hosts.PutOnOtherDrive("d");
        await File.WriteAllTextAsync(_server["more.toml"], "[backup]\nrepository = 'scheduled'\nevery = '31d'\n");
        await _server.StartAsync(_server["d"], "--config", _server["more.toml"]);
        await _server.WaitForAsync("status --json", Problem);
        await _server.WaitForAsync("admin backup status", "The first scheduled backup waits");
        string proof = $"--data-dir {_server["d"]}";
        string[] refused =
            [Backup, $"admin backup --out {_server["full"]}", $"admin backup schedule --repository {_server["other"]} {proof}"];
        foreach (string line in refused)
            Assert.Contains(Refusal, await _server.TypeAsync(line, Refused));
        Assert.False(Path.Exists(_server["full"]) || Path.Exists(_server["scheduled"]));

        string export = $"admin master-key export {proof} --out";
        Assert.Contains("does NOT count as saved", await _server.TypeAsync($"{export} {_server["d/beside.key"]}"));
        await _server.TypeAsync(Backup, Refused);
        Assert.Contains("name a new file", await _server.TypeAsync($"{export} {_server["more.toml"]}", Usage));
        bool lasts = MountTable.Read().TypeOf(_server["saved.key"]) is not ("tmpfs" or "overlay");
        Assert.Equal(lasts, (await _server.TypeAsync($"{export} {_server["saved.key"]}")).Contains("is confirmed as saved"));
        if (!lasts)
            await _server.TypeAsync($"admin master-key confirm-saved --file {_server["saved.key"]}");

        Assert.DoesNotContain("warning", await _server.TypeAsync(Backup));
        await _server.WaitForAsync("admin backup status", "The last good backup is from");
        await _server.WaitForAsync("status", "health: ok");
        await _server.RunAsync(
            ["admin", "backup", "verify", "--repository", _server["backups"], "--encryption-key-file", _server["saved.key"]]);
    }

    [Fact]
    public async Task Schedule_should_bring_a_rotated_key_under_the_passphrase_at_once()
    {
        _server.Hosts.PutOnOtherDrive("backups");
        await _server.StartAsync(_server["d"]);
        await _server.Hosts.WaitLevelAsync();
        await File.WriteAllTextAsync(_server["words"], "six random words that nobody guesses");
        (string proof, string passphrase) = ($"--data-dir {_server["d"]}", $"--passphrase-file {_server["words"]}");
        await _server.TypeAsync($"admin master-key passphrase {passphrase} {proof}");
        await _server.TypeAsync($"admin backup schedule --repository {_server["backups"]} --every 31d {proof}");
        await _server.WaitForAsync("admin backup status", "The last good backup is from");

        await _server.TypeAsync($"admin master-key rotate --save-to {_server["lost.key"]} {proof}");

        await _server.WaitForAsync($"admin backup verify {passphrase}", "the data of snapshot 2");
        await _server.WaitForAsync("status", "health: ok");
    }

    [Fact]
    public async Task Passphrase_alone_should_verify_and_restore_across_a_rotation()
    {
        _server.Variables["S3D_BUCKETS"] = "photos";
        await _server.StartAsync(_server["d"]);
        await _server.Hosts.WaitLevelAsync();
        using (AmazonS3Client s3 = _server.Client())
            await s3.PutNoiseAsync("photos", "cat", Bytes);
        await File.WriteAllTextAsync(_server["right"], "six random words that nobody guesses\n");
        await File.WriteAllTextAsync(_server["wrong"], "too short");
        string set = $"admin master-key passphrase --data-dir {_server["d"]} --passphrase-file";
        Assert.Contains("at least 16 characters", await _server.TypeAsync($"{set} {_server["wrong"]}", Usage));
        await _server.TypeAsync($"{set} {_server["right"]}");
        Assert.Contains("under the recovery passphrase", await _server.TypeAsync(Backup));

        // The file of the rotation is beside the data, and is lost with it.
        Assert.Contains(
            "does NOT count as saved",
            await _server.TypeAsync($"admin master-key rotate --save-to {_server["lost.key"]} --data-dir {_server["d"]}"));
        await _server.Process.TerminateAsync();
        await _server.StartAsync(_server["d"]);
        string[] right = ["--passphrase-file", _server["right"]];
        await _server.TypeAsync($"restore object --from {_server["backups"]} --bucket photos --all --to copy --create-bucket "
            + string.Join(' ', right));
        await _server.TypeAsync(Backup);
        await _server.TypeAsync($"admin backup --out {_server["full"]}");
        await _server.TypeAsync($"admin master-key passphrase --off --data-dir {_server["d"]}");
        Assert.Contains(Refusal, await _server.TypeAsync(Backup, Refused));
        await _server.Process.KillAsync();

        string[] verify = ["admin", "backup", "verify", "--repository", _server["backups"]];
        Assert.Contains("data of snapshot 1", await _server.RunAsync([.. verify, .. right, "--at", "1"]));
        Assert.Contains("does not open snapshot 2", await _server.RunAsync([.. verify, right[0], _server["wrong"]], Usage));
        await _server.RunAsync(["restore", "master-key", "--from", _server["full"], .. right, "--out", _server["found.key"]]);
        byte[] rotated = await File.ReadAllBytesAsync(_server["lost.key"]);
        Assert.Equal(rotated[..32], await File.ReadAllBytesAsync(_server["found.key"]));
        Assert.Contains(
            $"Start 's3d server {_server["new"]}' ",
            await _server.RunAsync(["recover", _server["new"], "--from", _server["backups"], .. right, "--yes"]));
        await _server.StartAsync(_server["new"]);
        using AmazonS3Client restored = _server.Client();
        Assert.Equal(Noise.Bytes(Bytes), await restored.BytesAsync("copy", "cat"));
        await _server.WaitForAsync("admin master-key list", "under the recovery passphrase");
    }
}
