using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Amazon.Runtime;
using Amazon.S3;
using Predastore.Actors.Maintenance;
using Predastore.Cluster.Tests.Links;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Census;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Admin.Users;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// Real <c>s3d</c> processes on loopback addresses of their own, with files of their own. Disposing kills the processes and
/// removes the files, also when starting failed half-way.
/// </summary>
public sealed class S3Cluster : IAsyncDisposable
{
    // A machine that does much else at once may need more: READY_SECONDS, as for start.sh.
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(TestVariables.Number("READY_SECONDS", 120));
    private static readonly TimeSpan CensusTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly LoopbackNetwork _network;
    private readonly S3dProcess?[] _processes;
    private readonly string?[] _programs;
    private readonly List<IDisposable> _clients = [];
    private readonly ITestOutputHelper? _output;
    private readonly LinkRelay? _relay;
    private HttpClient _http;
    private volatile int _moved;
    private volatile bool _hasFaults;

    private S3Cluster(ClusterShape shape, LoopbackNetwork network, ClusterFolder files, ITestOutputHelper? output)
    {
        Shape = shape;
        Files = files;
        _network = network;
        _output = output;
        _processes = new S3dProcess?[shape.Nodes + 1];
        _programs = [.. Enumerable.Repeat(shape.Program, shape.Nodes + 1)];
        if (shape.Relayed)
        {
            Links = new LinkTable(shape.Nodes);
            _relay = Relay(Links);
        }

        _http = HealthClient();
    }

    public ClusterShape Shape { get; }

    public ClusterFolder Files { get; }

    public LogCheck Logs { get; } = new();

    /// <summary>How the nodes reach each other; null unless <see cref="ClusterShape.Relayed"/>.</summary>
    public LinkTable? Links { get; }

    /// <summary>Where the nodes run; null unless <see cref="ClusterShape.Isolated"/>.</summary>
    public NetworkNamespace? Namespace { get; private init; }

    /// <summary>Node numbers, from 1.</summary>
    public IEnumerable<int> Nodes => Enumerable.Range(1, Shape.Nodes);

    /// <summary>Makes the files and starts all nodes; returns when all are ready.</summary>
    /// <param name="output">Where logs go when something fails.</param>
    public static async Task<S3Cluster> StartAsync(ClusterShape shape, ITestOutputHelper? output = null)
    {
        S3Cluster cluster = await CreateAsync(shape, output);
        try
        {
            foreach (int node in cluster.Nodes)
                cluster.StartNode(node);
            await cluster.WaitReadyAsync();
            if (shape.Program is null)
                await cluster.WaitLevelAsync();
            return cluster;
        }
        catch
        {
            cluster.DumpLogs();
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes the files and starts nothing: for tests of what a start refuses.</summary>
    public static async Task<S3Cluster> CreateAsync(ClusterShape shape, ITestOutputHelper? output = null)
    {
        LoopbackNetwork network = LoopbackNetwork.Claim();
        ClusterFolder? files = null;
        try
        {
            files = new ClusterFolder(shape, network);
            await files.FillAsync();
            NetworkNamespace? own = shape.Isolated ? await NetworkNamespace.MakeAsync(network, shape.Nodes) : null;
            return new S3Cluster(shape, network, files, output) { Namespace = own };
        }
        catch
        {
            files?.Dispose();
            network.Dispose();
            throw;
        }
    }

    /// <summary>Runs a test's body; when it throws, the logs of all nodes go to the test's output.</summary>
    public async Task RunAsync(Func<Task> body)
    {
        try
        {
            await body();
            Logs.AssertClean();
        }
        catch (Exception error)
        {
            // A finding in the logs replaces this exception when the cluster is disposed.
            _output?.WriteLine(error.ToString());
            DumpLogs();
            throw;
        }
    }

    public string Host(int node) => node == _moved ? _network.HiddenHost(node) : _network.Host(node);

    /// <summary>Gives one node another address. The caller writes it into the cluster file.</summary>
    public void Move(int node) => _moved = node;

    /// <summary>Lets the checks for readiness trust what the CA file holds now.</summary>
    public void ReadCaAgain() => Interlocked.Exchange(ref _http, HealthClient()).Dispose();

    public int DataPort(int node) => _network.DataPort(node);

    public Uri Endpoint(int node) => new($"https://{Host(node)}:{ClusterFolder.S3Port}");

    /// <summary>The process of a node that was started.</summary>
    public S3dProcess Process(int node) => _processes[node] ?? throw new InvalidOperationException($"node {node} was not started");

    public bool IsRunning(int node) => _processes[node] is { HasExited: false };

    /// <summary>From its next start on a node runs this <c>s3d.dll</c>; null for that of the tests.</summary>
    public void UseProgram(int node, string? program) => _programs[node] = program;

    /// <summary>Starts a node that does not run.</summary>
    public void StartNode(int node, params string[] moreArgs)
    {
        if (IsRunning(node))
            throw new InvalidOperationException($"node {node} runs");
        if (_processes[node] is not null)
            AllowRetries();
        _processes[node]?.Dispose();
        _processes[node] = S3dProcess.Start(
            Logs, [.. Shape.Formed ? Files.ServerArgs(node, Shape, Host) : Files.NodeArgs(node, Shape), .. moreArgs],
            Files.LogFile(node), EnvironmentOf(node), _programs[node],
            [.. Namespace?.Enter ?? [], .. Shape.Prefix]);
    }

    /// <summary>kill -9 of nodes, at the same moment as far as that goes.</summary>
    public Task KillAsync(params int[] nodes) => Task.WhenAll(nodes.Select(node => Process(node).KillAsync()));

    /// <summary>kill -9 and start again; does not wait until it is ready.</summary>
    public async Task RestartAsync(int node)
    {
        await KillAsync(node);
        StartNode(node);
    }

    /// <summary>Waits until nodes answer that they are ready; without numbers, all that run.</summary>
    /// <exception cref="InvalidOperationException">A process has ended; the message has its last lines.</exception>
    /// <exception cref="TimeoutException">It took too long; the message has what they answered last.</exception>
    public async Task WaitReadyAsync(params int[] nodes)
    {
        int[] wanted = nodes.Length > 0 ? nodes : [.. Nodes.Where(node => _processes[node] is not null)];
        long started = Stopwatch.GetTimestamp();
        foreach (int node in wanted)
        {
            string answer = "not asked";
            while ((answer = await AskReadyAsync(node)) != "ready")
            {
                if (Process(node).HasExited)
                    throw new InvalidOperationException($"node {node} ended with exit code {Process(node).ExitCode}:{Environment.NewLine}{Process(node).Tail}");
                if (Stopwatch.GetElapsedTime(started) > ReadyTimeout)
                    throw new TimeoutException($"node {node} is not ready after {ReadyTimeout.TotalSeconds} s: {answer}");
                await Task.Delay(PollInterval);
            }
        }
    }

    /// <summary>Polls a condition that the cluster brings about.</summary>
    public static Task WaitUntilAsync(Func<Task<bool>> condition, TimeSpan timeout, string what)
    {
        long started = Stopwatch.GetTimestamp();
        return Poll.UntilAsync(HoldsAsync, timeout, what, PollInterval);

        async Task<bool> HoldsAsync()
        {
            try
            {
                return await condition();
            }
            catch (StartupException silent) when (silent.ExitCode == ExitCode.Unreachable && Stopwatch.GetElapsedTime(started) < timeout)
            {
                // On a busy machine a node may miss the few seconds that the command line gives it.
                return false;
            }
        }
    }

    /// <summary>For a test that injects a fault. Killing, stopping or freezing a node implies it.</summary>
    public void AllowRetries() => _hasFaults = true;

    /// <summary>The AWS SDK, talking to one node. It retries only after a fault. Lives as long as the cluster.</summary>
    public AmazonS3Client Client(int node = 1, Action<AmazonS3Config>? configure = null, AWSCredentials? credentials = null)
    {
        var config = new AmazonS3Config
        {
            ServiceURL = Endpoint(node).ToString(),
            AuthenticationRegion = ClusterFolder.Region,
            ForcePathStyle = true,
            HttpClientFactory = new TrustedHttp(Files.CaFile),
        };
        configure?.Invoke(config);
        var client = new StrictS3Client(
            credentials ?? new BasicAWSCredentials(ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey), config,
            () => _hasFaults || _processes.Any(process => process is { WasInterrupted: true }));
        lock (_clients)
            _clients.Add(client);
        return client;
    }

    /// <summary>A client for measurements and large loads. A TLS handshake costs several times as much as a request.</summary>
    public AmazonS3Client KeepAliveClient(int node = 1)
        => Client(node, config => config.HttpClientFactory = new TrustedHttp(Files.CaFile) { KeepsAlive = true });

    /// <summary>A plain HTTPS client of a node, for requests that no SDK would send.</summary>
    public HttpClient Http(int node = 1)
    {
        var client = new HttpClient(new TrustedHttp(Files.CaFile).CreateHandler()) { BaseAddress = Endpoint(node) };
        lock (_clients)
            _clients.Add(client);
        return client;
    }

    /// <summary>What <c>s3d status</c> shows of one node's answer. No process of its own is started for it: that would be a load beside what is measured.</summary>
    /// <exception cref="StartupException">The node does not answer.</exception>
    public async Task<ClusterStatus> StatusAsync(int node = 1)
    {
        StatusTarget target = Target(node);
        return await new StatusClient(TimeProvider.System).GetAsync(target, CancellationToken.None);
    }

    /// <summary>Waits for a leader. Ask just before a fault, because load can move the leadership.</summary>
    public async Task<int> LeaderAsync()
    {
        uint? leader = null;
        await WaitUntilAsync(async () => (leader = (await TryStatusAsync())?.Raft.Leader) > 0, ReadyTimeout, "a leader");
        return (int)leader!;
    }

    /// <summary>The status; null while the node does not answer, as in trouble or on a machine that does much else.</summary>
    public async Task<ClusterStatus?> TryStatusAsync(int node = 1)
    {
        try
        {
            return await StatusAsync(node);
        }
        catch (StartupException)
        {
            return null;
        }
    }

    /// <summary>What <c>s3d admin census</c> shows of the answer of one node that runs.</summary>
    /// <exception cref="StartupException">The node does not answer, or cannot count now.</exception>
    public Task<CensusResult> CensusAsync(int? node = null) => new AdminClient(TimeProvider.System).RunAsync(
        Target(node ?? Nodes.First(IsRunning)), CensusActions.Count, new(), CensusTimeout, CancellationToken.None);

    /// <summary>Sets the default rewind window. With 0, deletions free space, and so does the history of earlier ones.</summary>
    public Task SetRewindAsync(long keepSeconds) => new AdminClient(TimeProvider.System).RunAsync(
        Target(Nodes.First(IsRunning)), RewindActions.Set, new(Default: true, KeepSeconds: keepSeconds),
        AdminClient.ActionTimeout, CancellationToken.None);

    /// <summary>Calls an action of the IAM API, or one that only administrators have, as <c>s3d admin</c> does.</summary>
    /// <returns>Its result.</returns>
    /// <exception cref="StartupException">It was refused.</exception>
    public async Task<JsonObject> IdentityAsync(string action, params (string Name, string Value)[] parameters)
    {
        var call = new IdentityCall { Action = action, Parameters = parameters.ToDictionary(pair => pair.Name, pair => pair.Value) };
        return (await new AdminClient(TimeProvider.System).RunAsync(
            Target(Nodes.First(IsRunning)), IdentityActions.Change, call, AdminClient.ActionTimeout, CancellationToken.None)).Result;
    }

    /// <summary>Waits until a node gives this answer to the question whether it may be stopped.</summary>
    public Task WaitStoppableAsync(int node, HttpStatusCode wanted)
    {
        HttpClient http = Http(node);
        return WaitUntilAsync(
            async () =>
            {
                using HttpResponseMessage answer = await http.GetAsync(new Uri("/_/health/stoppable", UriKind.Relative));
                return answer.StatusCode == wanted;
            },
            TimeSpan.FromMinutes(3), $"status {wanted} of node {node}");
    }

    /// <summary>The last lines of every node, to the test's output; of a cluster that many tests share, to the console.</summary>
    public void DumpLogs()
    {
        Action<string> write = _output is null ? Console.WriteLine : _output.WriteLine;
        foreach (int node in Nodes)
            if (_processes[node] is { } process)
                write($"--- node {node} ({(process.HasExited ? $"exit code {process.ExitCode}" : "runs")}){Environment.NewLine}{process.Tail}");
    }

    public ValueTask DisposeAsync()
    {
        lock (_clients)
            foreach (IDisposable client in _clients)
                client.Dispose();
        _http.Dispose();
        foreach (S3dProcess? process in _processes)
            process?.Dispose();
        _relay?.Dispose();
        Namespace?.Dispose();
        Files.Dispose();
        _network.Dispose();
        Logs.AssertClean();
        return ValueTask.CompletedTask;
    }

    // A new cluster serves before it has raised its feature level, and until then it refuses what the level brings.
    // A node with an environment of its own may have a wrong clock, and refuse every signature.
    internal Task WaitLevelAsync() => Task.WhenAll((Shape.NodeEnvironment is null ? Nodes : [1]).Select(node => WaitUntilAsync(
        async () => await TryStatusAsync(node) is { } status && status.FeatureLevel == status.Nodes.Max(row => row.LevelMax),
        ReadyTimeout, $"the feature level of node {node}")));

    private HttpClient HealthClient() => new(new TrustedHttp(Files.CaFile).CreateHandler()) { Timeout = TimeSpan.FromSeconds(2) };

    internal StatusTarget Target(int node)
        => StatusTarget.Resolve(ClusterFile.Load(Files.ConfigFile), Endpoint(node).ToString(), Files.CaFile, _ => null);

    private LinkRelay Relay(LinkTable links)
    {
        var relay = new LinkRelay(links, () => Nodes.Where(IsRunning).Select(node => (node, Process(node).Pid)));
        foreach (int node in Nodes)
        {
            IPAddress dialled = IPAddress.Parse(_network.Host(node)), listening = IPAddress.Parse(_network.HiddenHost(node));
            relay.Serve(node, new IPEndPoint(dialled, ClusterFolder.ControlPort), new IPEndPoint(listening, ClusterFolder.ControlPort), datagrams: false);
            relay.Serve(node, new IPEndPoint(dialled, DataPort(node)), new IPEndPoint(listening, _network.HiddenDataPort(node)), datagrams: true);
        }

        return relay;
    }

    private IReadOnlyDictionary<string, string> EnvironmentOf(int node)
    {
        var all = new Dictionary<string, string>(Shape.Environment);
        if (Shape.Formed)
        {
            (all["S3D_ROOT_USER"], all["S3D_ROOT_PASSWORD"]) = (ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey);
            all["S3D_REGION"] = ClusterFolder.Region;
        }

        if (Shape.Hocon.Length > 0)
            all["S3D_HOCON"] = Files.HoconFile;
        if (Shape.NodeEnvironment is { } own)
            foreach ((string name, string value) in own(Files, node))
                all[name] = value;
        return all;
    }

    private async Task<string> AskReadyAsync(int node)
    {
        try
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri(Endpoint(node), "/_/health/ready"));
            return response.IsSuccessStatusCode ? "ready" : $"{(int)response.StatusCode} {response.ReasonPhrase}";
        }
        catch (Exception e) when (NoAnswer.IsBroken(e))
        {
            return e.GetBaseException().Message;
        }
    }
}
