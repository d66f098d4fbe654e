using System.Net;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Events;
using Predastore.Actors.Hosting;
using Predastore.Actors.Migration;
using Predastore.Actors.Nodes;
using Predastore.Actors.Rewind;
using Predastore.Host.Backups;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Monitoring;
using Predastore.Host.Nats;
using Predastore.Host.Operate;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Console;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Logs;
using Predastore.Http.Migration;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Server;
using Predastore.Http.Sites;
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

    // A node that is not ready by then waits for something that clients should not wait for.
    private static readonly TimeSpan StartMax = TimeSpan.FromSeconds(30);

    private readonly ClusterNode _node;
    private readonly NodeStatusSource _status;
    private readonly CurrentFile _file;
    private readonly ClusterTrust? _trust;
    private readonly PublicCertificate? _certificate;
    private readonly FileBuckets _buckets;
    private readonly CompressionVariableJob _compression;
    private readonly MigrationService _mover;
    private readonly IReadOnlyList<Job> _memberJobs;
    private readonly VolumeImport _import;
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
    private LeaderMetrics? _leaderMetrics;
    private BackupMonitor? _backups;
    private LdapStartJob? _ldapStart;
    private Task _jobs = Task.CompletedTask;

    private RunningNode(NodeOptions options, ClusterNode node, ClusterTrust? trust, ILoggerFactory loggers)
    {
        Options = options;
        (_node, _trust, _loggers) = (node, trust, loggers);
        _log = loggers.CreateLogger<RunningNode>();
        _file = new CurrentFile(options, node);
        _status = new NodeStatusSource(_file, node);
        _certificate = options.Certificate is { } files ? new PublicCertificate(files) : null;
        _memberJobs = _file.Membership.Attach(
            new MemberNode(node, trust, _file.TakeMembers, new MemberAdmin(_file, node).JoinAsync, _log));
        _import = new VolumeImport(options.MinioImport, loggers.CreateLogger<VolumeImport>());
        Completion = Task.WhenAny(node.Completion, _import.Refusal).Unwrap();
        node.Reports.AddWarnings(() => _import.Warnings);
        node.Reports.AddWarnings(() => [.. RootAccounts.WarningsOf(options.Cluster)]);
        _buckets = new FileBuckets(options, node.Store, () => HasJoined && _import.IsPrepared, _log);
        _compression = new CompressionVariableJob(options.Compression, node.Store, () => HasJoined);
        node.Reports.AddWarnings(() => _compression.Warnings);
        _mover = new MigrationService(
            node.Store,
            row => _import.SourceOf(row, TimeProvider.System)
                ?? RemoteMigrationSource.Open(row, node.Masters.Keys, TimeProvider.System),
            TimeProvider.System);
    }

    public NodeOptions Options { get; }

    public bool IsReady
    {
        get
        {
            // A job that has waited for the health check writes to these buckets at once.
            bool ready = HasJoined && HasDefaults && _import.IsPrepared && HasTriedLdap
                && (_buckets.IsDone || Options.Cluster.IsFromFile);
            if (ready)
                _hasBeenReady = true;
            return ready;
        }
    }

    public bool IsStarting => !_hasBeenReady && !_readiness.IsStopping && TimeProvider.System.GetElapsedTime(_startedAt) < StartMax;

    public bool KnowsFeatureLevel => _node.KnowsFeatureLevel;

    public bool IsRebuilding => _node.IsRebuilding && !_readiness.IsStopping;

    public int ServingNodes => Options.Cluster.Nodes.Count(_node.Topology.IsUsable);

    public string WaitsFor => _node.IsReady && !HasJoined ? "a new cluster waits until all its hosts have started" : _node.WaitsFor();

    // Rewind and the compression default must apply to the very first requests too.
    private bool HasDefaults => _hasBeenReady || !(AwaitsLevel || _compression.IsPending);

    // The level of a new cluster rises only once all its nodes run, and until then it serves without.
    private bool AwaitsLevel
        => _node.Levels.IsRaising && (Options.Cluster.IsAlone || (IsStarting && ServingNodes == Options.Cluster.Nodes.Count));

    private bool HasJoined => _node.IsReady && _file.Membership.IsFormed;

    private bool HasTriedLdap => Options.Ldap is null || _ldapStart is { IsPending: false };

    public Task Completion { get; }

    // A node that is cut off from the disks still serves what it can to clients that come anyway.
    public bool TellReady() => _readiness.Tell(IsReady && !_node.Topology.Links.IsOutdone);

    public Task<string> DescribeRewindAsync(CancellationToken cancel) => RewindBanner.ReadAsync(_node, _status, cancel);

    public Task<ClusterStatus> StatusAsync(CancellationToken cancel) => _status.GetAsync(cancel);

    /// <exception cref="StartupException">The S3 port cannot be bound.</exception>
    public static async Task<RunningNode> OpenDoorAsync(
        NodeOptions options, ClusterNode node, ClusterTrust? trust, NodeMeters meters, ILoggerFactory loggers, CancellationToken cancel)
    {
        var running = new RunningNode(options, node, trust, loggers);
        var traffic = new LiveTraffic(TimeProvider.System);
        node.Reports.ServeTraffic(traffic.Report);
        try
        {
            if (options.Nats is { } nats)
                NatsLogin.Check(nats);
            running.OpenLogs();
            running._door = await S3Endpoint.StartAsync(
                new S3EndpointOptions
                {
                    Endpoint = options.S3 is { } https ? await ListenAsync(https, cancel) : null,
                    Plain = options.S3Plain is { } plain ? await ListenAsync(plain, cancel) : null,
                    Console = options.Console is { } console ? await ListenAsync(console, cancel) : null,
                    IsConsolePlain = options.IsConsolePlain,
                    TlsEngine = options.TlsEngine,
                    CertificateFor = host => running._certificate?.For(host, trust?.CertificateContext) ?? trust!.CertificateContext,
                    Authority = options is { Certificate: null, IsConsolePlain: false, Tls.CaFile: var ca }
                        ? () => PemText.Certificates(PemText.Read(ca), ca).ExportCertificatePems() + "\n"
                        : null,
                    IsAlone = options.Cluster.IsAlone,
                    ReservedPorts = options.ReservedPorts,
                    PublicUrl = options.Cluster.S3.PublicUrl,
                    CorsOrigins = options.Cluster.S3.CorsOrigins,
                    AnyBucketRegion = options.Cluster.S3.AnyBucketRegion,
                    Listeners = node.Listeners,
                    IsNearlyFull = () => node.IsNearlyFull,
                    Region = options.Cluster.Region,
                    StrictRegion = options.Cluster.S3.StrictRegion,
                    AllowsKeysOverHttp = options.Cluster.S3.CustomerKeysOverHttp,
                    TrustedProxies = options.Cluster.S3.TrustedProxies,
                    Domains = [.. options.Cluster.S3.Domains.OrderByDescending(domain => domain.Length)],
                    WebsiteDomains = [.. options.Cluster.S3.WebsiteDomains.OrderByDescending(domain => domain.Length)],
                    Identities = new Identities(
                        RootAccounts.Of(options.Cluster), node.Store, node.Masters.Keys, TimeProvider.System),
                    Masters = node.Masters.Keys,
                    Hindrance = async cancel => (await new UpgradeAdmin(node).StatusAsync(cancel)).Message,
                    Store = running._mover.Store,
                    LinkStore = node.Store,
                    Site = running.SiteOptions(),
                    Health = running,
                    Admin = gate => NodeAdmin.Of(
                        running._file, node, gate, traffic, running.SiteOptions(), options.AllowsRewindOverride),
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
            if (node.LeaderRows is { } rows)
                running._leaderMetrics = new LeaderMetrics(meters, rows, options.Cluster.Metrics?.Buckets ?? 0, TimeProvider.System);
            node.Reports.AddWarnings(() => node.LeaderRows is { } leader ? EventPause.Warnings(leader) : []);
            node.Reports.AddWarnings(() => node.LeaderRows is { } leader ? RunningMigrations.Warnings(leader.Ask) : []);
            running._backups = new BackupMonitor(
                options, node, meters, loggers.CreateLogger<ScheduledBackup>(), TimeProvider.System);
            if (running._certificate is { } certificate)
                node.Reports.AddWarnings(() => certificate.Warnings(TimeProvider.System.GetUtcNow()));
            running._jobs = node.Jobs.RunAsync([.. running.Jobs(running._door), .. running._memberJobs], running._stopping.Token);
            return running;
        }
        catch (IOException error)
        {
            throw new StartupException($"cannot listen for S3 on {options.Door.Address}: {error.Message}; choose another with --port or [s3] port");
        }
    }

    private IEnumerable<Job> Jobs(S3Endpoint door)
    {
        foreach (Job job in NodeJobs.Of(Options, _node, _trust, _mover, door.Links!, _loggers).Concat(_backups?.Jobs ?? []))
            yield return job;
        yield return _buckets.Job;
        var reconciler = new ReconcilerJob(_file, _node, TimeProvider.System, _log);
        _node.Reports.AddWarnings(reconciler.Warnings);
        if (_node.Replica is not null)
            yield return reconciler.Job;
        AuthEntry root = Options.Cluster.Auths[0];
        foreach (Job job in _compression.Jobs.Concat(
            _import.Jobs(door.Gate, root.AccountId, root.AccessKeyId, () => _node.IsReady && HasTriedLdap && HasDefaults)))
            yield return job;
        if (_node.LeaderRows is { } rows)
        {
            yield return new LdapSyncJob(door.Gate).Job;
            yield return RestoreJob.Of(rows, _node.Store.ExecuteAsync, new RestoreStarters(door.Gate).FindDenialAsync);
        }

        if (Options.Ldap is { } ldap)
        {
            _ldapStart = new LdapStartJob(door.Gate, root.AccountId, ldap, () => HasJoined);
            yield return _ldapStart.Job;
        }

        yield return door.Site!.WatchJob(() => _node.IsReady);
        yield return door.Site.ComparisonJob;
        if (_node.LeaderRows is not null)
            yield return door.Site.Sender.Job;
        if (_certificate is not null)
            yield return _certificate.Watch(_log, Options.IsDevelopment).Job;
        if (Options.Nats is { } nats)
            yield return new NatsDoor(nats, door.Inner, LinkBase(), _loggers.CreateLogger<NatsDoor>()).Job;
    }

    // A node serves with the keys and settings that it has started with, whatever its file says by now.
    private SiteOptions SiteOptions() => new(_node.Store, () => SiteFacts.Of(Options.Cluster), _file.Now.Auths[0].AccountId)
    {
        Node = _node.Node,
        Address = LinkBase,
        Authority = () => Options is { Certificate: null, Tls.CaFile: var ca } ? PemText.Read(ca) : null,
    };

    // Where the links in answers over NATS lead. Those clients send no host name that the node could take.
    private Uri LinkBase()
    {
        (string scheme, Config.HostPort address) = Options.Door;
        string host = !HostAddress.IsWildcard(address.Host) ? address.Host : Options.Cluster.IsAlone ? Dns.GetHostName() : Options.Control.Host;
        return Options.Cluster.S3.PublicUrl ?? new Uri($"{scheme}://{address with { Host = host }}");
    }

    private void OpenLogs()
    {
        _accessLog = OpenLog(Options.AccessLog, "access", AccessLog.Open);
        _auditLog = OpenLog(Options.AuditLog, "audit", AuditLog.Open);
        if (_auditLog is { } audit)
            _node.Store.Audit.WriteAsync = done => VersionAuditLines.WriteAsync(audit, done, TimeProvider.System.GetUtcNow());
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

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _jobs;
        _leaderMetrics?.Dispose();
        _backups?.Dispose();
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
        _trust?.Dispose();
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

    [LoggerMessage(Level = LogLevel.Information, Message = "This node is stopping; it still serves requests for {Seconds} s, so that load balancers can choose other nodes")]
    private static partial void LogGrace(ILogger log, double seconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "This node is stopping after {Seconds} s with requests still in progress; "
        + "it closes {Connections} client connections and aborts {Shards} shard transfers of other nodes")]
    private static partial void LogCut(ILogger log, double seconds, int connections, int shards);

    private static async Task<IPEndPoint> ListenAsync(Config.HostPort address, CancellationToken cancel) =>
        new(await ListenAddress.ResolveAsync(address.Host, cancel), address.Port);
}
