namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>The metadata of a store at one instant, with the acknowledged writes that it knows.</summary>
internal sealed class MetadataImage(RecoverySimulation store)
{
    private readonly AcknowledgedWrite[] _known = [.. store.Ledger.Known];

    private readonly (SimHost Host, DirectoryImage Directory)[] _replicas = [.. store.Hosts.Where(host => host.HasReplica)
        .Select(host => (host, new DirectoryImage(host.ReplicaDisk, host.Databases, SimHost.ReplicaPath)))];

    /// <summary>Puts the directories of all replicas into the stopped store.</summary>
    public void PutBack()
    {
        foreach ((SimHost host, DirectoryImage directory) in _replicas)
            directory.WriteTo(host.ReplicaDisk, host.Databases);
        store.ObserveMetadata(_known);
    }
}
