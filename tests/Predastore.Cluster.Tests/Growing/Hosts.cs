using Amazon.Runtime;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Xunit;

namespace Predastore.Cluster.Tests.Growing;

/// <summary>The hosts of a folder that <c>s3d setup</c> or <c>s3d grow</c> makes. Each runs from its own files alone.</summary>
internal sealed class Hosts(string root) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);

    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly Dictionary<int, S3dProcess> _nodes = [];

    public LogCheck Logs { get; } = new();

    public string Config => Path.Combine(Folder, "cluster.toml");

    private string Folder => Path.Combine(root, "cluster");

    private string Tails => string.Join("\n\n", _nodes.Values.Select(node => node.Tail));

    public string this[int node] => _network.Host(node);

    /// <summary>Runs <c>setup</c> or <c>grow</c> on the folder.</summary>
    public async Task MakeAsync(IReadOnlyDictionary<string, string>? variables, params string[] words)
    {
        await RunAsync(variables, [.. words, "--out", Folder]);
        // QUIC takes a port on all addresses, and other tests run beside this one.
        string text = File.ReadAllText(Config);
        for (int node = 1; node <= 3; node++)
            text = text.Replace($"port = {9990 + node}\n", $"port = {_network.DataPort(node)}\n", StringComparison.Ordinal);
        File.WriteAllText(Config, text);
        await RunAsync(null, "grow", "--out", Folder);
    }

    public async Task FinishAsync(string shards)
    {
        using S3dProcess finish = S3dProcess.Start(
            Logs,
            ["grow", "finish", "--config", Config, "--shards", shards, "--timeout", "120"], Path.Combine(root, "finish.log"),
            new Dictionary<string, string>());
        await S3Cluster.WaitUntilAsync(() => Task.FromResult(finish.HasExited), Limit, "the end of the command");
        Assert.True(finish.ExitCode == 0, $"{finish.Tail}\n\n{Tails}");
    }

    public void Start(params int[] nodes)
    {
        foreach (int node in nodes)
        {
            string files = Path.Combine(Folder, "hosts", this[node]);
            _nodes.GetValueOrDefault(node)?.Dispose();
            _nodes[node] = S3dProcess.Start(
                Logs, ["--config", Path.Combine(files, "cluster.toml"), "--node", $"{node}", "--base-path", root],
                Path.Combine(root, $"node-{node}.log"),
                new Dictionary<string, string> { ["ENCRYPTION_KEY_FILE"] = Path.Combine(files, "master.key") });
        }
    }

    public Task KillAsync(params int[] nodes) => Task.WhenAll(nodes.Select(node => _nodes[node].KillAsync()));

    public Task ReadyAsync(int node) => RunAsync(null, "wait", "--config", Config, "--node", $"{node}", "--timeout", "55");

    /// <summary>Waits until the status of the first node that answers says something.</summary>
    public async Task UntilAsync(string what, Func<ClusterStatus, bool> condition)
    {
        StatusTarget target = StatusTarget.Resolve(ClusterFile.Load(Config), null, null, _ => null);
        string last = "";
        try
        {
            await S3Cluster.WaitUntilAsync(AskAsync, Limit, what);
        }
        catch (TimeoutException error)
        {
            throw new TimeoutException($"{error.Message}\n{last}\n{Tails}");
        }

        async Task<bool> AskAsync()
        {
            try
            {
                ClusterStatus status = await new StatusClient(TimeProvider.System).GetAsync(target, CancellationToken.None);
                last = $"{status.Health} {status.Redundancy} {string.Join(' ', status.Maintenance.Work)} "
                    + string.Join(' ', status.Warnings);
                return condition(status);
            }
            catch (StartupException silent)
            {
                last = silent.Message;
                return false;
            }
        }
    }

    public AmazonS3Client Client(int node, AWSCredentials? key = null)
    {
        ClusterFile file = ClusterFile.Load(Config);
        return new AmazonS3Client(
            key ?? new BasicAWSCredentials(file.Auths[0].AccessKeyId, file.Auths[0].SecretAccessKey),
            new AmazonS3Config
            {
                ServiceURL = $"https://{this[node]}:{file.S3.Port}",
                AuthenticationRegion = file.Region,
                ForcePathStyle = true,
                HttpClientFactory = new TrustedHttp(Path.Combine(Folder, "ca.pem")),
                MaxErrorRetry = 0,
            });
    }

    public void Dispose()
    {
        foreach (S3dProcess node in _nodes.Values)
            node.Dispose();
        _network.Dispose();
        Logs.AssertClean();
    }

    private static async Task RunAsync(IReadOnlyDictionary<string, string>? variables, params string[] words)
    {
        CommandResult result = await S3dProcess.RunAsync(words, variables);
        Assert.True(result.ExitCode == 0, result.Output + result.Error);
    }
}
