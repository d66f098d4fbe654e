using System.Text;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Administrators;

/// <summary>The table of SECURITY.md that says what a stolen disk or backup reveals.</summary>
public sealed class StolenDataSpecs : OneServerSpecs
{
    private const string Name = "name-q7x2k9w4", Metadata = "metadata-z3v8m1c6", Content = "content-h5j0p2r8";
    private const string KeyId = "key-of-ann", Secret = "secret-b4n7t1y6d9f2g5l8s3e0u6i1a";

    [Fact]
    [Trait("Tier", "Gate")]
    public async Task Disks_and_backups_without_the_master_key_should_reveal_no_content_and_no_secret()
    {
        await _server.StartAsync(_server["disks/d{1...3}"], "--encryption-key-file", _server["master.key"]);
        await FillAsync();
        await _server.Hosts.ConfirmKeyAsync();
        await _server.AskAsync("admin", "backup", "--out", _server["full"]);
        await _server.AskAsync("admin", "backup", "--repository", _server["repository"]);
        await _server.Process.KillAsync();

        Assert.Equal([Name, Metadata, KeyId], Revealed("disks"));
        Assert.Equal([Name, Metadata, KeyId], Revealed("full"));
        Assert.Empty(Revealed("repository"));

        await File.WriteAllBytesAsync(_server["other.key"], Noise.Bytes(32));
        File.SetUnixFileMode(_server["other.key"], UnixFileMode.UserRead);
        foreach (string backup in (string[])["full", "repository"])
        {
            CommandResult restore = await S3dProcess.RunAsync(
                ["restore", "server", _server["new/d{1...3}"], "--from", _server[backup], "--accept-loss",
                    "--encryption-key-file", _server["other.key"]], _server.Variables);
            Assert.True(restore.ExitCode != 0 && restore.Error.Contains("master key"), restore.ToString());
        }
    }

    [Fact]
    public async Task Disk_that_holds_the_master_key_should_open_with_any_root_password()
    {
        await _server.StartAsync(_server["disk"]);
        await FillAsync();
        await _server.Process.KillAsync();

        _server.Variables["MINIO_ROOT_PASSWORD"] = "another-password";
        await _server.StartAsync(_server["disk"]);

        using HttpClient node = OneServer.Http();
        node.BaseAddress = new Uri(_server.Url);
        var finder = new Person(OneServer.User, "another-password");
        Assert.Equal((200, Content), await finder.SendAsync(node, "GET", $"/data/{Name}"));
    }

    // The noise keeps compression from hiding the content of the object with shards.
    private async Task FillAsync()
    {
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync("data");
        await s3.PutObjectAsync(
            new() { BucketName = "data", Key = Name, ContentBody = Content, Metadata = { ["a"] = Metadata } });
        using var large = new MemoryStream([.. Encoding.UTF8.GetBytes(Content), .. Noise.Bytes(100_000)]);
        await s3.PutObjectAsync(new() { BucketName = "data", Key = "large", InputStream = large });
        using HttpClient node = OneServer.Http();
        node.BaseAddress = new Uri(_server.Url);
        await new Person(OneServer.User, OneServer.Password)
            .RunAsync(node, "SetUser", "UserName=ann", $"AccessKeyId={KeyId}", $"SecretAccessKey={Secret}");
    }

    private string[] Revealed(string directory)
    {
        string[] files = Directory.GetFiles(_server[directory], "*", SearchOption.AllDirectories);
        Assert.NotEmpty(files);
        string masterKey = File.ReadAllText(_server["master.key"], Encoding.Latin1);
        string[] sought = [Name, Metadata, KeyId, Content, Secret, OneServer.Password, masterKey];
        HashSet<string> found = [.. files.Select(file => File.ReadAllText(file, Encoding.Latin1))
            .SelectMany(text => sought.Where(one => text.Contains(one, StringComparison.Ordinal)))];
        return [.. sought.Where(found.Contains)];
    }
}
