using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>Carries out each <see cref="OperatorAction"/>. The store runs before and after each of them.</summary>
internal sealed class SimOperator(RecoverySimulation store, SimRandom random)
{
    private const long MonthMs = 30 * TimeSpan.MillisecondsPerDay, YearMs = 365 * TimeSpan.MillisecondsPerDay;

    // The disks of a node have written its view of the cluster into their checkpoints.
    private const int CheckpointMs = 4_000;

    private readonly List<MetadataBackup> _backups = [];
    private readonly List<MetadataImage> _copies = [];
    private MetadataImage? _replaced;

    public void Run(IReadOnlyList<OperatorAction> actions)
    {
        store.Work();
        foreach (OperatorAction action in actions)
        {
            _backups.Add(new MetadataBackup(store));
            _copies.Add(Copy(() => new MetadataImage(store)));
            store.Work();
            store.Note($"operator: {action}");
            Do(action);
            store.ReadAll();
        }

        // Keeping everything for ever would pass all other checks.
        store.Work();
        Do(OperatorAction.Resume);
        Do(OperatorAction.Release);
        store.Await(
            "the cleanup after the release",
            () => !store.Client.HasExpiredObjects
                && store.Ledger.ShardCount <= store.Cluster.StorageUse.Sum(use => (long)use.DataRows));
        store.ReadAll();
    }

    private void Do(OperatorAction action)
    {
        switch (action)
        {
            case OperatorAction.Restore: Restore(); break;
            case OperatorAction.RollBack: RollBack(random.Pick(_copies)); break;
            case OperatorAction.RollBackReplica when store.Settings.Replicas > 1: new ReplicaRollback(store, random).Run(); break;
            case OperatorAction.Undo when _replaced is not null: RollBack(_replaced); break;
            case OperatorAction.CloneDisk: UseDiskOfClone(); break;
            case OperatorAction.CloneMetadata: UseMetadataOfClone(); break;
            case OperatorAction.ClockAhead: SetClocksWrong(YearMs); break;
            case OperatorAction.ClockBehind: SetClocksWrong(-YearMs); break;
            case OperatorAction.MonthOff: SwitchOffForAMonth(); break;
            case OperatorAction.DamageState: DamageState(); break;
            case OperatorAction.Resume when store.Cluster.Holds.PausesJobs: Resume(); break;
            case OperatorAction.Release when store.Cluster.Holds.KeepsUnknownShards: Release(); break;
        }
    }

    // Of the running store, like a VM snapshot, or of the stopped one.
    private T Copy<T>(Func<T> take)
    {
        if (random.Chance(700))
            return take();
        store.Stop();
        T copy = take();
        store.Start();
        return copy;
    }

    private void Restore()
    {
        store.Stop();
        _replaced = new MetadataImage(store);
        random.Pick(_backups).Restore();
        StartRestored();
        if (random.Chance(300))
        {
            store.Work();
            store.Stop();
            random.Pick(_backups).Restore();
            StartRestored();
        }
    }

    private void StartRestored()
    {
        store.Start();
        CheckNoticed();
        InvariantException.Check(store.Cluster.Holds.PausesJobs, "a restored store runs its jobs");
    }

    private void RollBack(MetadataImage copy)
    {
        AwaitCheckpoints();
        store.Stop();
        var newest = new MetadataImage(store);
        copy.PutBack();
        if (!store.TryStart())
        {
            if (random.Chance(400))
            {
                store.Note("operator: puts the newest metadata back");
                newest.PutBack();
                store.Start();
                return;
            }

            store.Start(acceptOlderMetadata: true);
        }

        _replaced = newest;
        CheckNoticed();
    }

    private void UseDiskOfClone()
    {
        StoreImage clone = RunClone();
        uint disk = random.Pick(random.Pick(store.Hosts).StorageIds);
        store.Ledger.RemoveDisk(disk);
        clone.PutDiskBack(disk);
        StartAnyway();
    }

    private void UseMetadataOfClone()
    {
        StoreImage clone = RunClone();
        var own = new MetadataImage(store);
        clone.Metadata.PutBack();

        // The shards of the clone's writes are elsewhere.
        store.Ledger.Known.Clear();
        StartAnyway();
        store.Work();
        store.Stop();
        store.Note("operator: puts the store's own metadata back");
        own.PutBack();
        StartAnyway();
    }

    // The original and its clone take turns on the same simulated machines. Afterwards they hold the stopped original.
    private StoreImage RunClone()
    {
        var backup = new MetadataBackup(store);
        StoreImage fork = Copy(() => new StoreImage(store));
        store.Work();
        AwaitCheckpoints();
        store.Stop();
        (StoreImage original, LastCopyLedger ledger) = (new(store), store.Ledger);
        store.Ledger = new LastCopyLedger(store);
        fork.PutBack();
        bool isDrill = random.Chance(300);
        store.Note(isDrill ? "operator: restores a backup on a clone" : "operator: starts a clone");
        if (isDrill)
            backup.Restore();
        store.Ledger.Known.Clear();
        store.Start();
        if (isDrill)
            Release();
        store.Work();

        // Until its disks have recorded one of its writes, nothing distinguishes a clone from an older copy of those disks.
        AwaitCheckpoints();
        store.Stop();
        var clone = new StoreImage(store);
        store.Ledger = ledger;
        original.PutBack();
        store.Note("operator: returns to the original");
        return clone;
    }

    private void StartAnyway()
    {
        if (!store.TryStart())
            store.Start(acceptOlderMetadata: true);
        CheckNoticed();
    }

    // The jobs get their turn first, so that a failure names the data that was lost.
    private void CheckNoticed()
    {
        store.RunUntil(store.Clock.Now + store.Settings.MaintenanceMs + 500);
        InvariantException.Check(store.Cluster.Holds.KeepsUnknownShards, "nobody noticed that metadata and disks do not match");

        // A copy that is months old looks like a clock that has jumped.
        if (store.Cluster.Counters.IsClockAhead(store.TrueTimeMs))
            store.Execute(new Command { RecordClock = new RecordClock { Accept = true } });
        AwaitClockRecord();
    }

    private void SetClocksWrong(long offsetMs)
    {
        List<SimHost> hosts = random.Chance(600) ? store.Hosts : [random.Pick(store.Hosts)];
        hosts.ForEach(host => host.ClockOffsetMs += offsetMs);
        if (random.Chance(500))
        {
            store.Stop();
            store.Start();
        }

        store.Work();
        hosts.ForEach(host => host.ClockOffsetMs -= offsetMs);
        AwaitClockRecord();
    }

    private void SwitchOffForAMonth()
    {
        SafetyHolds holds = store.Cluster.Holds;
        store.Stop();
        store.Skip(MonthMs);
        store.Start();
        AwaitClockRecord();
        store.Await("lifecycle after a month off", () => holds.PausesJobs || !store.Client.HasExpiredObjects);
    }

    private void DamageState()
    {
        // The copy on the data disks is missing, lags or is current.
        MetadataBackup? copy = random.Pick<MetadataBackup?>([null, _backups[^1], new MetadataBackup(store)]);
        SimHost host = store.Hosts[random.Next(store.Settings.Replicas)];
        if (new StateDamage(store, host, store.Settings.Replicas == 1 ? copy : null).TryRepair())
            return;
        _backups[^1].Restore();
        StartRestored();
    }

    private void Resume() => store.Execute(SafetyHolds.Release(SafetyHolds.JobsName));

    private void Release()
    {
        AwaitCheckpoints();
        store.Ledger.Release();
        store.Execute(SafetyHolds.Release(SafetyHolds.ShardsName));
    }

    private void AwaitCheckpoints()
    {
        // A lost message can delay the next read of a node's view until its timeout.
        Counters now = store.Cluster.Counters;
        store.Await("the refresh of all cluster views", () => store.Hosts.All(
            host => host.Process?.Cluster.Current?.Counters is { } seen && seen.Origin == now.Origin && seen.Stamp >= now.Stamp));
        store.RunUntil(store.Clock.Now + CheckpointMs);
    }

    private void AwaitClockRecord() => store.Await(
        "recording the right time",
        () => Math.Abs(store.Cluster.Counters.Clock.LastMs - store.TrueTimeMs) < ClockRecord.IntervalMs);
}
