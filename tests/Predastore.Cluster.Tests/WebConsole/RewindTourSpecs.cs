using System.Text.RegularExpressions;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>Chromium uses the console of <c>s3d server</c> to get data back, and to see whether it is safe.</summary>
[Collection(HostInterfaces.Name)]
public sealed partial class RewindTourSpecs(ITestOutputHelper output) : IDisposable
{
    private readonly OneServer _server = new();

    public void Dispose() => _server.Dispose();

    [SkippableFact]
    public async Task First_restore_that_the_console_offers_should_undo_a_whole_recursive_deletion()
    {
        const int Objects = 1500;
        Tour.RequireBrowser();
        Skip.IfNot(Tour.IsOnPath("aws"), "The AWS CLI is not on the PATH.");
        await _server.StartAsync(_server["data"]);
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync("media");
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 16 };
        await Parallel.ForAsync(0, Objects, parallel, async (n, cancel) => await s3.PutObjectAsync(
            new PutObjectRequest { BucketName = "media", Key = $"photos/{n}.jpg", ContentBody = $"photo {n}" }, cancel));

        await PlayAsync("tour-incident.mjs");

        await Parallel.ForAsync(0, Objects, parallel, async (n, cancel) =>
        {
            using GetObjectResponse restored = await s3.GetObjectAsync("media", $"photos/{n}.jpg", cancel);
            using var reader = new StreamReader(restored.ResponseStream);
            Assert.Equal($"photo {n}", await reader.ReadToEndAsync(cancel));
        });
    }

    [SkippableFact]
    public async Task Console_should_undo_deletions_on_a_server_that_nobody_prepared()
    {
        Tour.RequireBrowser();
        Skip.IfNot(Tour.IsOnPath("aws"), "The AWS CLI is not on the PATH.");
        await _server.StartAsync(_server["data"]);

        await PlayAsync("tour-rewind.mjs");
    }

    [SkippableFact]
    public async Task Console_should_tell_the_truth_about_backups_and_a_lost_primary()
    {
        Tour.RequireBrowser();
        using var primary = new OneServer();
        _server.Hosts.PutOnOtherDrive("backups");
        await File.WriteAllTextAsync(_server["more.toml"], "[backup]\nrepository = 'backups'\nevery = '31d'\n");
        await Task.WhenAll(
            primary.StartAsync(primary["data"]), _server.StartAsync(_server["data"], "--config", _server["more.toml"]));
        await _server.Hosts.ConfirmKeyAsync();
        Match key = ReplicationKey().Match(await _server.TypeAsync("admin remote accept --name main --site"));
        await primary.AddRemoteAsync("dr", _server.Url, key.Groups[1].Value, key.Groups[2].Value);
        await primary.TypeAsync($"admin site join --remote dr --address {primary.Url} --plain-http");
        _server.Variables["PRIMARY_PID"] = $"{primary.Process.Pid}";

        await PlayAsync("tour-safety.mjs");
    }

    [GeneratedRegex(@"(LINK-[\w-]+).*?Secret:\s+(\S+)", RegexOptions.Singleline)]
    private static partial Regex ReplicationKey();

    private Task PlayAsync(string script) => Tour.PlayAsync(script, _server, output);
}
