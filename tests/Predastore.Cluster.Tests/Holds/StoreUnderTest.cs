using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Predastore.Host.Client;
using Predastore.Host.Commands;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Holds;

/// <summary>A single server or three nodes behind one interface, with short timers and a clock that can be set.</summary>
internal sealed class StoreUnderTest : TimeProvider, IAsyncDisposable
{
    public const string Bucket = "data";
    private const string ShortDays = "[s3]\nlifecycle_day_seconds = 1\n";

    // With a cluster it only lends its directory and its variables.
    private readonly OneServer _server = new();
    private S3Cluster? _cluster;
    private TimeSpan _ahead;

    public AmazonS3Client S3 { get; private set; } = null!;

    public S3dProcess[] Processes => _cluster is null ? [_server.Process] : [.. _cluster.Nodes.Select(_cluster.Process)];

    private string[] Metadata
        => _cluster is null ? [this["d/_predastore/node-1/db"]] : [.. _cluster.Nodes.Select(_cluster.Files.DbFolder)];

    private string[] ServerWords => [this["d"], "--config", this["s3.toml"], "--encryption-key-file", this["key"]];

    public string this[string name] => _server[name];

    public static async Task<StoreUnderTest> CreateAsync(int nodes)
    {
        var store = new StoreUnderTest();
        await File.WriteAllTextAsync(store["s3.toml"], ShortDays);
        await File.WriteAllTextAsync(store["node.conf"], "predastore.maintenance.orphan-interval-moved = 1s");
        store._server.Variables["S3D_HOCON"] = store["node.conf"];
        if (nodes > 1)
        {
            store._cluster = await S3Cluster.CreateAsync(ClusterShape.Three with { Environment = store._server.Variables });
            string file = store._cluster.Files.ConfigFile;
            await File.WriteAllTextAsync(file, File.ReadAllText(file).Replace("[s3]\n", ShortDays, StringComparison.Ordinal));
        }

        return store;
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + _ahead;

    public void Launch(params string[] flags)
    {
        if (_cluster is null)
            _server.Launch([.. ServerWords, .. flags]);
        foreach (int node in _cluster?.Nodes ?? [])
            _cluster!.StartNode(node, flags);
    }

    public async Task StartAsync(params string[] flags)
    {
        if (_cluster is not null)
            Launch(flags);
        await (_cluster?.WaitReadyAsync() ?? _server.StartAsync([.. ServerWords, .. flags]));
        S3 = _cluster?.Client() ?? _server.Client();
        await WaitAsync(async () => (await TryAsync("admin", "upgrade", "finish")).ExitCode == 0, "the highest feature level");
    }

    public Task StopAsync() => Task.WhenAll(Processes.Where(one => !one.HasExited).Select(one => one.KillAsync()));

    /// <summary>Restarts all nodes with a clock that is so many days ahead. Commands and raw requests use it too.</summary>
    public async Task RestartAtAsync(int days)
    {
        await StopAsync();
        _ahead = TimeSpan.FromDays(days);
        _server.Variables["LD_PRELOAD"] = await WrongClock.CompileAsync(this["wrongclock.so"]);
        _server.Variables["WRONG_CLOCK_SECONDS"] = $"{(long)_ahead.TotalSeconds}";
        await StartAsync();
    }

    public void SaveMetadata(string name)
    {
        foreach ((int node, string directory) in Metadata.Index())
            TemporaryFolder.Copy(directory, this[$"{name}-{node}"]);
    }

    public void PutMetadataBack(string name)
    {
        foreach ((int node, string directory) in Metadata.Index())
        {
            Directory.Delete(directory, recursive: true);
            TemporaryFolder.Copy(this[$"{name}-{node}"], directory);
        }
    }

    /// <summary>Loses all metadata, restores a backup over the disks, and starts.</summary>
    public async Task RestoreAsync(string backup)
    {
        await StopAsync();
        foreach (string directory in Metadata)
            Directory.Delete(directory, recursive: true);
        string[] restore = ["restore", "--from", this[backup], "--accept-loss", "--encryption-key-file"];
        if (_cluster is null)
        {
            Require(await RunAsync([.. restore, this["key"], "--server", this["d"]]));
            await StartAsync();
            return;
        }

        ClusterFolder files = _cluster.Files;
        restore = [.. restore, files.KeyFile, "--config", files.ConfigFile, "--base-path", files.Path, "--replace-metadata"];
        foreach (int node in _cluster.Nodes)
            Require(await RunAsync([.. restore, "--node", $"{node}"]));
        await new Administrator(_cluster).StartRestoredAsync();
    }

    public Task<CommandResult> TryAsync(params string[] words)
        => RunAsync([.. words, .. _cluster is null ? ["--endpoint", _server.Url] : new Administrator(_cluster).Target]);

    /// <summary>The output of an admin command that has to succeed, on one line.</summary>
    public async Task<string> AdminAsync(string words) => Require(await TryAsync(["admin", .. words.Split(' ')]));

    /// <summary>Waits until a job has ended two more rounds wherever it runs, or is paused.</summary>
    public async Task LetRunAsync(string job)
    {
        long[] before = [];
        await WaitAsync(async () => (before = await RoundsAsync()).Length > 0, $"the {job} exists");
        await WaitAsync(async () => (await RoundsAsync()).Zip(before).All(n => n.First < 0 || n.First > n.Second + 1), job);

        async Task<long[]> RoundsAsync() =>
        [
            .. from node in JsonNode.Parse((await TryAsync("status", "--json")).Output)!["nodes"]!.AsArray()
               from one in node["jobs"]?.AsArray() ?? []
               where $"{one["name"]}".StartsWith(job, StringComparison.Ordinal)
               select $"{one["state"]}" == "paused" ? -1 : (long)one["rounds"]!,
        ];
    }

    public Task PutAsync(string key)
        => S3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = key, ContentBody = BodyOf(key) });

    public Task ExpireAsync(int days) => S3.PutLifecycleConfigurationAsync(Bucket, new LifecycleConfiguration
    {
        Rules = [new LifecycleRule { Status = "Enabled", Filter = new(), Expiration = new() { Days = days } }],
    });

    public async Task<bool> HasAsync(string key)
    {
        using HttpResponseMessage response = await SendAsync(HttpMethod.Get, $"/{Bucket}/{key}");
        Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.NotFound, $"{key}: {response.StatusCode}");
        return await response.Content.ReadAsStringAsync() == BodyOf(key);
    }

    public async Task<HttpResponseMessage> SendAsync(HttpMethod method, string path)
    {
        using HttpClient http = _cluster?.Http() ?? OneServer.Http();
        using var request = new HttpRequestMessage(method, new Uri(_cluster?.Endpoint(1) ?? new Uri(_server.Url), path));
        if (_cluster is null)
            RequestSigner.Sign(request, OneServer.User, OneServer.Password, "us-east-1", GetUtcNow(), []);
        else
            RequestSigner.Sign(
                request, ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey, ClusterFolder.Region, GetUtcNow(), []);
        return await http.SendAsync(request);
    }

    public static Task WaitAsync(Func<Task<bool>> condition, string what)
        => S3Cluster.WaitUntilAsync(condition, OneServer.Limit, what);

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
            await _cluster.DisposeAsync();
        _server.Dispose();
    }

    public static string BodyOf(string key) => key + Noise.Text(key.Length * 70_000);

    private static string Require(CommandResult result)
    {
        Assert.True(result.ExitCode == 0, result.Error + result.Output);
        return string.Join(' ', result.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));
    }

    private async Task<CommandResult> RunAsync(string[] words)
    {
        using var launcher = new NodeLauncher();
        using StringWriter output = new(), error = new();
        var context = new CommandContext
        {
            Out = output,
            Error = error,
            In = TextReader.Null,
            Environment = name => _cluster is null ? _server.Variables.GetValueOrDefault(name) : null,
            Launcher = launcher,
            Time = this,
        };
        int code = await CommandLine.RunAsync(words, context).WaitAsync(Administrator.Limit);
        return new CommandResult(code, output.ToString(), error.ToString());
    }
}
