using System.Collections.Concurrent;
using Akka.Actor;
using Google.Protobuf;
using Predastore.Actors.Remoting;

namespace Predastore.Actors.Raft;

/// <summary>
/// The way to the other replicas in one actor system: small messages on the control connection, or through Akka.Remote to <c>/user/raft</c> at the
/// configured address, whatever gossip says of that node; large ones and snapshots over the data plane. Thread-safe.
/// </summary>
internal sealed class ActorRaftPeers(ActorSystem system, Func<uint, Address?> controlAddress, RaftBulk bulk, StraightLine? line) : IRaftPeers
{
    /// <summary>Largest message on the control plane, in bytes: a larger one would hold up heartbeats there.</summary>
    public const int ControlBytesMax = 32 << 10;

    private readonly ConcurrentDictionary<uint, (Address Address, ActorSelection Replica)> _replicas = [];

    /// <inheritdoc/>
    public void Send(uint node, IMessage message)
    {
        // If an append overtook a larger one, the follower would refuse it and the leader would start to probe. So it waits in the same queue.
        bool append = message is RaftMessage { Type: MessageType.MessageAppend };
        if (message.CalculateSize() > ControlBytesMax || (append && bulk.HasPending(node)))
            bulk.Send(node, message);
        else if (line?.TrySend(node, UnsafeByteOperations.UnsafeWrap(RaftWire.Write(message))) != true)
            Replica(node)?.Tell(message);
    }

    /// <inheritdoc/>
    public void Flush() => line?.Flush();

    /// <inheritdoc/>
    public Task<bool> SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel)
        => bulk.SendSnapshotAsync(node, message, snapshot, cancel);

    // A member of the group may be missing from this node's cluster file. Then this node cannot reach it, and goes on without it.
    private ActorSelection? Replica(uint node)
    {
        if (controlAddress(node) is not { } address)
            return null;

        // The node may run on another host by now.
        if (_replicas.TryGetValue(node, out (Address Address, ActorSelection Replica) known) && known.Address.Equals(address))
            return known.Replica;
        ActorSelection found = system.ActorSelection(new RootActorPath(address) / "user" / RaftActor.Name);
        _replicas[node] = (address, found);
        return found;
    }
}
