using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>What a cluster file says of all nodes, in so far as a running node takes it.</summary>
/// <param name="Nodes">Control addresses.</param>
/// <param name="DbNodes">Nodes with a metadata replica.</param>
/// <param name="Peers">Data planes.</param>
/// <param name="FileDigest">Digest of what all nodes' files must agree on.</param>
/// <param name="FileKeys">The same part key by key.</param>
public sealed record ClusterAddresses(
    IReadOnlyDictionary<uint, ControlAddress> Nodes, IReadOnlyCollection<uint> DbNodes, IReadOnlyDictionary<uint, Peer> Peers, byte[] FileDigest,
    IReadOnlyDictionary<string, string> FileKeys);

/// <summary>Where the other nodes are. They may change while this one runs. Thread-safe.</summary>
internal sealed class NodeAddresses(ClusterNodeSettings settings)
{
    private volatile FileFacts _file = new(ByteString.CopyFrom(settings.FileDigest), settings.FileKeys);

    public LiveMap<ControlAddress> Nodes { get; } = new(settings.System.Nodes);

    public LiveSet DbNodes { get; } = new(settings.System.DbNodes);

    /// <summary>The nodes of the newest cluster file.</summary>
    public LiveSet InFile { get; } = new(settings.System.Nodes.Keys);

    public LiveMap<Peer> Peers { get; } = new(settings.Peers);

    /// <summary>What the newest cluster file says.</summary>
    public FileFacts File => _file;

    /// <summary>
    /// Takes new nodes and new addresses of others. This node stays where it is. Others that are missing now are still dialled until this node ends:
    /// they may be members of the cluster.
    /// </summary>
    public void Take(ClusterAddresses addresses)
    {
        uint self = settings.System.Node;
        Nodes.Replace(Nodes.Where(node => node.Key == self || (!addresses.Nodes.ContainsKey(node.Key) && !addresses.Nodes.Values.Contains(node.Value)))
            .Concat(addresses.Nodes.Where(node => node.Key != self)));
        InFile.Replace(addresses.Nodes.Keys);
        DbNodes.Replace(addresses.DbNodes);
        Peers.Replace(addresses.Peers.Where(peer => peer.Key != self).Concat(Peers.Where(peer => peer.Key == self)));
        settings.System.Trust?.Members = Nodes.Keys.ToHashSet();
        _file = new FileFacts(ByteString.CopyFrom(addresses.FileDigest), addresses.FileKeys);
    }

    internal sealed record FileFacts(ByteString Digest, IReadOnlyDictionary<string, string> Keys);
}
