namespace Predastore.Simulation.Tests.Store.Recovery;

/// <summary>The metadata and all disks of a store at one instant.</summary>
internal sealed class StoreImage(RecoverySimulation store)
{
    private readonly Dictionary<uint, (SimHost Host, DirectoryImage Directory)> _disks = store.Hosts
        .SelectMany(host => host.StorageIds.Select(
            id => (id, (host, new DirectoryImage(host.Disks[id], host.Databases, host.StoragePath(id))))))
        .ToDictionary();

    public MetadataImage Metadata { get; } = new(store);

    /// <summary>Puts all of it into the stopped store.</summary>
    public void PutBack()
    {
        Metadata.PutBack();
        foreach (uint id in _disks.Keys)
            PutDiskBack(id);
    }

    public void PutDiskBack(uint id)
    {
        (SimHost host, DirectoryImage directory) = _disks[id];
        directory.WriteTo(host.Disks[id], host.Databases);
    }
}
