using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Shards.Transport;

namespace Predastore.Host.Files;

/// <summary>
/// The cluster as a running node knows it, in the form of a cluster file. Its membership keeps the nodes and disks current.
/// </summary>
internal sealed class CurrentFile(NodeOptions options, ClusterNode node)
{
    private volatile ClusterFile _now = options.Cluster;

    public ClusterFile Now => _now;

    /// <summary>What a running node takes from a cluster file.</summary>
    public static ClusterAddresses AddressesOf(ClusterFile file) => new(
        file.Nodes.ToDictionary(node => node, node => new ControlAddress(file.ControlOf(node).Host, file.ControlOf(node).Port)),
        [.. file.Dbs.Select(db => db.Node)],
        file.Nodes.ToDictionary(node => node, node => new Peer(node, file.DataOf(node).Host, file.DataOf(node).Port)),
        file.SharedDigest(), file.SharedKeys());

    /// <summary>Where a cluster file has the disks of a node.</summary>
    public static DiskPath[] DisksOf(ClusterFile file, NodeOptions node) =>
    [
        .. file.StoragesOf(node.Node).Select(entry => new DiskPath(
            entry.Id, Path.GetFullPath(entry.Path, node.NodeFolder),
            entry.IndexPath is { } index ? Path.GetFullPath(index, node.NodeFolder) : null)),
    ];

    /// <inheritdoc cref="NodeOptions.Membership"/>
    public IMembership Membership => options.Membership!;

    /// <summary>Takes the nodes and their addresses, and opens the disks that a cluster file has added to this node.</summary>
    public void TakeMembers(ClusterFile file)
    {
        node.Take(AddressesOf(file));
        if (options.Cluster.IsFromFile && DisksOf(file, options).Except(DisksOf(_now, options)).Any())
            node.DiskChanges.Take(DisksOf(file, options));
        _now = file;
    }
}
