using Akka.Actor.Setup;
using Predastore.Actors.Hosting;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Remoting;

/// <summary>What an actor system's <see cref="ControlTransport"/> needs beyond HOCON.</summary>
internal sealed class ControlTransportSetup(NodeSettings settings) : Setup
{
    /// <summary>The node: who it is, whom it trusts, where it listens.</summary>
    public NodeSettings Node => settings;

    /// <summary>The way past Akka.Remote in this actor system.</summary>
    public StraightLine Line { get; } = new();

    /// <summary>The node that an address of the cluster file belongs to; null for any other address.</summary>
    public Peer? PeerAt(string host, int port)
        => settings.NodeAt(host, port) is { } node ? new Peer(node, host.Trim('[', ']'), port) : null;
}
