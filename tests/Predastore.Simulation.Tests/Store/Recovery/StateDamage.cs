using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>
/// Damages the state database of one replica. It must repair itself from its journal, a peer or the copy on the data disks, or
/// else halt. Either way the damaged files must survive. A backup stands in for that copy.
/// </summary>
internal sealed class StateDamage(RecoverySimulation store, SimHost host, MetadataBackup? copy) : IMetadataCopies
{
    private const int RetriesMs = 2_000;

    /// <summary>True if the store runs again; false if its sole replica has halted, and the store is stopped.</summary>
    public bool TryRepair()
    {
        string state = Path.Combine(ReplicaFolder.StateOf(SimHost.ReplicaPath), host.Process!.Replica!.Machine.Name);
        ulong journalBase = host.Process.Replica.Durable.Log.BaseIndex;
        bool canRepair = store.Settings.Replicas > 1 || journalBase == 0 || copy?.Position.Index >= journalBase;
        store.Stop();
        string table = Damage(state);
        (host.RepairSource, host.AwayUntil) = (this, 0);
        store.Start(host);
        InvariantException.Check(
            canRepair == (host.Process is not null),
            canRepair ? "a replica that could repair itself halted" : "a sole replica runs without its state");
        if (canRepair)
        {
            store.Start();
            ulong applied = store.Newest()!.Applied;
            store.Await("the repair", () => host.Process!.Replica!.Applied >= applied);
        }
        else
        {
            store.RunUntil(store.Clock.Now + RetriesMs);
            store.Stop();
        }

        host.RepairSource = null;
        InvariantException.Check(
            host.ReplicaDisk.Files().Any(file => Path.GetFileName(file.Path) == table), "the damaged state was deleted");
        return canRepair;
    }

    IEnumerable<ISnapshotSource> IMetadataCopies.Rebuild(LogPosition first, LogPosition last, Action? advanced)
        => copy is null ? [] : [copy.Open()];

    void IMetadataCopies.Applied(IReadOnlyList<Entry> entries)
    {
    }

    void IMetadataCopies.Reach(ulong index, CancellationToken cancel)
    {
    }

    // A database in memory has no files. So one file stands for its tables, and the database leaves when its directory does.
    private string Damage(string state)
    {
        string table = $"{store.Clock.Now}.sst";
        host.ReplicaDisk.CreateDurableDirectory(state);
        host.ReplicaDisk.ReplaceFile(Path.Combine(state, table), "rows"u8);
        host.Databases.Damage(state);
        host.ReplicaDisk.Fault = call =>
        {
            if (call.Kind == DiskCallKind.Rename && call.Path == state)
            {
                host.Databases.Delete(state);
                host.ReplicaDisk.Fault = null;
            }

            return null;
        };
        return table;
    }
}
