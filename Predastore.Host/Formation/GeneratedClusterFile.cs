using System.Buffers.Text;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Standalone;

namespace Predastore.Host.Formation;

/// <summary>A definition in the form of a cluster file, which is what nodes, backups and restores work with.</summary>
internal static class GeneratedClusterFile
{
    public const string StateLine = "# member: ";

    /// <summary>Lays the members over a file that has the settings.</summary>
    public static ClusterFile WithMembers(ClusterFile file, ClusterDefinition definition)
    {
        NewHost[] hosts = [.. HostsOf(definition)];
        return file with
        {
            IsAlone = false,
            IsGenerated = true,
            Rs = new RsTable(definition.Data, definition.Parity, 1),
            Cluster = file.Cluster with { Port = ClusterText.ControlPort },
            Dbs =
            [
                .. hosts.Where(host => host.Db is not null).Select(host => new DbEntry(
                    host.Node, new HostPort(host.Host, host.ControlPort), host.Db!, null, 1)),
            ],
            Storages =
            [
                .. hosts.SelectMany(host => host.Disks.Select(disk => new StorageEntry(
                    disk.Id, host.Node, new HostPort(host.Host, host.DataPort), disk.Path, disk.Weight, "", 1)
                { ControlPort = host.StorageControlPort })),
            ],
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
        access_key_id = "unused"
        secret_access_key = "{authority.Derive("unused access key")}"
        account_id = "{StoreNote.Account}"
        {string.Concat(HostsOf(state.Definition).Select(ClusterText.Entries))}
        """);

    private static string DbOf(string home, uint node) => Path.Combine(MemberDirectories.NodeOf(home, node), ClusterText.DbPath);

    private static IEnumerable<NewHost> HostsOf(ClusterDefinition definition) => definition.Members.Select(
        member => new NewHost(
            member.Node, definition.HostOf(member), member.Location.PortsInUse.Control, member.Location.PortsInUse.Data)
        {
            StorageControlPort = member is { HasReplica: false, Location.Ports.Control: not ClusterText.ControlPort and var port }
                ? port
                : null,
            Db = member.HasReplica ? DbOf(member.Location.Home, member.Node) : null,
            Disks =
            [
                .. member.Location.Directories.IntersectBy(member.Disks, disk => disk.Key)
                    .Select(disk => (disk.Key, MemberDirectories.DiskOf(disk.Value), 1)),
            ],
        });
}
