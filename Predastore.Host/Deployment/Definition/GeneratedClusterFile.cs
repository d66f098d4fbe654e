using System.Buffers.Text;
using System.Text;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Setup;

namespace Predastore.Host.Deployment.Definition;

/// <summary>A definition in the form of a cluster file, which is what nodes, backups and restores work with.</summary>
internal static class GeneratedClusterFile
{
    public const string StateLine = "# member: ";

    /// <summary>Lays the members over a file that has the settings.</summary>
    public static ClusterFile WithMembers(ClusterFile file, ClusterDefinition definition)
    {
        // Nodes compare these values, so they are those of a cluster file only while every node has one.
        if (definition.Import is not { Joins: null })
        {
            file = file with
            {
                Rs = new RsTable(definition.Data, definition.Parity, 1),
                Cluster = file.Cluster with
                {
                    Name = definition.Import?.Joins?.Name ?? file.Cluster.Name,
                    Port = definition.IsAlone ? null : ClusterText.ControlPort,
                },
            };
        }

        return file with
        {
            IsAlone = definition.IsAlone,
            // The settings of 's3d server' are parsed as those of a single server.
            IsGenerated = !definition.IsAlone && (file.IsAlone || file.IsGenerated),
            Dbs = [.. DbsOf(definition).Select(db => db with { CopiesOnDisks = file.DbOf(db.Node)?.CopiesOnDisks ?? true })],
            Storages = [.. StoragesOf(definition, file.Cluster.Port)],
        };
    }

    /// <summary>
    /// The text has no secret in plain: a cluster file needs an access key, so it gets one that no node accepts.
    /// </summary>
    public static byte[] TextOf(MemberState state, ClusterAuthority authority) => Encoding.UTF8.GetBytes(
        $"""
        # Generated for 's3d recover'. 's3d server' overwrites this file, and does not accept its access key.
        {StateLine}{Base64Url.EncodeToString(state.Encode())}
        version = 1
        region = "{state.Definition.Region}"

        [rs]
        data = {state.Definition.Data}
        parity = {state.Definition.Parity}

        [cluster]
        port = {ClusterText.ControlPort}

        [[auth]]
        access_key_id = "{StatusTarget.GeneratedKeyId}"
        secret_access_key = "{authority.Derive("unused access key")}"
        account_id = "{StoreNote.Account}"
        {string.Concat(DbsOf(state.Definition).Select(ClusterText.Entry))}
        {string.Concat(StoragesOf(state.Definition, ClusterText.ControlPort).Select(disk => ClusterText.Entry(disk)))}
        """);

    private static IEnumerable<DbEntry> DbsOf(ClusterDefinition definition) =>
        from member in definition.Members
        where member.HasReplica
        let at = member.Location
        select new DbEntry(
            member.Node, at.Control with { Host = definition.HostOf(member) },
            at.Db ?? Path.Combine(at.IsFromFile ? "" : StorePaths.NodeOf(at.Home, member.Node), ClusterText.DbPath),
            member.Disks.Any(at.Directories.ContainsKey) ? null : at.PortsInUse.Data, 1);

    private static IEnumerable<StorageEntry> StoragesOf(ClusterDefinition definition, int? clusterPort) =>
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
