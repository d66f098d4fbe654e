using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Monitoring;
using Predastore.Host.Operate;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Auth;
using Predastore.Http.Console;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Logs;
using Predastore.Http.Server;
using Predastore.Shards.Metrics;
using Predastore.Shards.Transport;

namespace Predastore.Host.Nodes;

/// <summary>
/// A node with its gate. A stop loses no request: load balancers and the other nodes are told first and have time to go elsewhere, requests
/// under way end, and only then the node leaves.
/// </summary>
internal sealed partial class RunningNode : IRunningNode, INodeHealth
{
    /// <summary>Time that requests and shards under way get to end when the node stops.</summary>
    public static readonly TimeSpan ServeOnMax = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan BucketRetry = TimeSpan.FromSeconds(5);

    // A node that is not ready by then waits for something that clients should not wait for.
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(30);

    private readonly ClusterNode _node;
    private readonly NodeStatusSource _status;
    private readonly CurrentFile _file;
    private readonly ClusterTrust _trust;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Readiness _readiness = new(TimeProvider.System);
    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private volatile bool _hasBeenReady;
    private S3Endpoint? _door;
    private AccessLog? _accessLog;
    private AuditLog? _auditLog;
    private SlowRequests? _slow;
    private NodeTelemetry? _telemetry;
    private CertificateWatch? _certificates;
    private MasterKeyWatch? _masterKeys;
    private Task _buckets = Task.CompletedTask;
    private Task _leading = Task.CompletedTask;

    private RunningNode(NodeOptions options, ClusterNode node, ClusterTrust trust, ILoggerFactory loggers)
    {
        Options = options;
        (_node, _trust, _loggers) = (node, trust, loggers);
        _log = loggers.CreateLogger<RunningNode>();
        _file = new CurrentFile(options, node, _log);
        _status = new NodeStatusSource(_file, node);
    }

    public NodeOptions Options { get; }

    public bool IsReady
    {
        get
        {
            bool ready = _node.IsReady;
            if (ready)
                _hasBeenReady = true;
            return ready;
        }
    }

    public bool IsStarting => !_hasBeenReady && !_readiness.IsStopping && TimeProvider.System.GetElapsedTime(_startedAt) < StartMax;

    public int ServingNodes => Options.Cluster.Nodes.Count(_node.Topology.IsUsable);

    public string WaitsFor => _node.WaitsFor();

    public Task Completion => _node.Completion;

    public bool TellReady() => _readiness.Tell(IsReady);

    public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => _status.GetAsync(cancel);

    /// <exception cref="StartupException">The S3 port cannot be bound.</exception>
    public static async Task<RunningNode> OpenDoorAsync(
        NodeOptions options, ClusterNode node, ClusterTrust trust, NodeMeters meters, ILoggerFactory loggers, CancellationToken cancel)
    {
        var running = new RunningNode(options, node, trust, loggers);
        var traffic = new LiveTraffic(TimeProvider.System);
        node.Reports.ServeTraffic(traffic.Report);
        try
        {
            running.OpenLogs();
            running._door = await S3Endpoint.StartAsync(
                new S3EndpointOptions
                {
                    Endpoint = await ListenAsync(options.S3, cancel),
                    Plain = options.S3Plain is { } plain ? await ListenAsync(plain, cancel) : null,
                    Console = options.Console is { } console ? await ListenAsync(console, cancel) : null,
                    Certificate = trust.Certificate,
                    CurrentCertificate = () => trust.CertificateContext,
                    Region = options.Cluster.Region,
                    StrictRegion = options.Cluster.S3.StrictRegion,
                    AllowsKeysOverHttp = options.Cluster.S3.CustomerKeysOverHttp,
                    TrustedProxies = options.Cluster.S3.TrustedProxies,
                    Domains = [.. options.Cluster.S3.Domains.OrderByDescending(domain => domain.Length)],
                    WebsiteDomains = [.. options.Cluster.S3.WebsiteDomains.OrderByDescending(domain => domain.Length)],
                    Identities = new Identities(AccountsOf(options.Cluster), node.Store, node.Masters.Keys, TimeProvider.System),
                    Masters = node.Masters.Keys,
                    Hindrance = async cancel => (await new UpgradeAdmin(node).StatusAsync(cancel)).Message,
                    Store = node.Store,
                    Health = running,
                    Admin = gate => NodeAdmin.Of(running._file, node, gate, traffic),
                    Traffic = traffic,
                    Loggers = loggers,
                    Meters = meters,
                    Jobs = node.Jobs,
                    AccessLog = running._accessLog,
                    AuditLog = running._auditLog,
                    Tracer = node.Traces.Tracer,
                    Vault = options.Vault is { } vault ? VaultOf(vault) : null,
                    LogsDeliverAfter = node.TimeOf("predastore.bucket-logs.deliver-after"),
                    Limits = OpenFiles.ForClients(
                        [.. Enumerable.Repeat(options, options.AllInProcess ? options.Cluster.Nodes.Count : 1)], OpenFiles.Limit()),
                },
                cancel);
            node.Reports.AddWarnings(() => running._door.VaultTrouble is { } trouble ? [trouble] : []);
            running._telemetry = await OpenMetricsAsync(options, meters, loggers, running._door, cancel);
            running._certificates = new CertificateWatch(options.Tls, trust, running._log, node.Jobs, options.IsDevelopment);
            running._masterKeys = new MasterKeyWatch(
                options.MasterKeyFiles, node.Masters.Keys, running._log, node.Jobs, options.IsDevelopment);
            CancellationToken stopping = running._stopping.Token;
            running._buckets = node.Jobs.KeepAsync(
                "creation of the cluster file's buckets", () => running.MakeBucketsAsync(stopping), stopping);
            running._leading = node.Jobs.KeepAsync(
                "work of the leader", () => LeaderWork.RunAsync(options, node, meters, loggers, stopping), stopping);
            return running;
        }
        catch (IOException error)
        {
            throw new StartupException($"cannot listen for S3 on {options.S3}: {error.Message}; choose another with --port or [s3] port");
        }
    }

    private void OpenLogs()
    {
        _accessLog = OpenLog(Options.AccessLog, "access", AccessLog.Open);
        _auditLog = OpenLog(Options.AuditLog, "audit", AuditLog.Open);
        if (Options.SlowRequest is not { } limit)
            return;
        _slow = new SlowRequests(Options.Node, Options.PushesTraces, _loggers.CreateLogger<SlowRequests>());
        _node.Traces.Tracer.Listen(limit, _slow.Tell);
    }

    private T? OpenLog<T>(string? path, string kind, Func<string, ILogger, BackgroundJobs, T> open)
        where T : class
    {
        try
        {
            return path is null ? null : open(path, _loggers.CreateLogger<T>(), _node.Jobs);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException($"cannot write the {kind} log: {error.Message}; choose another file with --{kind}-log or [s3] {kind}_log");
        }
    }

    private static VaultSettings VaultOf(Config.VaultTable vault)
    {
        try
        {
            return new VaultSettings(
                vault.Address, vault.Mount, vault.TokenFile, vault.Ca is { } ca ? [.. PemText.Certificates(PemText.Read(ca), ca)] : null, vault.Namespace);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException or InvalidDataException)
        {
            throw new StartupException($"cannot read the CA of Vault: {error.Message}; correct [vault] ca");
        }
    }

    private static async Task<NodeTelemetry?> OpenMetricsAsync(
        NodeOptions options, NodeMeters meters, ILoggerFactory loggers, S3Endpoint door, CancellationToken cancel)
    {
        try
        {
            return await NodeTelemetry.StartAsync(options.Node, options.Metrics, meters, loggers, cancel);
        }
        catch (IOException error)
        {
            await door.DisposeAsync();
            throw new StartupException(
                $"cannot listen for metrics on {options.Metrics.Listen}: {error.Message}; choose another address with --metrics or [metrics] port");
        }
        catch
        {
            await door.DisposeAsync();
            throw;
        }
    }

    /// <summary>Who the cluster file lets in.</summary>
    public static FixedAccounts AccountsOf(Config.ClusterFile file) => new(file.Auths.Select(auth => new AccessKey(
        auth.AccessKeyId, auth.SecretAccessKey, new Account(auth.AccountId, auth.DisplayName, auth.CanonicalId, auth.Email, auth.IsAdmin))));

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _file.DisposeAsync();
        if (_certificates is not null)
            await _certificates.DisposeAsync();
        if (_masterKeys is not null)
            await _masterKeys.DisposeAsync();
        await Task.WhenAll(_buckets, _leading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
        if (_door is not null)
        {
            await ServeOnAsync(_door);
            await _door.DisposeAsync();
        }

        if (_accessLog is not null)
            await _accessLog.DisposeAsync();
        if (_auditLog is not null)
            await _auditLog.DisposeAsync();
        _slow?.Dispose();
        if (_telemetry is not null)
            await _telemetry.DisposeAsync();
        await _node.DisposeAsync();
        _trust.Dispose();
        _loggers.Dispose();
    }

    // Until nobody needs this node any more, or the time is over.
    private async Task ServeOnAsync(S3Endpoint door)
    {
        _readiness.Stop();
        _node.BeginLeave();
        if (_readiness.IsWatched && Options.StopGrace > TimeSpan.Zero)
        {
            LogGrace(_log, Options.StopGrace.TotalSeconds);
            await Task.Delay(Options.StopGrace);
        }

        using var limit = new CancellationTokenSource(ServeOnMax);
        Task<int> closing = door.CloseAsync(limit.Token);
        int shards = await _node.RetireAsync(closing, limit.Token), connections = await closing;
        if (shards + connections > 0)
            LogCut(_log, ServeOnMax.TotalSeconds, connections, shards);
    }

    // Buckets of the cluster file; one that exists already stays as it is.
    private async Task MakeBucketsAsync(CancellationToken cancel)
    {
        while (!IsReady)
            await Task.Delay(TimeSpan.FromMilliseconds(200), cancel);
        foreach (Config.BucketEntry bucket in Options.Cluster.Buckets)
            while (!await TryMakeBucketAsync(bucket, cancel))
                await Task.Delay(BucketRetry, cancel);
    }

    private async Task<bool> TryMakeBucketAsync(Config.BucketEntry bucket, CancellationToken cancel)
    {
        try
        {
            await _node.Store.ExecuteAsync(
                new Command
                {
                    CreateBucket = new CreateBucket
                    {
                        Name = bucket.Name,
                        Owner = bucket.AccountId,
                        Region = bucket.Region,
                        Acl = bucket.Public ? "public-read" : "",
                    },
                },
                cancel);
            return true;
        }
        catch (StoreException e)
        {
            LogBucketNotMade(_log, bucket.Name, e.Message, BucketRetry.TotalSeconds);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not create bucket {Bucket} of the cluster file: {Reason}; trying again in {Seconds} s")]
    private static partial void LogBucketNotMade(ILogger log, string bucket, string reason, double seconds);

    [LoggerMessage(Level = LogLevel.Information, Message = "This node is stopping; it still serves requests for {Seconds} s, so that load balancers can choose other nodes")]
    private static partial void LogGrace(ILogger log, double seconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node stops after {Seconds} s although requests are still running; it closes {Connections} connections of clients and aborts {Shards} shards of other nodes")]
    private static partial void LogCut(ILogger log, double seconds, int connections, int shards);

    private static async Task<IPEndPoint> ListenAsync(Config.HostPort address, CancellationToken cancel) =>
        new(await ListenAddress.ResolveAsync(address.Host, cancel), address.Port);
}
