using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Plans;

namespace Predastore.Host.Status;

/// <summary>
/// What operators call the nodes and disks: <c>host2</c> and <c>host2:/mnt/disk2</c>. Both come from the map, so a host that is
/// down, a failed disk and an older node have them too, and a name does not change when its subject fails. Pure.
/// </summary>
/// <param name="map">The nodes and disks.</param>
/// <param name="facts">How the node was started.</param>
/// <param name="reports">What the nodes say of themselves. A node knows best in which directory it has found a disk.</param>
internal sealed class ClusterNames(ClusterMap map, InputFacts facts, IEnumerable<NodeReport> reports)
{
    private const string DiskSuffix = $"/{LocalPaths.StoreFolder}/disk";

    /// <summary>All nodes of the map.</summary>
    public IReadOnlyList<Named> Nodes => field ??= [.. map.Nodes.Select(node => new Named(node, OfNode(node)))];

    /// <summary>The names as a running node knows them, without asking anybody.</summary>
    public static ClusterNames Of(CurrentCluster cluster, ClusterNode node) => new(cluster.Now, cluster.Facts, node.Reports.Last);

    /// <summary>The names in a cluster file or a definition, for a command that runs without a node.</summary>
    public static ClusterNames Of(ClusterMap listed) => new(listed, new InputFacts(""), []);

    /// <summary>The disks that the map gives to some nodes.</summary>
    public IEnumerable<Named> DisksOf(IEnumerable<uint> nodes)
        => nodes.SelectMany(map.StoragesOf).Select(disk => new Named(disk.Id, OfDisk(disk.Id)));

    /// <summary>Its host, with the peer port if the host has several nodes.</summary>
    public string OfNode(uint node)
    {
        if (facts.MachineName is { Length: > 0 } machine)
            return machine;

        // The definition gives a member this host if another one has taken its address.
        IReadOnlyList<uint> nodes = map.Nodes;
        if (!nodes.Contains(node) || map.HostOf(node) == $"node-{node}.invalid")
            return $"node-{node}";
        HostPort at = map.ControlOf(node);
        if (nodes.Any(other => other != node && map.HostOf(other).Equals(at.Host, StringComparison.OrdinalIgnoreCase)))
            return at.ToString();
        return at.Host.Contains(':', StringComparison.Ordinal) ? $"[{at.Host}]" : at.Host;
    }

    /// <summary>The name of its node, and its directory as the operator has listed it.</summary>
    /// <param name="id">The disk.</param>
    /// <param name="node">Its node, in case the map lacks the disk.</param>
    public string OfDisk(uint id, uint? node = null)
    {
        (string? listed, string? found) = (ListedPathOf(id), FoundPathOf(id));
        string path = (listed is not null && (found is null || IsSame(listed, found)) ? listed : found) ?? $"disk-{id}";
        node = EntryOf(id)?.Node ?? node ?? reports.FirstOrDefault(report => report.Storages.Any(disk => disk.Id == id))?.Node;
        return node is { } known ? $"{OfNode(known)}:{path}" : path;
    }

    /// <summary>Its directory: absolute once its node has reported it, else as listed. Null if nothing names it.</summary>
    public string? PathOf(uint id) => FoundPathOf(id) ?? ListedPathOf(id);

    /// <summary>The serial number of its drive, also while its node is down; null if it is unknown.</summary>
    public string? SerialOf(uint id) => ReportsOf(id).Select(disk => disk.Serial).FirstOrDefault(serial => serial != "");

    // The operator of 's3d server' names a directory, and the shards are in a folder below it.
    private static string DirectoryOf(string folder) => folder.EndsWith(DiskSuffix, StringComparison.Ordinal)
        ? folder[..Math.Max(1, folder.Length - DiskSuffix.Length)]
        : folder;

    private StorageEntry? EntryOf(uint id) => map.Storages.FirstOrDefault(entry => entry.Id == id);

    private string? ListedPathOf(uint id) => EntryOf(id) is { } entry ? DirectoryOf(entry.Path) : null;

    private IEnumerable<StorageReport> ReportsOf(uint id)
        => reports.SelectMany(report => report.Storages).Where(disk => disk.Id == id);

    private string? FoundPathOf(uint id)
        => ReportsOf(id).Where(disk => disk.Folder != "").Select(disk => DirectoryOf(disk.Folder)).FirstOrDefault();

    // A relative path is below a folder that only its own node knows.
    private static bool IsSame(string listed, string found)
    {
        string end = Path.TrimEndingDirectorySeparator(Path.GetFullPath(listed, "/"));
        found = Path.TrimEndingDirectorySeparator(found);
        return Path.IsPathRooted(listed) ? found == end : end == "/" || found.EndsWith(end, StringComparison.Ordinal);
    }
}
