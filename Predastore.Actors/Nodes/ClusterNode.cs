using System.Diagnostics.Metrics;
using System.Net;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Streams;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.DiskCopies;
using Predastore.Actors.Health;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Stores;
using Predastore.Actors.Systems;
using Predastore.Actors.Topology;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>
/// One node without its gate. This class wires the parts, starts them and stops them. Listeners are open when <see cref="StartAsync"/> returns. The
/// node then joins the cluster, which shows in <see cref="IsReady"/> and <see cref="Completion"/>. Thread-safe.
/// </summary>
public sealed class ClusterNode : IAsyncDisposable
{
    private readonly ClusterNodeSettings _settings;
    private readonly Config _hocon;
    private readonly ILogger _log;
    private readonly ReservingDisk _disk;
    private readonly NodeAddresses _addresses;
    private readonly ClusterTransport _transport;
    private readonly ActorSystemKeeper _keeper;
    private readonly ShardGuard _guard;
    private readonly NodeReplica? _replica;
    private readonly NodeDiskCopies _copies;
    private readonly RemoteMetadata _others;
    private readonly ObjectLayer _objects;
    private readonly HealReporter _reporter;
    private readonly NodeReadiness _readiness;
    private readonly ClockWatch _clocks;
    private readonly Job[] _healthJobs;
    private readonly NodeRewind _rewind;
    private readonly DiskMetrics _diskMetrics;
    private readonly Meter _meter;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly PlainReads? _plain;
    private readonly DataListeners _ports;
    private Task _running = Task.CompletedTask;

    private ClusterNode(ClusterNodeSettings settings, ILoggerFactory loggers)
    {
        // A lower part reaches a higher one only through a delegate, which nobody calls before the node starts.
        NodePeers peers = null!;
        var monitored = new MonitoredDisk(settings.Disk);
        _disk = new ReservingDisk(
            monitored, settings.StorageFolders.Values.Append(settings.ReplicaFolder).OfType<string>(),
            () => _objects?.Store.FeatureLevel >= Feature.SpareFiles, settings.DiskReserve);
        _addresses = new NodeAddresses(settings);
        _settings = settings with
        {
            Peers = _addresses.Peers,
            System = settings.System with
            {
                Nodes = _addresses.Nodes,
                DbNodes = _addresses.DbNodes,
                Protocols = Protocols,
                ProbeAside = (node, cancel) => peers.SendAsync(node, QuestionKinds.Topology, default, cancel),
            },
        };
        _log = loggers.CreateLogger<ClusterNode>();
        Jobs = new BackgroundJobs(loggers.CreateLogger<BackgroundJobs>(), TimeProvider.System)
        {
            Leads = () => _replica is { Leads: true },
            IsPaused = () => !_readiness!.Joined || _objects!.Cluster.Current is not { Holds.PausesJobs: false },
            PausesDeletions = () => _objects!.Cluster.Current is { Holds.PausesDeletions: true },
        };
        Config files = NodeConfiguration.Load(settings.System.Timing);
        _hocon = settings.System.Overrides?.WithFallback(files) ?? files;
        MasterKeys masters = MasterKeys.Load(settings.MasterKeyFiles);

        _transport = new ClusterTransport(settings.System.Trust, settings.Transport, settings.Hub, null, OnFellBack);
        _keeper = new ActorSystemKeeper(_settings.System, Compose, loggers);
        var client = new ShardClient(_transport);
        var service = new ShardService();
        peers = new NodePeers(Node, _addresses.Peers, Topology, client, service) { FeatureLevel = () => Store.FeatureLevel };
        peers.Serve(QuestionKinds.Topology, () => _keeper.DescribeTopology());
        Traces = new NodeTraces(peers, id => Disks!.Ids.Contains(id));
        _guard = new ShardGuard(service, Traces.Tracer);

        var databases = new RocksKvFactory
        {
            ReservesRoom = settings.System.Timing != TimingProfile.Alone,
            ReserveOf = _disk.ReserveOf,
            Ledger = _disk.Ledger,
            MemoryBytes = _hocon.SizeOf("predastore.database-memory"),
            Disks = settings.StorageFolders.Count,
        };
        _others = new RemoteMetadata(Topology, peers.SendAsync);
        Listeners = new NodeListeners(peers, _addresses.DbNodes);
        _replica = settings.ReplicaFolder is { } folder
            ? new NodeReplica(_settings, folder, _disk, databases, client, service, Listeners.Local, HistoryLimits.From(_hocon))
            : null;
        var metadata = new NodeMetadata(_replica?.Local, () => _replica is { Answers: true }, _others, TimeProvider.System)
        {
            HasFailed = () => _replica is { StopsRequests: true },
        };
        var shards = new ShardAccess(Node, settings.StorageFolders.Count > 0 ? _guard : null, client, Topology, _addresses.Peers)
        {
            Plain = () => Store.FeatureLevel >= Feature.PlainReads ? _plain?.Client : null,
        };
        if (settings is { PlainReadsPort: int port, Hub: null })
            _plain = new PlainReads(new IPEndPoint(settings.DataEndpoint.Address, port), client, service, _log);
        _ports = new DataListeners(_settings, _plain, _log);
        _objects = new ObjectLayer(new ObjectLayerBase(Node, metadata, shards, Topology, masters, MaintenanceSettings.From(_hocon), TimeProvider.System)
        {
            Streams = Materializer,
            Fault = OnFault,
            SettingLevels = settings.SettingLevels,
            CopiesBytesMax = settings.CopiesBytesMax,
            IsServing = () => Maintenance is { ClusterServes: true },
            ReplicaLevel = () => _replica?.Machine.ClusterFeatureLevel ?? 0,
        });

        Jobs.Cursors = new JobCursors(metadata, () => Store.FeatureLevel, TimeProvider.System);
        Maintenance = new NodeMaintenance(_objects, peers, _log);
        Scrubs = new NodeScrubs(_disk, _objects.Maintenance, peers, _log) { Replica = _replica?.Scrub };
        _replica?.Machine.Quarantined += why => Log.Quarantined(_log, why);
        _diskMetrics = new DiskMetrics(settings.Meters);
        var opener = new DiskOpener(_disk, monitored, databases, _diskMetrics, Scrubs.IndexRebuilt, _log, settings)
        {
            MayReplayTail = () => Store.FeatureLevel >= Feature.ReplayedRows,
            MayReplayLargeShards = () => Store.FeatureLevel >= Feature.ReplayedLargeShards,
            MayStoreTotals = () => Store.FeatureLevel >= Feature.SegmentTotals,
            MayRecordSequence = () => Store.FeatureLevel >= Feature.RollbackDetection,
        };
        Disks = new NodeDisks(opener, service, Scrubs, Jobs, () => _keeper.Current, _log, _stopping.Token);
        DiskChanges = new DiskChanges(Disks, peers);
        Space = new NodeSpace(_disk, Disks, _replica, peers, service);
        _rewind = new NodeRewind(_objects, peers, service, _log, _stopping.Token);
        Masters = new NodeMasterKeys(masters, _objects, _replica, peers, _log);
        Backups = new NodeBackups(Node, _replica, _objects, masters);
        Reports = new NodeReports(peers, _objects, _addresses, Report);
        Reports.AddWarnings(() => Jobs.Troubles);
        var source = new NodeCopySource(_replica, peers, _addresses, client, service);
        var parts = new CopyServices(_disk, source, metadata, masters, TimeProvider.System, _log)
        {
            Replica = source.Incarnation,
            Ledger = _disk.Ledger,
        };
        _copies = new(parts, source, peers, _addresses, Disks, Scrubs, _objects.Cluster, databases, _stopping.Token);
        _replica?.DiskCopies = _copies;
        Reports.AddWarnings(() => _copies.Warnings);
        Levels = new NodeLevels(metadata, peers, Reports, Maintenance.Clock, _log);
        var health = new DiskHealthCheck(Disks, Scrubs, peers, _objects.Maintenance, monitored, _log);
        _objects.Maintenance.Corrupted = health.ReportAsync;
        _reporter = new HealReporter(_objects.Proposer, _log, Jobs) { Corrupted = health.ReportAsync };
        _clocks = new ClockWatch(peers, _objects.Clock, _log);
        _healthJobs = [health.Job, new NodeLatency(peers, Disks, monitored)
            .Connect(SlowSettings.From(_hocon), _objects.Sessions, service, _replica, _log)];
        _readiness = new NodeReadiness(_settings.System, _keeper, _replica, _objects, _clocks);
        _meter = new NodeMetrics(this, _settings, _replica, _objects.Maintenance.Progress).MakeMeter();
        Jobs.Observe(_meter);
    }

    /// <summary>Protocols of the control plane.</summary>
    public static IReadOnlyList<Serialization.WireProtocol> Protocols { get; } =
        [RaftProtocol.Messages, MetadataEndpointActor.Messages];

    /// <summary>This node's number.</summary>
    public uint Node => _settings.System.Node;

    /// <summary>Buckets and objects.</summary>
    public IReplicationStore Store => _objects.Store;

    /// <inheritdoc cref="NodeMasterKeys"/>
    public NodeMasterKeys Masters { get; }

    /// <inheritdoc cref="NodeReports"/>
    public NodeReports Reports { get; }

    /// <inheritdoc cref="NodeSpace"/>
    public NodeSpace Space { get; }

    /// <inheritdoc cref="NodeLevels"/>
    public NodeLevels Levels { get; }

    /// <inheritdoc cref="NodeMaintenance"/>
    public NodeMaintenance Maintenance { get; }

    /// <inheritdoc cref="NodeScrubs"/>
    public NodeScrubs Scrubs { get; }

    /// <inheritdoc cref="Nodes.DiskChanges"/>
    public DiskChanges DiskChanges { get; }

    /// <inheritdoc cref="NodeBackups"/>
    public NodeBackups Backups { get; }

    /// <inheritdoc cref="NodeTraces"/>
    public NodeTraces Traces { get; }

    /// <inheritdoc cref="NodeListeners"/>
    public NodeListeners Listeners { get; }

    /// <inheritdoc cref="BackgroundJobs"/>
    public BackgroundJobs Jobs { get; }

    /// <summary>What this node knows of the others.</summary>
    public ITopology Topology => _keeper.Topology;

    /// <summary>Faulted when the node cannot go on; the message is for the operator.</summary>
    public Task Completion => _ended.Task;

    /// <inheritdoc cref="NodeReadiness.IsReady"/>
    public bool IsReady => _readiness.IsReady;

    /// <summary>True from the moment this node begins to stop.</summary>
    public bool IsLeaving => Topology.IsLeaving(Node);

    /// <summary>True while a disk of the ring is low on space.</summary>
    public bool IsNearlyFull => _objects.Cluster.Current is { } cluster && LowSpace.IsInRing(cluster, Disks.Stores());

    /// <summary>How this node's replica stands; null without one.</summary>
    public RaftStatus? Replica => _replica?.Status;

    /// <summary>How bytes travel to each peer now.</summary>
    public IReadOnlyList<TransportStatus> Transports => _transport.Status();

    /// <summary>The rows of this node's replica; null if it has none, and so never leads.</summary>
    public ILeaderRows? LeaderRows => _replica is null ? null : new ReplicaRows(_replica.Raft.Group, _replica.Machine, _objects.Metadata);

    /// <inheritdoc cref="ClockWatch.ClocksAhead"/>
    public IReadOnlyDictionary<uint, TimeSpan> ClocksAhead => _clocks.ClocksAhead;

    internal NodeDisks Disks { get; }

    internal IReadOnlyCollection<uint> NodesInFile => _addresses.InFile;

    /// <summary>Opens the listeners and starts to join.</summary>
    /// <exception cref="NodeRefusedException">A key file, port or folder is not as it must be.</exception>
    public static async Task<ClusterNode> StartAsync(
        ClusterNodeSettings settings, ILoggerFactory loggers, CancellationToken cancel)
    {
        ClusterNode node;
        try
        {
            node = new ClusterNode(settings, loggers);
        }
        catch (Exception error) when (error is IOException or MasterKeyException or ArgumentException)
        {
            throw new NodeRefusedException(error.Message, error);
        }

        try
        {
            await node.OpenAsync(cancel).ConfigureAwait(false);
            return node;
        }
        catch
        {
            await node.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>A time that the HOCON files of this node set.</summary>
    public TimeSpan TimeOf(string key) => _hocon.GetTimeSpan(key);

    /// <inheritdoc cref="NodeReadiness.WaitsFor"/>
    public string WaitsFor() => _readiness.WaitsFor();

    /// <inheritdoc cref="NodeAddresses.Take"/>
    public void Take(ClusterAddresses addresses)
    {
        _addresses.Take(addresses);
        _keeper.Readdress();
    }

    /// <summary>Changes the part of one replica in the metadata group, at the leader wherever it is.</summary>
    public async Task<ChangeResult> ChangeReplicaAsync(MembershipChange change, TimeSpan timeout, CancellationToken cancel)
        => _replica is { Status: { Phase: RaftPhase.Running, Outside: false } }
            ? await _replica.Raft.Group.Change(change, timeout).WaitAsync(cancel).ConfigureAwait(false)
            : await _others.ChangeAsync(change, timeout, cancel).ConfigureAwait(false);

    /// <summary>
    /// Begins an orderly stop: the other nodes are told, and send new shards, reads and metadata requests elsewhere. This node serves whatever
    /// it is asked all the same.
    /// </summary>
    public void BeginLeave() => _keeper.Leave();

    /// <summary>
    /// Hands over leadership of the metadata group, waits until the others can do without this node, and until no shard is being written to
    /// its disks. Afterwards it can be disposed, and no request elsewhere notices.
    /// </summary>
    /// <param name="served">Ends when the gate of this node has no more requests.</param>
    /// <param name="limit">Ends the wait.</param>
    /// <returns>Shards that are still being written.</returns>
    public Task<int> RetireAsync(Task served, CancellationToken limit) => new NodeLeave(_keeper, _replica?.Raft, _guard).RunAsync(_readiness.Joined, served, limit);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _meter.Dispose();
        await _copies.PrepareStopAsync().ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        using (var limit = new CancellationTokenSource(TimeSpan.FromSeconds(25)))
            await _keeper.StopAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _keeper.DisposeAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _reporter.DisposeAsync().ConfigureAwait(false);
        _objects.StopProposing();
        if (_replica is not null)
            await _replica.Raft.DisposeAsync().ConfigureAwait(false);
        await _copies.FinishAsync().ConfigureAwait(false);
        await _ports.DisposeAsync().ConfigureAwait(false);
        await _transport.DisposeAsync().ConfigureAwait(false);
        await Disks.CloseAsync().ConfigureAwait(false);
        _replica?.Dispose();
        _copies.Dispose();
        _diskMetrics.Dispose();
        _objects.Dispose();
        Masters.Keys.Dispose();
        _stopping.Dispose();
        _ended.TrySetResult();
    }

    private async Task OpenAsync(CancellationToken cancel)
    {
        try
        {
            await _ports.OpenAsync(_guard).ConfigureAwait(false);
            await _keeper.StartAsync(cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or System.Net.Sockets.SocketException or PlatformNotSupportedException)
        {
            throw new NodeRefusedException(error.Message, error);
        }

        // Without its keeper the node would run on, and never join the cluster again.
        _ = _keeper.Ended.ContinueWith(
            ended => _ended.TrySetException(ended.Exception!.InnerExceptions),
            CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        var run = new NodeRun(this, _settings, _disk, _objects, _replica, _others, _readiness, _log);
        _running = Task.Run(() => run.RunAsync(PartJobs, _ended, _stopping.Token), CancellationToken.None);

        Job[] PartJobs() =>
        [
            _clocks.Job, .. Masters.Jobs(), Maintenance.Clock.Job, .. _healthJobs, .. _copies.Start(),
            .. _rewind.Jobs(this, _replica),
        ];
    }

    // Called for every actor system: for the first one, and for each that follows after the cluster has removed this node.
    private void Compose(AkkaConfigurationBuilder builder)
    {
        _replica?.Compose(builder, _objects.Metadata, Jobs, _log);
        builder.WithActors((system, _) =>
        {
            Disks.StartActors(system);
            system.ActorOf(ClusterWatch.Props(_objects.Metadata, _objects.Cluster, Topology), "cluster-watch");
            SessionSettings session = _objects.SessionOf(SessionKind.SessionGate) with { Copied = _copies.CopiedIndex };
            system.ActorOf(SessionActor.Props(session), "gate-session");
        });
        if (_settings.StorageFolders.Count > 0)
            Maintenance.Compose(builder, Jobs, _settings.LifecycleDay);
    }

    private NodeReport Report()
    {
        var report = new NodeReport
        {
            Node = Node,
            Serving = Maintenance.GateServes,
            Maintenance = Maintenance.Report(),
            ClockMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
            Stopping = IsLeaving,
            FileDigest = _addresses.File.Digest,
            CertificateEndsMs = _settings.System.Trust is { } trust ? new DateTimeOffset(trust.Certificate.NotAfter).ToUnixTimeMilliseconds() : 0,
            Replica = _replica?.Report(),
            Storages = { Disks.Report() },
            CopyKeys = { _copies.NeededKeys },
            SlowNodes = { Topology.Slow.Nodes.Remove(Node).Where(Topology.View.IsAlive) },
            SlowDisks = { Topology.Slow.Disks.Intersect(Disks.Ids) },
            Jobs = { Jobs.States.Select(NodeReports.Of) },
        };
        Masters.Describe(report, _settings.Accounts);
        (report.Version, report.LevelMin, report.LevelMax) = (FeatureLevels.Version, FeatureLevels.Min, FeatureLevels.Max);
        return report;
    }

    private IMaterializer Materializer() => _keeper.Current?.Materializer()
        ?? throw new StoreException(StoreFailure.Unavailable, "This node is reconnecting to the cluster; try again.");

    private void OnFault(ShardFault fault)
    {
        if (fault.Damaged)
            _diskMetrics.For(fault.StorageId).FoundDamage();
        _reporter.Report(fault);
    }

    private void OnFellBack(Peer peer, string why) => Log.FellBack(_log, peer.ToString(), why);
}
