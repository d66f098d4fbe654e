using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Server;

/// <summary>The operator's saved key file restores objects and the store, and neither it nor a live key file is edited.</summary>
public sealed class SavedKeySpecs : OneServerSpecs
{
    private static readonly string Large = new('x', 300_000);

    [Fact]
    public async Task Saved_file_should_restore_a_snapshot_from_before_a_rotation()
    {
        (string live, string saved, string old) = (_server["d/_predastore/master.key"], _server["saved.key"], _server["old.key"]);
        _server.Variables["S3D_BUCKETS"] = "kept";
        await _server.StartAsync(_server["d"]);
        await _server.Hosts.WaitLevelAsync();
        using AmazonS3Client s3 = _server.Client();
        await s3.PutObjectAsync(new() { BucketName = "kept", Key = "small", ContentBody = "x" });
        await s3.PutObjectAsync(new() { BucketName = "kept", Key = "large", ContentBody = Large });
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --repository {_server["backups"]}");
        File.Copy(live, old);
        await _server.TypeAsync($"admin master-key rotate --save-to {saved} --data-dir {_server["d"]}");
        (byte[] liveKeys, byte[] savedKeys) = (await File.ReadAllBytesAsync(live), await File.ReadAllBytesAsync(saved));

        // A node remembers a removed key until it restarts.
        await _server.Process.TerminateAsync();
        await _server.StartAsync(_server["d"]);
        string restore = $"restore object --from {_server["backups"]} --bucket kept --all --to new --create-bucket";
        Assert.Contains("--encryption-key-file and the file that the rotation saved", await _server.TypeAsync(restore, 6));
        Assert.Contains("lack the current master key", await _server.TypeAsync($"{restore} --encryption-key-file {old}", 2));
        Assert.Contains("needs the master key", await _server.TypeAsync($"{restore} --encryption-key-file {live}", 2));
        await _server.TypeAsync($"{restore} --encryption-key-file {saved}");
        Assert.Equal(("x", Large), (await TextAsync("new", "small"), await TextAsync("new", "large")));
        Assert.Equal(liveKeys, await File.ReadAllBytesAsync(live));

        await _server.Process.KillAsync();
        string[] backup = ["--from", _server["backups"], "--yes", "--encryption-key-file"];
        string[][] mistyped =
        [
            ["recover", _server["a"], .. backup], ["admin", "backup", "verify", "--repository", backup[1], backup[^1]],
        ];
        foreach (string[] words in mistyped)
        {
            string said = await _server.RunAsync([.. words, _server["none.key"]], 3);
            Assert.Contains("does not exist. Give the path of your saved copy", said);
            Assert.DoesNotContain("keygen", said);
        }

        Assert.Matches(
            $"install -m 600 {Regex.Escape(saved)} KEY_COPY'.*\n2. Start 's3d server \\S+ --encryption-key-file KEY_COPY'",
            await _server.RunAsync(["recover", _server["a"], .. backup, saved]));
        Assert.False(File.Exists(_server["a/_predastore/master.key"]));
        Assert.Contains(
            $"Start 's3d server {_server["b"]}' ",
            await _server.RunAsync(["recover", _server["b"], .. backup, saved, "--install-key"]));
        await _server.StartAsync(_server["b"]);
        Assert.Equal(Large, await TextAsync("kept", "large"));
        Assert.Equal(savedKeys, await File.ReadAllBytesAsync(saved));
    }

    private async Task<string> TextAsync(string bucket, string key)
    {
        using AmazonS3Client s3 = _server.Client();
        using GetObjectResponse response = await s3.GetObjectAsync(bucket, key);
        using var reader = new StreamReader(response.ResponseStream);
        return await reader.ReadToEndAsync();
    }
}
