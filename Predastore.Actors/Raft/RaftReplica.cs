using System.Buffers.Binary;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Pattern;
using Google.Protobuf;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Remoting;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Raft;

/// <summary>
/// The metadata replica of a node, for the life of the process: it outlives the actor systems that a node may go through, so that a
/// start is counted once. Thread-safe.
/// </summary>
public sealed class RaftReplica : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly ReplicaFolder _folder;
    private readonly MessagePieces _pieces = new();
    private readonly TaskCompletionSource<ReplicaIdentity> _identified = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ReplicaIdentity? _identity;
    private JournalRewrite? _rewrite;
    private ActorSystem? _system;
    private IActorRef _actor = ActorRefs.Nobody;

    private RaftReplica(RaftReplicaSettings settings, ReplicaFolder folder)
    {
        Settings = settings;
        _folder = folder;
        Group = new RaftGroup { Metrics = settings.Metrics };
        Bulk = new RaftBulk(settings.Client, settings.DataPeer, settings.Machine, Group) { Links = settings.Links };
        Group.Publish(RaftStatus.Initial with
        {
            Phase = folder.Identity is null ? RaftPhase.Bootstrapping : RaftPhase.Recovering,
            ClusterId = folder.Identity?.ClusterId ?? Guid.Empty,
            Id = folder.Self,
            Boots = folder.Identity?.Boots ?? 0,
        });
        if ((_identity = folder.Identity) is { } identity)
            _identified.SetResult(identity);
    }

    /// <summary>What it was made from.</summary>
    public RaftReplicaSettings Settings { get; }

    /// <summary>The group as this replica sees it; usable at once, answering NotProposed until the replica runs.</summary>
    public RaftGroup Group { get; }

    /// <summary>Node number and incarnation.</summary>
    public ReplicaId Self => _folder.Self;

    /// <summary>Who this replica is; null before the cluster exists.</summary>
    public ReplicaIdentity? Identity => _identity;

    /// <summary>Ends when the replica belongs to a cluster; at once after the first start.</summary>
    /// <exception cref="ReplicaRefusedException">It may not take part; the program ends with this message.</exception>
    public Task<ReplicaIdentity> Identified => _identified.Task;

    /// <summary>Ends, at any time in the life of the process, if the replica may not take part: the reason, one line.</summary>
    public Task<string> Refused => _refused.Task;

    /// <summary>The setup that its actor systems need.</summary>
    public JournalSetup Journal => new(Settings.Databases, _folder.JournalPath, Settings.Disk)
    {
        TakeRewrite = () => Interlocked.Exchange(ref _rewrite, null),
    };

    /// <summary>Names this start of the program, 16 B: two starts with one boot count are two copies of a folder.</summary>
    public byte[] Nonce { get; } = RandomNumberGenerator.GetBytes(16);

    /// <summary>True once the group has accepted the boot count of this start.</summary>
    public bool IsVerified { get; set; }

    /// <summary>What the node has learned about the way in which an empty replica joins.</summary>
    internal EmptyAdmission Admission { get; set; }

    internal RaftBulk Bulk { get; }

    internal ReplicaFolder Folder => _folder;

    /// <summary>Opens the replica's folder and counts this start.</summary>
    /// <exception cref="Predastore.Shards.Disk.IdentityException">The folder is another's, damaged, or has lost a part.</exception>
    /// <exception cref="IOException">The disk fails.</exception>
    /// <exception cref="ArgumentException">This node is not among those with a replica.</exception>
    public static RaftReplica Open(RaftReplicaSettings settings)
    {
        if (!settings.DbNodes.Contains(settings.Node))
            throw new ArgumentException($"node {settings.Node} has no metadata replica");
        return new RaftReplica(settings, ReplicaFolder.Open(settings.Disk, settings.Databases, settings.DataPath, settings.Node));
    }

    /// <summary>Takes messages of peers that are too large for the control plane, and snapshots.</summary>
    /// <param name="handle">Registers the handler for one kind of message with the data plane.</param>
    public void Serve(Action<uint, MessageHandler> handle)
    {
        handle(RaftBulk.MessageKind, Bulk.HandleMessageAsync);
        handle(RaftBulk.SnapshotKind, Bulk.HandleSnapshotAsync);
    }

    /// <summary>
    /// Starts <c>/user/bootstrap</c> in an actor system that has <see cref="Journal"/>, and <c>/user/raft</c> when the replica belongs
    /// to a cluster. The system before must have ended.
    /// </summary>
    public void Attach(ActorSystem system)
    {
        lock (_lock)
        {
            _system = system;
            _actor = ActorRefs.Nobody;
        }

        if (Group.Status.Phase != RaftPhase.Refused)
            system.ActorOf(BootstrapActor.Props(this), BootstrapActor.Name);
    }

    /// <summary>
    /// Raises the boot count of the folder, if the replica belongs to a cluster. From then on an older copy of the folder is recognised: by the peers
    /// at the next message, and by the cluster once the count is registered. For one caller at a time.
    /// </summary>
    /// <exception cref="IOException">The disk fails, or the folder is not what it was.</exception>
    public ReplicaIdentity Count() => _identity = _folder.Count();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Bulk.DisposeAsync();

    /// <summary>Stands in for a replica that cannot be opened. It touches no file, and refuses every request.</summary>
    internal static RaftReplica Unusable(RaftReplicaSettings settings, ReplicaFault fault)
    {
        var unopened = new ReplicaFolder(settings.Disk, settings.Databases, settings.DataPath, settings.Node);
        var replica = new RaftReplica(settings, unopened);
        replica.Refuse(fault.Reason, fault.Kind);
        return replica;
    }

    internal void Join(Guid clusterId, Membership initial)
    {
        ReplicaIdentity identity = _folder.Join(clusterId, initial);
        _identity = identity;
        Group.Publish(Group.Status with { Phase = RaftPhase.Recovering, ClusterId = clusterId, Boots = identity.Boots });
        _identified.TrySetResult(identity);
    }

    /// <summary>Replaces the journal on disk by what the running replica has in memory.</summary>
    internal void Rewrite(JournalRewrite rewrite)
    {
        Volatile.Write(ref _rewrite, rewrite);
        Group.RewriteJournal();
    }

    /// <summary>Stops a rolled-back replica, and keeps every later start from opening it.</summary>
    internal void RefuseForGood(string reason)
    {
        Refuse(reason, ReplicaFaultKind.RolledBack);
        _folder.MarkRolledBack();
    }

    /// <summary>Stops the replica. Without a kind of fault, no repair is possible and the node ends.</summary>
    internal void Refuse(string reason, ReplicaFaultKind? kind = null)
    {
        Group.Refuse(reason, kind);
        lock (_lock)
        {
            if (!_actor.IsNobody())
                _system?.Stop(_actor);
            _system = null;
        }

        _refused.TrySetResult(reason);

        // Observe the exception here, because a caller may only watch Refused, and the finalizer would report an unobserved exception.
        if (_identified.TrySetException(new ReplicaRefusedException(reason)))
            _ = _identified.Task.Exception;
    }

    /// <summary>Starts <c>/user/raft</c>, once in each actor system.</summary>
    internal void Start(ActorSystem system)
    {
        ReplicaIdentity identity = Identity ?? throw new InvalidOperationException("The replica belongs to no cluster yet.");
        lock (_lock)
        {
            if (_system != system || !_actor.IsNobody())
                return;
            StraightLine? line = system.Settings.Setup.Get<ControlTransportSetup>() is { HasValue: true } setup ? setup.Value.Line : null;
            line?.Receive(OnStraight, Group.LoseConnection);
            RaftShellSettings shell = Settings.Shell(new RaftShellSettings(
                identity.Id,
                ByteString.CopyFrom(identity.ClusterId.ToByteArray(bigEndian: true)),
                identity.Initial,
                () => new ReplicaStart(Identity!.Boots, ReplicaStart.ProcessOf(Nonce)),
                Settings.Machine,
                new ActorRaftPeers(system, Settings.ControlAddress, Bulk, line) { MaySplit = Settings.MaySplitMessages },
                BinaryPrimitives.ReadUInt64BigEndian(RandomNumberGenerator.GetBytes(8)))
            {
                Nodes = Settings.DbNodes,
                HasRoom = Settings.HasRoom,
                GiveUp = reason => Refuse(reason),
            });

            // The supervisor keeps the path and forwards to its child, which is another one after each failure.
            Props child = RaftActor.Props(shell, Group).WithDispatcher(RaftHosting.Dispatcher);
            Props keeper = BackoffSupervisor.Props(Backoff.OnStop(child, "replica", Settings.Backoff.Min, Settings.Backoff.Max, 0.2, -1)
                .WithSupervisorStrategy(new OneForOneStrategy(_ => Directive.Stop)));
            try
            {
                _actor = system.ActorOf(keeper, RaftActor.Name);
            }
            catch (InvalidOperationException)
            {
                // Akka starts nothing in an actor system that is ending. The next one starts the replica when it is built.
            }
        }
    }

    // A node may speak only for itself, and what a newer one says in words that this program does not know is lost.
    private void OnStraight(uint node, ReadOnlyMemory<byte> bytes)
    {
        IMessage message;
        try
        {
            message = RaftWire.Read(bytes);
            if (message is MessagePiece piece)
            {
                if (_pieces.Add(node, piece) is not { } whole)
                    return;
                message = RaftWire.Read(whole);
            }
        }
        catch (Exception error) when (error is InvalidDataException or InvalidProtocolBufferException)
        {
            return;
        }

        if (RaftWire.SenderOf(message) is not { } sender || sender.Node == node)
            Group.Deliver(message);
    }
}
