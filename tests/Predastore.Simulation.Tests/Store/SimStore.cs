using Akka.Actor;
using Akka.Event;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <summary>Hosts the production store, its queue and its upkeep on virtual time, and tells the ledgers what they acknowledge.</summary>
internal sealed class SimStore : MinimalActorRef
{
    private readonly SimProcess _process;
    private readonly SimWorld _simulation;
    private readonly StoreQueue _queue;
    private readonly StoreUpkeep _upkeep;

    public SimStore(SimProcess process, SimWorld simulation, uint storageId)
    {
        (_process, _simulation, StorageId) = (process, simulation, storageId);
        Store = Open(process, simulation, storageId);
        simulation.CheckKept(storageId, Store);
        _queue = new StoreQueue(storageId, new StoreWrites(Store.Reserve, Commit, Delete), RunAside);

        // A node opens a failed store anew. Here the whole process begins again.
        _upkeep = new StoreUpkeep(Store, storageId, null, _ => simulation.RestartSoon(process), RunAside, new FaultLog(simulation)) { MayReopen = true };
        _process.After(simulation.Settings.CompactMs, LookAfter);
        if (simulation.Drive is not null)
            CheckHealthSoon();
    }

    public uint StorageId { get; }

    public SegmentStore Store { get; }

    public override ActorPath Path { get; } = new RootActorPath(new Address("akka", "simulation")) / "store";

    public override IActorRefProvider Provider => throw new NotSupportedException();

    protected override void TellInternal(object message, IActorRef sender) => _queue.Receive(message);

    private static SegmentStore Open(SimProcess process, SimWorld simulation, uint storageId)
    {
        // A simulated process may open its disks before it has an object layer.
        uint Level() => process.Objects?.Store.FeatureLevel ?? 1;
        SimHost host = process.Host;
        SegmentStoreOptions options = simulation.OptionsOf(host, storageId) with
        {
            MayReplayTail = () => Level() >= Predastore.Actors.Metadata.Feature.ReplayedRows,
            MayReplayLargeShards = () => Level() >= Predastore.Actors.Metadata.Feature.ReplayedLargeShards,
            MayStoreTotals = () => Level() >= Predastore.Actors.Metadata.Feature.SegmentTotals,
            MayRecordSequence = () => Level() >= Predastore.Actors.Metadata.Feature.RollbackDetection,
        };
        DiskHealth? health = simulation.Drive is null ? null : new();
        try
        {
            return SegmentStore.Open(host.DiskOf(storageId), host.Databases, options, health);
        }
        catch (IndexLostException)
        {
            SegmentStore.RebuildIndex(host.DiskOf(storageId), host.Databases, options);
            return SegmentStore.Open(host.DiskOf(storageId), host.Databases, options, health);
        }
    }

    private void RunAside(Action work, Action then)
    {
        RunningCalls.Running call = Store.Health.Calls.Begin();
        _process.After(_simulation.DiskDelay(_process.Host, StorageId), () =>
        {
            using (call)
                work();
            _process.Do(then);
        });
    }

    private void CheckHealthSoon() => _process.After((long)DiskHealth.TickInterval.TotalMilliseconds, () =>
    {
        CheckHealthSoon();
        _simulation.Drive!.CheckHealth(_process, this);
    });

    private IReadOnlyList<CommitResult> Commit(IReadOnlyList<CommitRequest> commits)
    {
        ExtentWriter?[] writers = [.. commits.Select(commit => Store.FindReservation(commit.ReservationId))];
        IReadOnlyList<CommitResult> results = Store.Commit(commits);
        try
        {
            for (int i = 0; i < commits.Count; i++)
            {
                if (results[i].Outcome != CommitOutcome.Committed)
                    continue;
                _simulation.Keep(StorageId, Store, writers[i]!.Request.Shard, writers[i]!.Request.AttemptId, commits[i].Digest);
            }
        }
        catch (InvariantException broken)
        {
            // The queue would take it for a failure of the disk.
            _simulation.Fail(broken);
        }

        return results;
    }

    private IReadOnlyList<DeleteOutcome> Delete(IReadOnlyList<ShardToDelete> shards)
        => _simulation.Delete(StorageId, Store, shards);

    private void LookAfter()
    {
        _process.After(_simulation.Settings.CompactMs, LookAfter);
        _upkeep.LookAfter();
    }

    /// <summary>Fails the run if the upkeep logs an error that the disk did not cause.</summary>
    private sealed class FaultLog(SimWorld simulation) : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        public override bool IsDebugEnabled => false;

        public override bool IsInfoEnabled => false;

        public override bool IsWarningEnabled => false;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
        {
            if (cause is not (null or IOException or SimulatedCrashException))
                simulation.Fail(new InvariantException($"{message}: {cause}"));
        }
    }
}
