using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Hosting;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>Starts a process as <c>ClusterNode</c> does: it admits the disks, and then runs the production jobs.</summary>
internal sealed class RecoveryNode(RecoverySimulation store, SimProcess process, bool acceptsOlderMetadata)
{
    private const int Partitions = 64, BootCountMs = 60_000, ReplicaCountMs = 5_000;

    private static readonly NullLogger Log = NullLogger.Instance;

    // The guard and the registrar use only the node number and the flag.
    private readonly ClusterNodeSettings _settings = new()
    {
        System = process.Settings,
        AcceptsOlderMetadata = acceptsOlderMetadata,
        DataEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
        DataHost = "",
        Peers = new Dictionary<uint, Peer>(),
        Transport = default,
        MasterKeyFiles = [],
        ReplicaFolder = SimHost.ReplicaPath,
        StorageFolders = process.Host.StorageIds.ToDictionary(id => id, process.Host.StoragePath),
        Region = "r",
        DataShards = store.Settings.DataShards,
        ParityShards = store.Settings.ParityShards,
        RingMembers = [],
        FileDigest = [],
    };

    private bool _joined;

    public SimProcess Process => process;

    public bool IsReady => _joined && process is
    { Acts: true, Cluster.Current: not null, Sessions.Current.Closed: false, MaintenanceSessions.Current.Closed: false };

    public async Task StartAsync()
    {
        try
        {
            await Task.WhenAll(process.Host.StorageIds.Select(AdmitAsync));
        }
        catch (NodeRefusedException refused) when (refused.IsAboutMetadata)
        {
            process.After(0, () => store.ObserveRefusal(process.Host, refused.Message));
            return;
        }

        _joined = true;
        if (process.Replica is { } replica)
            Repeat(ReplicaCountMs, () => RegisterAsync(replica));
        Run(new ClockRecorder(process.Maintenance, MakeClockGuard, Log).Job);
        Run(new LifecycleWork(process.Maintenance, LifecycleClock.Real, Log).JobOf(MakeClockGuard()));
        var work = new PartitionWork(process.Maintenance, process.Objects.MakeRewrite(Log), Log);
        Repeat(store.Settings.MaintenanceMs, async () =>
        {
            for (int partition = (int)process.Node - 1; partition < Partitions; partition += store.Hosts.Count)
                await work.RunAsync(partition, CancellationToken.None);
        });
    }

    private async Task RegisterAsync(SimReplica replica)
    {
        var guard = new RollbackGuard(_settings, process.Host.ReplicaDisk, process.Cluster, () => _joined, Log);
        try
        {
            await new Registrar(_settings, process.Host.ReplicaDisk, process.Objects, process.Metadata, guard, Log)
                .RegisterAsync(replica.Id, ++replica.Boots, replica.Nonce, replica.Door.Status.LogClaim, CancellationToken.None);
        }
        catch (NodeRefusedException refused)
        {
            replica.Door.Report(new ReplicaFault(ReplicaFaultKind.RolledBack, refused.Message));
        }
    }

    private async Task AdmitAsync(uint id)
    {
        (IDisk disk, string path) = (process.Host.DiskOf(id), process.Host.StoragePath(id));
        var guard = new RollbackGuard(_settings, disk, process.Cluster, () => _joined, Log) { UsesDiskThreads = false };
        var registrar = new Registrar(_settings, disk, process.Objects, process.Metadata, guard, Log);

        // As in NodeJoin, a start is counted only once the metadata responds.
        await registrar.ReadClusterAsync(CancellationToken.None);
        bool empty = !disk.Exists(path);
        disk.CreateDurableDirectory(path);
        await process.JoinAsync(id, registrar.JoinAsync(CountBoot(), path, empty, replaces: false, CancellationToken.None));
        if (process.Stores.Find(open => open.StorageId == id) is not { } opened)
            return;
        Run(guard.JobOf(id, _ => path));
        process.After(BootCountMs, () => Repeat(
            BootCountMs,
            () => registrar.RegisterAsync(CountBoot(), path, empty: false, replaces: false, CancellationToken.None)));

        // A search in every round, so that no wrong deletion hides behind a long interval.
        MaintenanceParts eager = process.Maintenance with { Settings = new() { OrphanInterval = TimeSpan.Zero } };
        Run(new OrphanSearch(
            eager, id, () => ClusterSimulation.AllOf(opened.Store).Count, new(disk, path, OrphanSearch.FileName), Log).Job);

        DiskIdentity CountBoot() => IdentityFile.CountBoot(disk, path, IdentityFile.TryRead(disk, path)
            ?? new(new Guid(store.ClusterId.Span, bigEndian: true), IdentityKind.Storage, id, process.Host.Uuids[id], 0, 0));
    }

    // In the place of BackgroundJobs, with short pauses.
    private void Run(Job job) => Repeat(store.Settings.MaintenanceMs, () =>
        job.Effects == JobEffects.None || job.Effects.HasFlag(JobEffects.PausesItself)
            || process.Cluster.Current is { Holds.PausesJobs: false }
            ? job.Round(new JobRound(CancellationToken.None))
            : Task.CompletedTask);

    private void Repeat(int pauseMs, Func<Task> round) => process.Every(pauseMs, () => store.GuardAsync(round()));

    private ClockGuard MakeClockGuard() => new(process.Time, _ => Task.FromResult(OtherClocks()), Log)
    {
        Recorded = () => process.Cluster.Current?.Counters.Clock,
    };

    private IEnumerable<DateTimeOffset> OtherClocks() => store.Hosts.Select(host => host.Process).OfType<SimProcess>()
        .Where(other => other != process && !store.Network.IsCut(process.Node, other.Node))
        .Select(other => other.Time.GetUtcNow());
}
