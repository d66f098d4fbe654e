using System.Collections.Concurrent;
using Akka.Actor;
using Google.Protobuf;
using Predastore.Actors.Remoting;

namespace Predastore.Actors.Raft;

/// <summary>
/// The way to the other replicas in one actor system: small messages on the control connection, or through Akka.Remote to <c>/user/raft</c> at the
/// configured address, whatever gossip says of that node; large ones and snapshots over the data plane.
/// While the link to its data port is broken, large messages take the control connection too. Thread-safe.
/// </summary>
internal sealed class ActorRaftPeers(ActorSystem system, Func<uint, Address?> controlAddress, RaftBulk bulk, StraightLine? line) : IRaftPeers
{
    /// <summary>Largest message on the control plane, in bytes: a larger one would hold up heartbeats there.</summary>
    public const int ControlBytesMax = 32 << 10;

    // The queue of a control connection must keep room for heartbeats.
    private const int QueuedBytesMax = ControlAssociation.QueueBytesMax / 4;

    private readonly ConcurrentDictionary<uint, (Address Address, ActorSelection Replica)> _replicas = [];

    /// <summary>True once all replicas can join a <see cref="MessagePiece"/>.</summary>
    public Func<bool> MaySplit { get; init; } = static () => false;

    /// <inheritdoc/>
    public void Send(uint node, IMessage message)
    {
        // If an append overtook a larger one, the follower would refuse it and the leader would start to probe. So it waits in the same queue.
        bool append = message is RaftMessage { Type: MessageType.MessageAppend };
        bool isLarge = message.CalculateSize() > ControlBytesMax, isBroken = bulk.Links?.IsBroken(node) == true;
        if (isLarge && isBroken && TrySendAround(node, RaftWire.Write(message)))
            return;
        if (isLarge || (append && !isBroken && bulk.HasPending(node)))
            bulk.Send(node, message);
        else if (!TrySendStraight(node, RaftWire.Write(message)))
            Replica(node)?.Tell(message);
    }

    /// <inheritdoc/>
    public void Flush() => line?.Flush();

    /// <inheritdoc/>
    public Task<bool> SendSnapshotAsync(uint node, RaftMessage message, ISnapshotSource snapshot, CancellationToken cancel)
        => bulk.SendSnapshotAsync(node, message, snapshot, cancel);

    private bool TrySendStraight(uint node, byte[] message)
        => line?.TrySend(node, UnsafeByteOperations.UnsafeWrap(message)) == true;

    // True if the message needs no other way. One that finds the queue full is dropped, and Raft sends it again.
    private bool TrySendAround(uint node, byte[] message)
    {
        if (line?.QueuedBytes(node) > QueuedBytesMax)
            return true;
        return message.Length <= MessagePieces.PieceBytesMax
            ? TrySendStraight(node, message)
            : MaySplit() && MessagePieces.Split(message).All(piece => TrySendStraight(node, RaftWire.Write(piece)));
    }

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
