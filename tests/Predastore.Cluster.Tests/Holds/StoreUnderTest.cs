using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Holds;

/// <summary>A single server or three hosts, with short timers and a clock that can be set.</summary>
internal sealed class StoreUnderTest(ServerHosts hosts, Dictionary<string, string> variables) : TimeProvider, IDisposable
{
    public const string Bucket = "data";

    private TimeSpan _ahead;

    public AmazonS3Client S3 { get; } = hosts.Shape.Nodes > 1 ? hosts.Client() : hosts.OnceClient();

    public IEnumerable<S3dProcess> Processes => hosts.Nodes.Select(node => hosts[node]);

    public string this[string name] => hosts.PathOf(name);

    public static async Task<StoreUnderTest> StartNewAsync(int nodes)
    {
        Dictionary<string, string> variables = [];
        ServerHosts hosts = await ServerHosts.StartAsync((nodes > 1 ? ClusterShape.Three : ClusterShape.One) with
        {
            S3Settings = "lifecycle_day_seconds = 1",
            Hocon = "predastore.maintenance.orphan-interval-moved = 1s",
            HasKeyFile = true,
            Environment = variables,
        });
        return (StoreUnderTest)(hosts.Admin.Time = new StoreUnderTest(hosts, variables));
    }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + _ahead;

    public void Launch() => hosts.Nodes.ToList().ForEach(node => hosts.StartNode(node));

    public async Task StartAsync(params string[] flags)
    {
        await hosts.StartAllAsync(flags);
        await WaitAsync(async () => (await TryAsync("admin", "upgrade", "finish")).ExitCode == 0, "the highest feature level");
    }

    public Task StopAsync() => hosts.KillAllAsync();

    /// <summary>Restarts all nodes with a clock that is so many days ahead. Commands and raw requests use it too.</summary>
    public async Task RestartAtAsync(int days)
    {
        await StopAsync();
        _ahead = TimeSpan.FromDays(days);
        variables["LD_PRELOAD"] = await WrongClock.CompileAsync(this["wrongclock.so"]);
        variables["WRONG_CLOCK_SECONDS"] = $"{(long)_ahead.TotalSeconds}";
        await StartAsync();
    }

    public void SaveMetadata(string name)
    {
        foreach (int node in hosts.Nodes)
            TemporaryFolder.Copy(hosts.Files.DbFolder(node), this[$"{name}-{node}"]);
    }

    public void PutMetadataBack(string name)
    {
        foreach (int node in hosts.Nodes)
        {
            Directory.Delete(hosts.Files.DbFolder(node), recursive: true);
            TemporaryFolder.Copy(this[$"{name}-{node}"], hosts.Files.DbFolder(node));
        }
    }

    /// <summary>Loses all metadata, restores a backup over the disks, and starts.</summary>
    public async Task RestoreAsync(string backup)
    {
        await StopAsync();
        foreach (int node in hosts.Nodes)
            Directory.Delete(hosts.Files.DbFolder(node), recursive: true);
        string[] from = ["--from", this[backup], "--encryption-key-file", hosts.Files.KeyFile];
        await hosts.Admin.RunAsync(hosts.Shape.Nodes > 1
            ? ["recover", hosts.Files.Drive(1), .. from, "--source", "backup", "--yes"]
            : ["restore", .. from, "--accept-loss", "--server", hosts.Files.Drive(1)]);
        await StartAsync();
    }

    public Task<CommandResult> TryAsync(params string[] words) => hosts.Admin.TryAsync([.. words, .. hosts.Admin.Target]);

    /// <summary>The output of an admin command that has to succeed, on one line.</summary>
    public async Task<string> AdminAsync(string words) => string.Join(
        ' ', (await hosts.Admin.AdminAsync(words.Split(' '))).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));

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
        using var request = new HttpRequestMessage(method, new Uri(hosts.Endpoint(1), path));
        RequestSigner.Sign(request, hosts.TargetOf(1), GetUtcNow());
        return await hosts.Http().SendAsync(request);
    }

    public static Task WaitAsync(Func<Task<bool>> condition, string what) => Wait.UntilAsync(condition, OneServer.Limit, what);

    public static string BodyOf(string key) => key + Noise.Text(key.Length * 70_000);

    public void Dispose() => hosts.Dispose();
}
