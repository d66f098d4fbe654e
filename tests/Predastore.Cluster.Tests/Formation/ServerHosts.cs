using System.Text.RegularExpressions;
using Amazon.S3;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Formation;

/// <summary>
/// Processes of <c>s3d server</c> that form a cluster, each with a loopback address and a directory of its own.
/// </summary>
internal sealed class ServerHosts : IDisposable
{
    public const string SecretVariable = "S3D_CLUSTER_SECRET", Secret = "a-secret-of-the-tests";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly LoopbackNetwork _network = LoopbackNetwork.Claim();
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<int, S3dProcess> _processes = [];
    private readonly Dictionary<int, int> _logStarts = [];

    public LogCheck Logs { get; } = new();

    public Dictionary<string, string> Variables { get; } = new()
    {
        ["S3D_ROOT_USER"] = OneServer.User,
        ["S3D_ROOT_PASSWORD"] = OneServer.Password,
        ["S3D_BUCKETS"] = Workload.Bucket,
    };

    /// <summary>Hosts that have another address than their default one.</summary>
    public Dictionary<int, string> Addresses { get; } = [];

    public S3dProcess this[int host] => _processes[host];

    public string Tails => string.Concat(_processes.Select(one => $"\n\n-- host {one.Key}\n{one.Value.Tail}"));

    public string Address(int host) => Addresses.GetValueOrDefault(host) ?? _network.Host(host);

    public string Url(int host) => $"http://{Address(host)}:9000";

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    public string Data(int host) => PathOf($"host{host}");

    public string Own(int host, string name) => Path.Combine(Data(host), "_predastore", name);

    public string[] Line(params int[] hosts) => [.. hosts.Select(host => $"http://{Address(host)}{Data(host)}")];

    /// <summary>The output of all processes of a host.</summary>
    public string LogOf(int host) => PathOf($"{host}.log") is var file && File.Exists(file) ? File.ReadAllText(file) : "";

    /// <summary>The output of its last process. On a slow machine, warnings push a line out of the tail.</summary>
    public string Printed(int host) => LogOf(host)[_logStarts[host]..];

    public AmazonS3Client Client(int host) => OneServer.ClientOf(Url(host), password: Variables["S3D_ROOT_PASSWORD"]);

    /// <param name="host">Its number in the test.</param>
    /// <param name="words">The command line after <c>server</c>.</param>
    /// <param name="variables">Instead of <see cref="Variables"/>.</param>
    /// <param name="prefix">Enters its namespace, in which it needs no address.</param>
    public void Start(
        int host, string[] words, Dictionary<string, string>? variables = null, IReadOnlyList<string>? prefix = null)
    {
        string[] address = prefix is null ? ["--address", $"{Address(host)}:9000"] : [];
        StartLine(host, ["server", .. words, .. address], null, prefix, variables);
    }

    /// <summary>Starts a host with any command line, and optionally with another program.</summary>
    public void StartLine(
        int host, string[] line, string? program, IReadOnlyList<string>? prefix, Dictionary<string, string>? variables = null)
    {
        _processes.GetValueOrDefault(host)?.Dispose();
        _logStarts[host] = LogOf(host).Length;
        _processes[host] = S3dProcess.Start(Logs, line, PathOf($"{host}.log"), variables ?? Variables, program, prefix);
    }

    /// <summary>Waits until a host passes its readiness check.</summary>
    public Task ServesAsync(int host) => Poll.UntilAsync(
        () => IsReadyAsync(host), Limit, () => $"the readiness of host {host}{Tails}", TimeSpan.FromMilliseconds(200));

    public async Task<bool> IsReadyAsync(int host)
    {
        Assert.False(this[host].HasExited, $"host {host} has exited{Tails}");
        using var http = new HttpClient { Timeout = TimeSpan.FromSeconds(5) };
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri($"{Url(host)}/_/health/ready"));
            return response.IsSuccessStatusCode;
        }
        catch (Exception error) when (NoAnswer.IsBroken(error))
        {
            return false;
        }
    }

    /// <summary>Copies the directory of a running host at one instant, like the snapshot of a virtual machine.</summary>
    public async Task SnapshotAsync(int host, string target)
    {
        // The threads stop some time after the signal, and finish their system calls first.
        this[host].Freeze();
        await UntilAsync(() => Directory.GetDirectories($"/proc/{this[host].Pid}/task").All(HasStopped), $"host {host} stops");
        TemporaryFolder.Copy(Data(host), target);
        this[host].Thaw();

        static bool HasStopped(string thread)
        {
            try
            {
                return File.ReadAllText($"{thread}/status").Contains("State:\tT");
            }
            catch (IOException)
            {
                // The thread has just ended.
                return true;
            }
        }
    }

    public async Task WipeAsync(int host)
    {
        await this[host].KillAsync();
        Directory.Delete(Data(host), recursive: true);
    }

    public Task UntilAsync(Func<bool> condition, string what)
        => Poll.UntilAsync(condition, Limit, () => what + Tails, TimeSpan.FromMilliseconds(10));

    public async Task PrintsAsync(int host, string text)
    {
        if (!Printed(host).Contains(text))
            await UntilAsync(() => this[host].HasExited || this[host].Tail.Contains(text), text);
        Assert.False(this[host].HasExited, Tails);
    }

    public Task ReadyAsync(params int[] hosts) => Task.WhenAll(hosts.Select(host => PrintsAsync(host, "To try it")));

    /// <summary>Starts a host that must exit with a message, and must not get the master key.</summary>
    public async Task RefusedAsync(int host, string[] words, string message, Dictionary<string, string>? variables = null)
    {
        Start(host, words, variables);
        await this[host].WaitForExitAsync();
        Assert.Contains(message, this[host].Tail);
        Assert.NotEqual(0, this[host].ExitCode);
        Assert.False(File.Exists(Own(host, "master.key")));
    }

    public async Task<string> RunAsync(params string[] words)
    {
        CommandResult result = await S3dProcess.RunAsync(words, Variables);
        Assert.True(result.ExitCode == 0, result.Output + result.Error + Tails);
        return result.Output.Trim();
    }

    public Task<string> AdminAsync(int host, params string[] words) => RunAsync(["admin", .. words, "--endpoint", Url(host)]);

    /// <summary>Issues a replication key at the target, and enters it at the source as the remote "dr".</summary>
    public async Task ConnectAsync(int source, int target, string[] acceptOptions, params string[] setOptions)
    {
        string key = await AdminAsync(target, ["remote", "accept", "--name", "main", .. acceptOptions]);
        await File.WriteAllTextAsync(PathOf("secret"), Regex.Match(key, @"Secret: (\S+)").Groups[1].Value);
        await AdminAsync(source,
        [
            "remote", "set", "--name", "dr", "--address", Url(target), "--plain-http",
            "--key-id", Regex.Match(key, @"LINK-\w+").Value, "--secret-file", PathOf("secret"), .. setOptions,
        ]);
    }

    /// <summary>A new cluster serves before it has raised its feature level, and never raises it after a restart.</summary>
    public async Task FormedAsync(params int[] hosts)
    {
        await ReadyAsync(hosts);
        foreach (int host in hosts)
            await StatusAsync(host, status => status.FeatureLevel == Actors.Metadata.FeatureLevels.Max);
        await SettledAsync(hosts[0], hosts.Length);
    }

    /// <summary>Waits until the cluster is healthy, has so many nodes, and has nothing left to do.</summary>
    public Task<ClusterStatus> SettledAsync(int host, int nodes) => StatusAsync(host, status
        => status is { Health: "ok" or "warning", Maintenance.Work.Count: 0 } && status.Nodes.Count == nodes
        && status.Warnings.All(warning => warning.Contains("confirm-saved") || warning.Contains("voter")));

    public async Task<ClusterStatus> StatusAsync(int host, Func<ClusterStatus, bool> condition)
    {
        StatusTarget target = StatusTarget.Resolve(null, Url(host), null, Variables.GetValueOrDefault);
        ClusterStatus? status = null;
        await Poll.UntilAsync(
            async () =>
            {
                try
                {
                    return condition(
                        status = await new StatusClient(TimeProvider.System).GetAsync(target, CancellationToken.None));
                }
                catch (StartupException)
                {
                    return false;
                }
            },
            Limit,
            () => $"another status than {status?.Health} {status?.Raft} {string.Join(' ', status?.Maintenance.Work ?? [])} "
                + $"{string.Join(' ', status?.Storages.Select(disk => $"{disk.Id}:{disk.State}") ?? [])}\n"
                + string.Join('\n', status?.Warnings ?? []) + Tails,
            TimeSpan.FromMilliseconds(300));
        return status!;
    }

    public void Dispose()
    {
        foreach (S3dProcess process in _processes.Values)
            process.Dispose();
        _folder.Dispose();
        _network.Dispose();
        Logs.AssertClean();
    }
}
