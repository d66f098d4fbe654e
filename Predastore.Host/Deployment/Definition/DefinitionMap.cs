using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;

namespace Predastore.Host.Deployment.Definition;

/// <summary>Makes the <see cref="ClusterMap"/> of a definition. Pure.</summary>
internal static class DefinitionMap
{
    /// <param name="definition">The members.</param>
    /// <param name="source">The file that messages and backups should name.</param>
    /// <param name="own">The map of this node's own cluster file; null if it has none.</param>
    public static ClusterMap Of(ClusterDefinition definition, string source, ClusterMap? own = null)
    {
        // Nodes compare these values, so they are those of a cluster file only while every node has one.
        ClusterMap? agreed = definition.Import is { Joins: null } ? own : null;
        int? controlPort = agreed is not null ? agreed.ControlPort : definition.IsAlone ? null : PeerPorts.DefaultControl;
        return new ClusterMap
        {
            Source = source,
            Name = definition.Import?.Joins?.Name ?? own?.Name ?? ClusterMap.DefaultName,
            Region = own?.Region ?? definition.Region,
            Rs = agreed?.Rs ?? new RsTable(definition.Data, definition.Parity, 1),
            ControlPort = controlPort,
            Dbs = [.. DbsOf(definition)],
            Storages = [.. StoragesOf(definition, controlPort)],
        };
    }

    public static IEnumerable<DbEntry> DbsOf(ClusterDefinition definition) =>
        from member in definition.Members
        where member.HasReplica
        let at = member.Location
        select new DbEntry(
            member.Node, at.Control with { Host = definition.HostOf(member) },
            at.Db ?? Path.Combine(at.IsFromFile ? "" : StorePaths.NodeOf(at.Home, member.Node), StorePaths.DbName),
            member.Disks.Any(at.Directories.ContainsKey) ? null : at.PortsInUse.Data, 1);

    public static IEnumerable<StorageEntry> StoragesOf(ClusterDefinition definition, int? clusterPort) =>
        from member in definition.Members
        let at = member.Location
        let address = new HostPort(at.DataHost ?? definition.HostOf(member), at.PortsInUse.Data)
        from id in member.Disks.Where(at.Directories.ContainsKey)
        let layout = at.Layouts?.GetValueOrDefault(id) ?? new DiskLayout()
        orderby id
        select new StorageEntry(
            id, member.Node, address, layout.Path ?? StorePaths.DiskOf(at.Directories[id]), layout.Weight, layout.Zone, 1)
        {
            IndexPath = layout.IndexPath,
            ControlPort = member.HasReplica || at.Control.Port == clusterPort ? null : at.Control.Port,
        };
}
