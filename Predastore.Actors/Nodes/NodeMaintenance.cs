using Akka.Hosting;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Hosting.Partitions;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Nodes;

/// <summary>Background work of this node, under a write session of its own. Thread-safe.</summary>
public sealed class NodeMaintenance
{
    private readonly ObjectLayer _objects;
    private readonly NodePeers _peers;
    private readonly ILogger _log;
    private readonly GateLoad _load;
    private readonly NodeCensus _census;
    private volatile bool _othersServe;

    internal NodeMaintenance(ObjectLayer objects, NodePeers peers, ILogger log)
    {
        (_objects, _peers, _log) = (objects, peers, log);
        _load = new GateLoad(objects.Sessions, Parts.Settings, TimeProvider.System);
        _census = new NodeCensus(Parts, peers, log);
        Clock = new ClockRecorder(Parts, MakeClockGuard, log);
        peers.Serve(QuestionKinds.Load, () => new LoadReport
        {
            ClientsWait = _load.ClientsWait,
            ClockMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(),
        }.ToByteArray());
    }

    /// <summary>Changes which storage ids take part.</summary>
    public StorageAdmin Storages => new(Parts.Metadata, TimeProvider.System);

    internal ClockRecorder Clock { get; }

    internal bool GateServes => _load.ClientsWait;

    internal bool ClusterServes => _load.ClientsWait || _othersServe;

    private MaintenanceParts Parts => _objects.Maintenance;

    /// <summary>Counts the shards of some partitions, or of all, against the data rows; one census at a time on a node.</summary>
    /// <exception cref="StoreException">The metadata group does not answer, or a census runs already.</exception>
    public Task<CensusResult> CensusAsync(uint? from, CancellationToken cancel) => _census.RunAsync(from, cancel);

    /// <summary>Asks which disks respond, for a look at damaged and lost data.</summary>
    public Task<LossInspector> InspectLossesAsync(CancellationToken cancel) => LossInspector.OpenAsync(Parts, _log, cancel);

    /// <summary>Estimates the conversion of a bucket, or with null of all buckets that have compression on.</summary>
    public Task<ConversionEstimate> EstimateConversionAsync(BucketRow? bucket, CancellationToken cancel)
        => new ConversionEstimator(Parts, _objects.MakeRewrite(_log)).RunAsync(bucket, cancel);

    /// <summary>True for a disk that is online and not full.</summary>
    public bool TakesWrites(uint storageId) => Parts.TakesWrites(storageId);

    /// <summary>Adds the actors of a storage node to an actor system that is being built.</summary>
    internal void Compose(AkkaConfigurationBuilder builder, BackgroundJobs jobs, TimeSpan lifecycleDay)
    {
        builder.AddPartitionKeepers((_, _) => new PartitionWork(Parts, _objects.MakeRewrite(_log), _log), jobs);
        var days = new LifecycleClock((long)lifecycleDay.TotalMilliseconds);
        AddSingleton<UploadRow>("upload-reaper", guard => UploadReaper.JobOf(Parts, guard, _log));
        AddSingleton<LifecycleRules>("lifecycle", new LifecycleWork(Parts, days, _log).JobOf);
        var loadWatch = new Job("watch of the load of other nodes", JobEffects.None, TimeSpan.FromSeconds(1), WatchLoadAsync);
        builder.WithActors((system, _) => system.ActorOf(JobActor.Props(jobs, loadWatch), "load-watch"));
        builder.WithActors((system, _) => system.ActorOf(
            SessionActor.Props(_objects.SessionOf(SessionKind.SessionMaintenance)), "maintenance-session"));

        void AddSingleton<TKey>(string name, Func<ClockGuard, Job> job) => builder.AddClusterSingleton<TKey>(
            name, (_, _) => JobActor.Props(jobs, job(MakeClockGuard())));
    }

    internal ClockGuard MakeClockGuard()
        => new(TimeProvider.System, OtherClocksAsync, _log) { Recorded = () => Parts.Cluster.Current?.Counters.Clock };

    internal MaintenanceReport Report()
    {
        MaintenanceProgress done = Parts.Progress;
        return new MaintenanceReport
        {
            HealedShards = (ulong)done.HealedShards,
            HealedBytes = (ulong)done.HealedBytes,
            MovedShards = (ulong)done.MovedShards,
            MovedBytes = (ulong)done.MovedBytes,
            Rewritten = (ulong)done.Rewritten,
            Orphans = (ulong)done.Orphans,
            Collected = (ulong)done.Collected,
            Failures = (ulong)done.Failures,
            Rate = (ulong)done.BytesPerSecond,
            RateMax = (ulong)Parts.Pace.BytesPerSecond,
            Rows = (uint)Parts.Pace.Rows,
            Yields = Parts.Pace.IsBusy,
            MovesLeft = (ulong)done.MovesLeft.Values.Sum(),
            UnhealedShards = { done.UnhealedByDisk() },
            LostDisks = { Parts.Cluster.Current?.Storages.Keys.Where(Parts.IsLost) ?? [] },
            HealedRate = done.HealedRate.PerSecond,
            MovedRate = done.MovedRate.PerSecond,
            RewrittenRate = done.RewrittenRate.PerSecond,
        };
    }

    // A node that does not answer counts as idle, because this node cannot slow it down.
    private async Task WatchLoadAsync(JobRound round) => _othersServe = Parts.Pace.IsActive
        && (await _peers.OtherLoadsAsync(round.Cancel).ConfigureAwait(false)).Any(report => report.ClientsWait);

    // Leave out nodes that do not report a clock.
    private async Task<IEnumerable<DateTimeOffset>> OtherClocksAsync(CancellationToken cancel)
        => (await _peers.OtherLoadsAsync(cancel).ConfigureAwait(false))
            .Where(report => report.ClockMs != 0).Select(report => DateTimeOffset.FromUnixTimeMilliseconds(report.ClockMs));
}
