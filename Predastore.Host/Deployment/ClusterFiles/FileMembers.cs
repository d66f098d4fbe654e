using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>The entries of a cluster file as members. Paths stay as written, so equal files give equal members. Pure.</summary>
internal static class FileMembers
{
    private const int PortMin = 1024;

    /// <summary>The provisional definition.</summary>
    public static ClusterDefinition DefinitionOf(ClusterFile file, string id)
        => new(id, file.Region, file.Rs.Data, file.Rs.Parity, SharedSettings.None)
        {
            Members = Of(file),
            HighestNode = file.Nodes[^1],
            HighestDisk = file.Storages[^1].Id,
            Import = new FileImport(Guid.Empty, [], []),
        };

    public static ClusterMember[] Of(ClusterFile file)
    {
        Dictionary<int, int> ports = MembershipPorts(file);
        return [.. file.Nodes.Select(node => MemberOf(file, node, ports[file.ControlOf(node).Port]))];
    }

    /// <summary>A member with exactly these disks.</summary>
    public static ClusterMember WithDisks(ClusterMember member, IEnumerable<KeyValuePair<uint, DiskLayout>> disks)
    {
        Dictionary<uint, DiskLayout> layouts = disks.DistinctBy(disk => disk.Key).OrderBy(disk => disk.Key).ToDictionary();
        return member with
        {
            Disks = [.. layouts.Keys],
            Location = member.Location with
            {
                Directories = layouts.ToDictionary(disk => disk.Key, disk => disk.Value.Path!),
                Layouts = layouts,
            },
        };
    }

    public static IEnumerable<KeyValuePair<uint, DiskLayout>> DisksOf(ClusterMember member)
        => member.Location.Layouts?.IntersectBy(member.Disks, disk => disk.Key) ?? [];

    /// <summary>A location at the addresses of another one.</summary>
    public static MemberLocation MoveTo(MemberLocation location, MemberLocation other)
        => location with { Host = other.Host, DataHost = other.DataHost, Ports = other.Ports };

    private static ClusterMember MemberOf(ClusterFile file, uint node, int membershipPort)
    {
        (HostPort control, HostPort data) = (file.ControlOf(node), file.DataOf(node));
        var location = new MemberLocation(control.Host, new Dictionary<uint, string>(), Home: "", Revision: 0)
        {
            Ports = new PeerPorts(control.Port, membershipPort, data.Port).UnlessDefault(),
            DataHost = data.Host == control.Host ? null : data.Host,
            Db = file.DbOf(node)?.Path,
        };
        return WithDisks(
            new ClusterMember(node, [], Enrollment: "", location, HasReplica: location.Db is not null),
            file.StoragesOf(node).ToDictionary(
                disk => disk.Id, disk => new DiskLayout(disk.Weight, disk.Zone, disk.IndexPath, disk.Path)));
    }

    // The port after a control port may be taken. Several hosts may be one machine, so the ports of all hosts count.
    private static Dictionary<int, int> MembershipPorts(ClusterFile file)
    {
        int[] controls = [.. file.Nodes.Select(node => file.ControlOf(node).Port).Distinct().Order()];
        HashSet<int?> used =
        [
            .. controls, .. file.Nodes.Select(node => file.DataOf(node).Port),
            file.Of(NodeSetting.HttpsPort), file.Of(NodeSetting.PlainPort), file.Of(NodeSetting.ConsolePort),
            file.Of(NodeSetting.PlainReadsPort),
            file.Settings.Has(NodeSetting.Metrics) ? file.Of(NodeSetting.MetricsPort) : null,
        ];
        return controls.ToDictionary(control => control, port =>
        {
            while (!used.Add(port))
                port = port == ushort.MaxValue ? PortMin : port + 1;
            return port;
        });
    }
}
