using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Shards.Transport;

namespace Predastore.Host.Files;

/// <summary>
/// The cluster file of a running node. The node reads it again when it changes, and takes from it where the other nodes
/// are, and its new disks. Everything else stays as it was when the node started.
/// </summary>
internal sealed partial class CurrentFile
{
    private readonly ClusterNode _node;
    private readonly NodeOptions _options;
    private readonly ILogger _log;
    private readonly FileWatch _watch;
    private volatile ClusterFile _now;

    public CurrentFile(NodeOptions options, ClusterNode node, ILogger log)
    {
        (_options, _node, _log, _now) = (options, node, log, options.Cluster);
        _watch = new FileWatch("the cluster file", [options.Cluster.Source], Read, options.IsDevelopment).FromUnknown();
    }

    /// <summary>As it was last read.</summary>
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

    public Job Job => _watch.Job;

    /// <inheritdoc cref="NodeOptions.Membership"/>
    public IMembership? Membership => _options.Membership;

    /// <summary>Takes the nodes and their addresses.</summary>
    public void TakeMembers(ClusterFile file)
    {
        _node.Take(AddressesOf(file));
        _now = file;
    }

    private void Read()
    {
        try
        {
            ClusterFile file = ClusterFile.Load(_options.Cluster.Source);
            if (!file.Nodes.Contains(_node.Node))
                throw new StartupException($"{file.Source} no longer lists node {_node.Node}");
            ClusterFile before = _now;
            TakeMembers(file);
            if (_watch.HasSeenChange || !file.SharedDigest().AsSpan().SequenceEqual(before.SharedDigest()))
                LogRead(_log, string.Join(", ", file.Nodes));
            if (!_node.DiskChanges.Take(DisksOf(file, _options)) || NeedsStart(before, file))
                LogNeedsStart(_log, _node.Node);
        }
        catch (Exception error) when (error is ClusterFileException or StartupException or IOException or UnauthorizedAccessException)
        {
            LogRefused(_log, error.Message);
        }
    }

    // Where this node and its replica are, and who may use it.
    private bool NeedsStart(ClusterFile before, ClusterFile now)
    {
        uint node = _node.Node;
        return before.ControlOf(node) != now.ControlOf(node) || before.DataOf(node) != now.DataOf(node) || before.DbOf(node)?.Path != now.DbOf(node)?.Path
            || !ClusterFileKeys.Accounts(before).AsSpan().SequenceEqual(ClusterFileKeys.Accounts(now));
    }

    [LoggerMessage(Level = LogLevel.Information, Message =
        "The node reloaded the cluster file, which now lists these nodes: {Nodes}. Its own settings change only at a restart")]
    private static partial void LogRead(ILogger log, string nodes);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster file has different accounts, "
        + "or a different address or disks for node {Node}: restart the node to apply them")]
    private static partial void LogNeedsStart(ILogger log, uint node);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The cluster file changed, but the node cannot use it: {Reason}. "
        + "The node keeps its current configuration, but would fail to restart: correct the file")]
    private static partial void LogRefused(ILogger log, string reason);
}
