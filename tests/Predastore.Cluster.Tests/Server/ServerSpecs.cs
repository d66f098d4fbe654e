using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Clients;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WebConsole;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Server;

/// <summary><c>s3d server</c> as a process, with the programs of those who come from MinIO.</summary>
[Collection(HostInterfaces.Name)]
public sealed class ServerSpecs(ITestOutputHelper output) : OneServerSpecs
{
    private static readonly int[] Sizes = [10, 5_000, 140_000];

    [Fact]
    public async Task Store_should_survive_a_kill_a_move_and_a_restore()
    {
        _server.Variables.Clear();
        _server.Variables["S3D_BUCKETS"] = "own,open:download";
        await _server.StartAsync(_server["old/d{1...3}"]);
        string file = Regex.Match(_server.Process.Tail, @"Root key +\w{20}, secret in (\S+)").Groups[1].Value;
        Match key = Regex.Match(await File.ReadAllTextAsync(file), @"=(\w{20})\n.*=(\w{40})");
        (string user, string password) = (key.Groups[1].Value, key.Groups[2].Value);
        using (AmazonS3Client s3 = _server.Client(user, password))
        {
            foreach (int size in Sizes)
                await s3.PutObjectAsync(new() { BucketName = "open", Key = $"{size}", ContentBody = new string('x', size) });
        }

        CommandResult second = await S3dProcess.RunAsync(
            ["server", _server["old/d{1...3}"], "--address", $"{_server.Host}:9100"]);
        Assert.Matches(@"\As3d: [^\n]*in use[^\n]*\z", second.Error);
        await _server.Process.KillAsync();
        Directory.Move(_server["old"], _server["new"]);

        await _server.StartAsync(_server["new/d3"], _server["new/d1"], _server["new/d2"]);
        Assert.Contains(user, _server.Process.Tail);
        Assert.DoesNotContain(password, _server.Process.Tail);
        Assert.Equal(HttpStatusCode.Forbidden, await _server.StatusOfAsync("/own/10"));
        await AllAreThereAsync();

        (_server.Variables["S3D_ROOT_USER"], _server.Variables["S3D_ROOT_PASSWORD"]) = (user, password);
        await _server.Hosts.ConfirmKeyAsync();
        await _server.AskAsync("admin", "backup", "--out", _server["backup"]);
        Assert.Equal(0, await _server.Process.TerminateAsync());
        string[] master = ["--encryption-key-file", _server["new/d1/_predastore/master.key"]];
        // All disks are lost, or all copies of the metadata.
        Directory.Delete(_server["new/d2/_predastore/disk/metadata"], recursive: true);
        foreach (string[] folders in new string[][] { ["third/d{1...3}"], ["new/d2", "fourth", "new/d3"] })
        {
            string[] words = [.. folders.Select(name => _server[name]), .. master];
            CommandResult restored = await S3dProcess.RunAsync(
                ["restore", "--from", _server["backup"], "--accept-loss", "--server", .. words]);
            Assert.True(restored.ExitCode == 0, restored.Error);
            await _server.StartAsync(words);
            await AllAreThereAsync();
        }
    }

    // A store of three folders with the objects of the test above, and the user ann with a service account.
    [Fact]
    public async Task Store_of_level_three_should_open()
    {
        await using (var packed = new GZipStream(
            File.OpenRead(Path.Combine(AppContext.BaseDirectory, "golden", "server-level-3.tar.gz")), CompressionMode.Decompress))
        {
            await TarFile.ExtractToDirectoryAsync(packed, _server[""], overwriteFiles: false);
        }

        await _server.StartAsync(_server["d{1...3}"]);

        await AllAreThereAsync();
        using AmazonS3Client s3 = _server.Client("ann-service", "service-secret");
        Assert.Equal(Sizes.Length, (await s3.ListObjectsV2Async(new ListObjectsV2Request { BucketName = "open" })).KeyCount);

        // That store had metadata and keys in its first folder alone.
        await Wait.UntilAsync(
            async () => (await S3dProcess.RunAsync(["status", "--endpoint", _server.Url], _server.Variables))
                .Output.Contains("2 of 2 copies"),
            OneServer.Limit, "a second copy");
        await _server.Process.KillAsync();
        Directory.Delete(_server["d1"], recursive: true);
        await _server.StartAsync(_server["d{1...3}"]);
        await AllAreThereAsync();
    }

    [SkippableFact]
    [Trait("Tier", "Gate")]
    public async Task Mc_should_do_the_work_of_a_compose_file()
    {
        string tools = $"{Environment.GetEnvironmentVariable("PATH")}:{TestVariables.Clients}/bin";
        Skip.IfNot(File.Exists($"{TestVariables.Clients}/bin/minio-mc"), "mc is not here; scripts/clients.sh fetches it");
        await _server.StartAsync(_server["data"]);

        (int code, string said) = await ClientSpecs.RunAsync(
            "bash", [Path.Combine(AppContext.BaseDirectory, "Clients", "mc.sh")], _server[""],
            new(_server.Variables) { ["PATH"] = tools, ["S3_ENDPOINT"] = _server.Url });

        Assert.True(code == 0, $"{said}\n{_server.Process.Tail}");
    }

    [SkippableFact]
    public async Task Console_should_let_a_group_of_a_provider_into_its_folder()
    {
        Tour.RequireBrowser();
        _server.Variables["S3D_BUCKETS"] = "home";
        await _server.StartAsync(_server["data"]);

        await Tour.PlayAsync("tour-server.mjs", TimeSpan.FromMinutes(5), output, new(_server.Variables)
        {
            // A name makes the page an insecure one, for which browsers have no hash functions.
            ["CONSOLE_URL"] = "http://store.test:9000/",
            ["CONSOLE_HOST"] = _server.Host,
            ["S3D_COMMAND"] = S3dProcess.ShellCommand,
        });
    }

    private async Task AllAreThereAsync()
    {
        using HttpClient http = OneServer.Http();
        foreach (int size in Sizes)
            Assert.Equal(new string('x', size), await http.GetStringAsync(new Uri($"{_server.Url}/open/{size}")));
    }
}
