using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>
/// Rolls one replica back by seconds, whatever its role. The others keep running, or restart and know it only by its record. The
/// replica must find out. Nothing replaces it in this simulation, so the operator then puts its newest directory back.
/// </summary>
internal sealed class ReplicaRollback(RecoverySimulation store, SimRandom random)
{
    public void Run()
    {
        SimHost host = store.Hosts[random.Next(store.Settings.Replicas)];
        DirectoryImage older = Copy(host);
        (ReplicaId id, ulong olderEnd) = (host.Process!.Replica!.Id, host.Process.Replica.Node.Log.LastIndex);
        store.Work();

        // Until then the rollback cannot be detected, and it may lose an entry that only one other replica holds.
        store.Await("the record of a later entry", () => store.Hosts.Where(other => other.HasReplica).All(other
            => other.Process?.Replica?.Machine.StartOf(id).Mark.Index > olderEnd));
        StopUntilOthersAgree(host);
        if (random.Chance(500))
            store.Stop();

        DirectoryImage newest = Copy(host);
        older.WriteTo(host.ReplicaDisk, host.Databases);
        host.IsRolledBack = true;
        foreach (SimHost one in store.Hosts)
        {
            one.AwayUntil = 0;
            store.Start(one);
        }

        store.Await("the detection", () => host.Process?.Replica?.Door.Fault is { Kind: ReplicaFaultKind.RolledBack });
        StopUntilOthersAgree(host);
        store.Stop();
        newest.WriteTo(host.ReplicaDisk, host.Databases);
        host.IsRolledBack = false;
        store.Start();
    }

    private static DirectoryImage Copy(SimHost host) => new(host.ReplicaDisk, host.Databases, SimHost.ReplicaPath);

    // Afterwards no entry depends on the acknowledgement of this host.
    private void StopUntilOthersAgree(SimHost host)
    {
        store.SwitchOff(host);
        ulong end = store.Hosts.Max(other => other.Process?.Replica?.Node.Log.LastIndex ?? 0);
        store.Await("an entry without the host", () => store.Hosts.Where(other => other.HasReplica && other != host)
            .All(other => other.Process?.Replica?.Applied > end));
    }
}
