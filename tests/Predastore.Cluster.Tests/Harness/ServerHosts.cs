using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Links;
using Predastore.Host.Config;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// Starts, kills and waits for real <c>s3d</c> processes, each with a loopback address and a directory of its own. A test either
/// asks for a <see cref="ClusterShape"/>, or gives each host its command line. <see cref="HostClients"/>,
/// <see cref="HostStatus"/> and <see cref="HostCommands"/> talk to the hosts.
/// </summary>
public sealed class ServerHosts : IDisposable
{
    public const string SecretVariable = "S3D_CLUSTER_SECRET", Secret = "a-secret-of-the-tests";

    /// <summary>The longest wait, unless a test has its own.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    // A machine that does much else at once may need more: READY_SECONDS, as for start.sh.
    internal static readonly TimeSpan ReadyLimit = TimeSpan.FromSeconds(TestVariables.Number("READY_SECONDS", 120));

    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentDictionary<int, Life> _lives = [];
    private readonly ConcurrentStack<IDisposable> _owned = [];
    private readonly Dictionary<int, string?> _programs = [];
    private readonly ITestOutputHelper? _output;
    private volatile bool _hasFaults;

    /// <summary>Hosts with plain HTTP, whose command lines the test writes.</summary>
    public ServerHosts() => Admin = new Administrator(this);

    private ServerHosts(ClusterShape shape, ITestOutputHelper? output)
        : this()
    {
        (Shape, _output) = (shape, output);
        (Variables[RootKey.User], Variables[RootKey.Password]) = (ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey);
        Variables["S3D_REGION"] = ClusterFolder.Region;
        Variables.Remove("S3D_BUCKETS");
        if (shape is { Nodes: > 1, HasFile: false })
            Variables[SecretVariable] = Secret;
    }

    public LogCheck Logs { get; } = new();

    public LoopbackNetwork Network { get; } = LoopbackNetwork.Claim();

    /// <summary>Servers, clients and commands all take the root key and the region from here.</summary>
    public Dictionary<string, string> Variables { get; } = new()
    {
        [RootKey.User] = OneServer.User,
        [RootKey.Password] = OneServer.Password,
        ["S3D_BUCKETS"] = Workload.Bucket,
    };

    /// <summary>Hosts that have another address than their default one.</summary>
    public Dictionary<int, string> Addresses { get; } = [];

    /// <summary>What clients trust. Without it, they use plain HTTP.</summary>
    public string? CaFile { get; set; }

    public ClusterShape Shape => field ?? throw new InvalidOperationException("these hosts have no shape");

    /// <summary>Where the nodes of a <see cref="Shape"/> have their files.</summary>
    public ClusterFolder Files { get => field ?? throw new InvalidOperationException("these hosts have no shape"); private set; }

    /// <summary>How the nodes reach each other; null unless <see cref="ClusterShape.Relayed"/>.</summary>
    public LinkTable? Links { get; private set; }

    /// <summary>Where the nodes run; null unless <see cref="ClusterShape.Isolated"/>.</summary>
    public NetworkNamespace? Namespace { get; private set; }

    /// <summary>The numbers of the nodes of a <see cref="Shape"/>, from 1.</summary>
    public IEnumerable<int> Nodes => Enumerable.Range(1, Shape.Nodes);

    public string Tails => string.Concat(Started.Select(host => $"\n\n-- host {host} ({StateOf(host)})\n{this[host].Tail}"));

    internal Administrator Admin { get; }

    internal bool HasShape { get; private init; }

    /// <summary>True once the test has killed, stopped or frozen a node, or has called <see cref="AllowRetries"/>.</summary>
    internal bool HasFaults => _hasFaults || _lives.Values.Any(life => life.Process.WasInterrupted);

    /// <summary>The hosts that have or had a process.</summary>
    internal IEnumerable<int> Started => _lives.Keys.Order();

    /// <summary>The first host that runs, and preferably one that has been ready.</summary>
    internal int Gateway => Started.Where(IsRunning).OrderBy(host => !_lives[host].WasReady).FirstOrDefault(1);

    /// <summary>The last process of a host.</summary>
    public S3dProcess this[int host] => _lives[host].Process;

    /// <summary>Makes the files of a shape, and starts nothing.</summary>
    /// <param name="shape">The cluster.</param>
    /// <param name="output">Where the logs go when a test fails.</param>
    public static Task<ServerHosts> CreateAsync(ClusterShape shape, ITestOutputHelper? output = null)
        => new ServerHosts(shape, output) { HasShape = true }.OrDisposeAsync(hosts => hosts.PrepareAsync());

    /// <summary>Returns when the new cluster is ready.</summary>
    public static async Task<ServerHosts> StartAsync(ClusterShape shape, ITestOutputHelper? output = null)
        => await (await CreateAsync(shape, output)).OrDisposeAsync(hosts => hosts.FormAsync());

    /// <summary>Runs a test on a new cluster.</summary>
    public static async Task RunAsync(ClusterShape shape, ITestOutputHelper output, Func<ServerHosts, Task> test)
    {
        using ServerHosts cluster = await StartAsync(shape, output);
        await cluster.RunAsync(() => test(cluster));
    }

    /// <summary>Runs the body of a test. If it throws, the logs go to the test's output.</summary>
    public async Task RunAsync(Func<Task> body)
    {
        try
        {
            await body();
            Logs.AssertClean();
        }
        catch (Exception error)
        {
            // A finding in the logs replaces this exception when the hosts are disposed.
            (_output is null ? Console.WriteLine : (Action<string>)_output.WriteLine)(error + Tails);
            throw;
        }
    }

    public string Address(int host) => Addresses.GetValueOrDefault(host) ?? Network.Host(host);

    public string Url(int host)
        => CaFile is null ? $"http://{Address(host)}:9000" : $"https://{Address(host)}:{ClusterFolder.S3Port}";

    public Uri Endpoint(int host) => new(Url(host));

    public string PathOf(string name) => Path.Combine(_folder.Path, name);

    /// <summary>Creates a directory of <see cref="PathOf"/> that does not fail together with the others.</summary>
    public void PutOnOtherDrive(string name) => Keep(new OtherDrive(PathOf(name)));

    public string Data(int host) => PathOf($"host{host}");

    public string Own(int host, string name) => Path.Combine(Data(host), "_predastore", name);

    public string[] Line(params int[] hosts) => [.. hosts.Select(host => $"http://{Address(host)}{Data(host)}")];

    public string LogFile(int host) => PathOf($"{host}.log");

    /// <summary>The output of all processes of a host.</summary>
    public string LogOf(int host) => File.Exists(LogFile(host)) ? File.ReadAllText(LogFile(host)) : "";

    public bool HasLogged(int host, string words) => LogOf(host).Contains(words, StringComparison.Ordinal);

    /// <summary>The output of its last process. On a slow machine, warnings push a line out of the tail.</summary>
    public string Printed(int host) => LogOf(host)[_lives[host].LogStart..];

    public bool IsRunning(int host) => _lives.GetValueOrDefault(host) is { Process.HasExited: false };

    /// <summary>For a test that injects a fault. Killing, stopping or freezing a node implies it.</summary>
    public void AllowRetries() => _hasFaults = true;

    /// <summary>From its next start on, a node of the shape runs this program; null for that of the tests.</summary>
    public void UseProgram(int node, string? program) => _programs[node] = program;

    /// <summary>Starts a host with any command line, and optionally with another program.</summary>
    public void StartLine(
        int host, string[] line, string? program, IReadOnlyList<string>? prefix, Dictionary<string, string>? variables = null)
    {
        if (_lives.TryRemove(host, out Life? last))
        {
            AllowRetries();
            last.Process.Dispose();
        }

        int logStart = LogOf(host).Length;
        _lives[host] = new(S3dProcess.Start(Logs, line, LogFile(host), variables ?? Variables, program, prefix), logStart);
    }

    /// <summary>Starts <c>s3d server</c>.</summary>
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

    /// <summary>Starts a node of the shape with its usual command.</summary>
    public void StartNode(int node, params string[] flags)
    {
        if (IsRunning(node))
            throw new InvalidOperationException($"node {node} runs");
        StartLine(
            node, [.. Files.NodeArgs(node), .. flags], _programs.GetValueOrDefault(node, Shape.Program),
            [.. Namespace?.Enter ?? [], .. Shape.Prefix], Files.VariablesOf(node));
    }

    /// <summary>Starts the nodes of the shape that do not run, and waits until all are ready.</summary>
    public Task StartAllAsync(params string[] flags)
    {
        foreach (int node in Nodes.Where(node => !IsRunning(node)))
            StartNode(node, flags);
        return WaitReadyAsync();
    }

    /// <summary>The first start of a shape.</summary>
    public async Task FormAsync()
    {
        await StartAllAsync();
        if (Shape.Program is null || !Shape.HasFile)
            await this.WaitLevelAsync();
        if (!Shape.HasFile)
            await Admin.FinishSetupAsync();
    }

    /// <summary>kill -9, at the same moment as far as that goes.</summary>
    public Task KillAsync(params int[] hosts) => Task.WhenAll(hosts.Select(host => this[host].KillAsync()));

    public Task KillAllAsync() => KillAsync([.. Started]);

    /// <summary>SIGTERM. Each must end in order.</summary>
    public async Task StopAsync(params int[] hosts)
    {
        await Task.WhenAll(hosts.Select(host => this[host].TerminateAsync()));
        Assert.True(hosts.All(host => this[host].EndedInOrder), Tails);
    }

    /// <summary>Kills a node of the shape and starts it. It does not wait until it is ready.</summary>
    public async Task RestartAsync(int node)
    {
        await KillAsync(node);
        StartNode(node);
    }

    public async Task WipeAsync(int host)
    {
        await KillAsync(host);
        Directory.Delete(Data(host), recursive: true);
    }

    /// <summary>Waits until hosts pass their readiness check; without numbers, all that were started.</summary>
    public async Task WaitReadyAsync(params int[] hosts)
    {
        using HttpClient http = this.NewHttp();
        foreach (int host in hosts.Length > 0 ? hosts : Started)
            await Poll.UntilAsync(() => IsReadyAsync(host, http), ReadyLimit, () => $"ready host {host}{Tails}", Wait.Interval);
    }

    /// <exception cref="InvalidOperationException">The process has ended. The message has its last lines.</exception>
    public async Task<bool> IsReadyAsync(int host)
    {
        using HttpClient http = this.NewHttp();
        return await IsReadyAsync(host, http);
    }

    public Task UntilAsync(Func<bool> condition, string what) => Poll.UntilAsync(condition, Limit, () => what + Tails);

    public async Task PrintsAsync(int host, string text)
    {
        if (!Printed(host).Contains(text))
            await UntilAsync(() => this[host].HasExited || this[host].Tail.Contains(text), text);
        Assert.False(this[host].HasExited, Tails);
    }

    /// <summary>Waits until <c>s3d server</c> tells its user that it is ready.</summary>
    public Task ReadyAsync(params int[] hosts) => Task.WhenAll(hosts.Select(host => PrintsAsync(host, "To try it")));

    public void Dispose()
    {
        foreach (Life life in _lives.Values)
            life.Process.Dispose();
        while (_owned.TryPop(out IDisposable? owned))
            owned.Dispose();
        _folder.Dispose();
        Network.Dispose();
        Logs.AssertClean();
    }

    /// <summary>Disposes something after the processes have ended.</summary>
    internal T Keep<T>(T owned)
        where T : IDisposable
    {
        _owned.Push(owned);
        return owned;
    }

    private string StateOf(int host) => IsRunning(host) ? "runs" : $"exit code {this[host].ExitCode}";

    private async Task<bool> IsReadyAsync(int host, HttpClient http)
    {
        if (!IsRunning(host))
            throw new InvalidOperationException($"host {host} has ended{Tails}");
        return _lives[host].WasReady = await http.SaysReadyAsync(Url(host));
    }

    private async Task PrepareAsync()
    {
        Files = new ClusterFolder(this);
        CaFile = Files.CaFile;
        await Files.FillAsync();
        if (Shape.Isolated)
            Namespace = Keep(await NetworkNamespace.MakeAsync(Network, Shape.Nodes));
        if (Shape.Relayed)
        {
            Links = new LinkTable(Shape.Nodes);
            Keep(new LinkRelay(Links, () => Started.Where(IsRunning).Select(n => (n, this[n].Pid)))).Serve(Network, Nodes);
        }
    }

    private async Task<ServerHosts> OrDisposeAsync(Func<ServerHosts, Task> step)
    {
        try
        {
            await RunAsync(() => step(this));
            return this;
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private sealed record Life(S3dProcess Process, int LogStart)
    {
        public bool WasReady { get; set; }
    }
}
