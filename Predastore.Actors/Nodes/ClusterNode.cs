using System.Diagnostics.Metrics;
using Akka.Hosting;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Objects;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Topology;
using Predastore.Actors.Transfers;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>
/// One node without its gate. <see cref="StartAsync"/> builds it in phases and opens its listeners. The node then joins the
/// cluster, which shows in <see cref="IsReady"/> and <see cref="Completion"/>. Thread-safe.
/// </summary>
public sealed class ClusterNode : IAsyncDisposable
{
    private readonly LocalPhase _local;
    private readonly NetworkPhase _network;
    private readonly MetadataPhase _metadata;
    private readonly ObjectPhase _objects;
    private readonly DiskPhase _disks;
    private readonly NodeRewind _rewind;
    private readonly Meter _meter;
    private readonly long _startedMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly CancellationTokenSource _stopping;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;

    // The last phase: the services that the gateway and the operator use.
    private ClusterNode(
        LocalPhase local, NetworkPhase network, MetadataPhase metadata, ObjectPhase objects, DiskPhase disks,
        CancellationTokenSource stopping)
    {
        (_local, _network, _metadata, _objects, _disks, _stopping) = (local, network, metadata, objects, disks, stopping);
        (NodePeers peers, NodeReplica? replica, ObjectLayer layer) = (network.Peers, metadata.Replica, objects.Layer);
        DiskChanges = new DiskChanges(Disks, peers);
        Space = new NodeSpace(local.Disk, Disks, replica, peers, network.Service);
        Diagnostics = new NodeDiagnostics(peers);
        Transfers = new NodeTransfers(peers, network.Service, local.Logger, local.Stopping);
        Migrations = new MigrationCluster(this, layer, disks.Copies, storesCopies: layer.CopiesBytesMax > 0);
        MinioDrives = new NodeDrives(peers, network.Service);
        Wakeups = new DriveWakeups(
            () => Disks.Directories, replica?.Raft.Settings.DataPath, folder => MountTable.Read().FileSystemOf(folder));
        _rewind = new NodeRewind(layer, peers, network.Service, local.Logger, local.Stopping);
        Masters = new NodeMasterKeys(local.Masters, layer, replica, peers, local.Logger);
        Backups = new NodeBackups(Node, replica, disks.CopySource, layer, local.Masters);
        Problems = new NodeProblems(peers);
        Reports = new NodeReports(peers, layer, local.Addresses, Report);
        Reports.AddProblems(() => Jobs.Problems.Concat(disks.Copies.Problems));
        Levels = new NodeLevels(metadata.Access, peers, Reports, Maintenance.Clock, local.Logger);
        _meter = new NodeMetrics(this, local.Settings, replica, layer.Maintenance.Progress).MakeMeter();
        Jobs.Observe(_meter);
        network.Composing += Compose;
    }

    /// <summary>Protocols of the control plane.</summary>
    public static IReadOnlyList<Serialization.WireProtocol> Protocols { get; } =
        [RaftProtocol.Messages, MetadataEndpointActor.Messages];

    /// <summary>This node's number.</summary>
    public uint Node => _local.Node;

    /// <summary>Buckets and objects.</summary>
    public IReplicationStore Store => _objects.Layer.Store;

    /// <inheritdoc cref="NodeMasterKeys"/>
    public NodeMasterKeys Masters { get; }

    /// <inheritdoc cref="NodeReports"/>
    public NodeReports Reports { get; }

    /// <summary>See <see cref="MetadataNews.Changes"/>. Null unless this node has a replica that can be read.</summary>
    public ulong? MetadataChanges => _metadata.Access.News?.Changes;

    /// <inheritdoc cref="NodeProblems"/>
    public NodeProblems Problems { get; }

    /// <inheritdoc cref="NodeSpace"/>
    public NodeSpace Space { get; }

    /// <inheritdoc cref="NodeDiagnostics"/>
    public NodeDiagnostics Diagnostics { get; }

    /// <inheritdoc cref="ITransferNodes"/>
    public ITransferNodes Transfers { get; }

    /// <inheritdoc cref="IMigrationCluster"/>
    public IMigrationCluster Migrations { get; }

    /// <summary>The erasure coding of new objects; null until the node has seen the cluster.</summary>
    public (int Data, int Parity)? Scheme => _local.Cluster.Current?.Geometry is { } code ? (code.K, code.M) : null;

    /// <inheritdoc cref="NodeDrives"/>
    public NodeDrives MinioDrives { get; }

    /// <inheritdoc cref="DriveWakeups"/>
    public DriveWakeups Wakeups { get; }

    /// <inheritdoc cref="NodeLevels"/>
    public NodeLevels Levels { get; }

    /// <inheritdoc cref="NodeMaintenance"/>
    public NodeMaintenance Maintenance => _objects.Maintenance;

    /// <inheritdoc cref="NodeScrubs"/>
    public NodeScrubs Scrubs => _disks.Scrubs;

    /// <inheritdoc cref="Nodes.DiskChanges"/>
    public DiskChanges DiskChanges { get; }

    /// <inheritdoc cref="NodeBackups"/>
    public NodeBackups Backups { get; }

    /// <inheritdoc cref="NodeTraces"/>
    public NodeTraces Traces => _network.Traces;

    /// <inheritdoc cref="NodeListeners"/>
    public NodeListeners Listeners => _metadata.Listeners;

    /// <inheritdoc cref="BackgroundJobs"/>
    public BackgroundJobs Jobs => _objects.Jobs;

    /// <summary>What this node knows of the others.</summary>
    public ITopology Topology => _network.Keeper.Topology;

    /// <summary>Faulted when the node cannot go on; the message is for the operator.</summary>
    public Task Completion => _ended.Task;

    /// <inheritdoc cref="NodeReadiness.IsReady"/>
    public bool IsReady => _objects.Readiness.IsReady;

    /// <inheritdoc cref="NodeReadiness.Joined"/>
    public bool HasJoined => _objects.Readiness.Joined;

    /// <summary>True from the moment this node begins to stop.</summary>
    public bool IsLeaving => Topology.IsLeaving(Node);

    /// <summary>False until this node has read the feature level from its own replica or from the others.</summary>
    public bool KnowsFeatureLevel => _local.KnowsFeatureLevel;

    /// <summary>True while a disk of the ring is low on space.</summary>
    public bool IsNearlyFull => _local.Cluster.Current is { } cluster && LowSpace.IsInRing(cluster, Disks.Stores());

    /// <summary>How this node's replica stands; null without one.</summary>
    public RaftStatus? Replica => _metadata.Replica?.Status;

    /// <summary>True while the drive of its replica hangs. The node still serves, but a stop would never finish.</summary>
    public bool IsReplicaHung => _metadata.Replica is { IsHung: true };

    /// <inheritdoc cref="NodeReplica.IsRebuilding"/>
    public bool IsRebuilding => _metadata.Replica is { IsRebuilding: true };

    /// <summary>How bytes travel to each peer now.</summary>
    public IReadOnlyList<TransportStatus> Transports => _network.Transport.Status();

    /// <summary>The rows of this node's replica; null if it has none, and so never leads.</summary>
    public ILeaderRows? LeaderRows
        => _metadata.Replica is null ? null : new ReplicaRows(_metadata.Replica.Raft.Group, _metadata.Replica.Machine, _metadata.Access);

    /// <inheritdoc cref="ClockWatch.ClocksAhead"/>
    public IReadOnlyDictionary<uint, TimeSpan> ClocksAhead => _objects.Clocks.ClocksAhead;

    internal NodeDisks Disks => _disks.All;

    internal IReadOnlyCollection<uint> NodesInFile => _local.Addresses.InFile;

    /// <summary>Opens the listeners and starts to join.</summary>
    /// <exception cref="NodeRefusedException">A key file, port or folder is not as it must be.</exception>
    public static async Task<ClusterNode> StartAsync(
        ClusterNodeSettings settings, ILoggerFactory loggers, CancellationToken cancel)
    {
        ClusterNode node;
        try
        {
            // Each phase uses only the phases before it.
            var stopping = new CancellationTokenSource();
            var local = new LocalPhase(settings, loggers, stopping.Token);
            var network = new NetworkPhase(local, loggers);
            var metadata = new MetadataPhase(local, network);
            var objects = new ObjectPhase(local, network, metadata, loggers);
            var disks = new DiskPhase(local, network, metadata, objects);
            node = new ClusterNode(local, network, metadata, objects, disks, stopping);
        }
        catch (Exception error) when (error is IOException or MasterKeyException or ArgumentException)
        {
            throw new NodeRefusedException(error.Message, error);
        }

        try
        {
            await node._network.OpenAsync(cancel).ConfigureAwait(false);
            node.Join();
            return node;
        }
        catch
        {
            await node.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>A time that the HOCON files of this node set.</summary>
    public TimeSpan TimeOf(string key) => _local.Hocon.GetTimeSpan(key);

    /// <inheritdoc cref="NodeReadiness.WaitsFor"/>
    public string WaitsFor() => _objects.Readiness.WaitsFor();

    /// <inheritdoc cref="NodeAddresses.Take"/>
    public void Take(ClusterAddresses addresses)
    {
        _local.Addresses.Take(addresses);
        _network.Keeper.Readdress();
    }

    /// <summary>Changes the part of one replica in the metadata group, at the leader wherever it is.</summary>
    public async Task<ChangeResult> ChangeReplicaAsync(MembershipChange change, TimeSpan timeout, CancellationToken cancel)
        => _metadata.Replica is { Status: { Phase: RaftPhase.Running, Outside: false } }
            ? await _metadata.Replica.Raft.Group.Change(change, timeout).WaitAsync(cancel).ConfigureAwait(false)
            : await _metadata.Others.ChangeAsync(change, timeout, cancel).ConfigureAwait(false);

    /// <summary>
    /// Begins an orderly stop: the other nodes are told, and send new shards, reads and metadata requests elsewhere. This node serves whatever
    /// it is asked all the same.
    /// </summary>
    public void BeginLeave() => _network.Keeper.Leave();

    /// <summary>Stops the metadata replica at once, because a recovery has replaced its group.</summary>
    public void StopReplica(string reason) => _metadata.Replica?.Raft.Refuse(reason, ReplicaFaultKind.Removed);

    /// <summary>
    /// Hands over leadership of the metadata group, waits until the others can do without this node, and until no shard is being written to
    /// its disks. Afterwards it can be disposed, and no request elsewhere notices.
    /// </summary>
    /// <param name="served">Ends when the gate of this node has no more requests.</param>
    /// <param name="limit">Ends the wait.</param>
    /// <returns>Shards that are still being written.</returns>
    public Task<int> RetireAsync(Task served, CancellationToken limit)
        => new NodeLeave(_network.Keeper, _metadata.Replica?.Raft, _network.Guard).RunAsync(_objects.Readiness.Joined, served, limit);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _meter.Dispose();
        await _disks.Copies.PrepareStopAsync().ConfigureAwait(false);
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _network.StopActorsAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _disks.Reporter.DisposeAsync().ConfigureAwait(false);
        _objects.Layer.StopProposing();
        if (_metadata.Replica is not null)
            await _metadata.Replica.Raft.DisposeAsync().ConfigureAwait(false);
        await _disks.Copies.FinishAsync().ConfigureAwait(false);
        await _network.DisposeAsync().ConfigureAwait(false);
        await Disks.CloseAsync().ConfigureAwait(false);
        _metadata.Replica?.Dispose();
        _disks.Dispose();
        _objects.Layer.Dispose();
        Masters.Keys.Dispose();
        _stopping.Dispose();
        _ended.TrySetResult();
    }

    private void Join()
    {
        // Without its keeper the node would run on, and never join the cluster again.
        _ = _network.Keeper.Ended.ContinueWith(
            ended => _ended.TrySetException(ended.Exception!.InnerExceptions),
            CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        var run = new NodeRun(
            this, _local.Settings, _local.Disk, _objects.Layer, _metadata.Replica, _metadata.Others,
            _objects.Readiness, _network.Peers, _local.Logger);
        _running = Task.Run(() => run.RunAsync(PartJobs, _ended, _stopping.Token), CancellationToken.None);

        Job[] PartJobs() =>
        [
            _objects.Clocks.Job, .. Masters.Jobs(), Maintenance.Clock.Job, .. _disks.HealthJobs,
            .. _disks.Copies.Start(), .. _rewind.Jobs(this, _metadata.Replica),
        ];
    }

    private void Compose(AkkaConfigurationBuilder builder)
    {
        _metadata.Replica?.Compose(builder, _metadata.Access, Jobs, _local.Logger);
        builder.WithActors((system, _) =>
        {
            Disks.StartActors(system);
            system.ActorOf(ClusterWatch.Props(_metadata.Access, _local.Cluster, Topology), "cluster-watch");
            SessionSettings session = _objects.Layer.SessionOf(SessionKind.SessionGate)
                with { Copied = _disks.Copies.CopiedIndex };
            system.ActorOf(SessionActor.Props(session), "gate-session");
        });
        if (_local.Settings.StorageFolders.Count > 0)
            Maintenance.Compose(builder, Jobs, _local.Settings.LifecycleDay);
    }

    private NodeReport Report()
    {
        var report = new NodeReport
        {
            Node = Node,
            Serving = Maintenance.GateServes,
            Maintenance = Maintenance.Report(),
            ClockMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
            StartedMs = _startedMs,
            Stopping = IsLeaving,
            ProblemLogDigest = Problems.Digest,
            FileDigest = _local.Addresses.File.Digest,
            CertificateEndsMs = _local.Settings.System.Trust is { } trust ? new DateTimeOffset(trust.Certificate.NotAfter).ToUnixTimeMilliseconds() : 0,
            Replica = _metadata.Replica?.Report(Store.FeatureLevel),
            Storages = { Disks.Report() },
            CopyKeys = { _disks.Copies.NeededKeys },
            SlowNodes = { Topology.Slow.Nodes.Remove(Node).Where(Topology.View.IsAlive) },
            SlowDisks = { Topology.Slow.Disks.Intersect(Disks.Ids) },
            BrokenDataLinks = { Topology.Links.Broken.Where(Topology.Responds) },
            BrokenPeerLinks = { Topology.View.Nodes.Where(node => node.Value.IsHeardByOthers).Select(node => node.Key).Order() },
            Jobs = { Jobs.States.Select(NodeReports.Of) },
        };
        Masters.Describe(report, _local.Settings.Accounts);
        (report.Version, report.LevelMin, report.LevelMax) = (FeatureLevels.Version, FeatureLevels.Min, FeatureLevels.Max);
        return report;
    }
}
