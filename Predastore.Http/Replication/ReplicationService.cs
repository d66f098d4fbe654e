using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Actors.Replication.S3;
using Predastore.Actors.Transfers;
using Predastore.Http.Replication.S3;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>Wires a node's replication sender and receiver to its keyring and to HTTP.</summary>
public sealed class ReplicationService
{
    private readonly Gate _gate;
    private readonly IReplicationStore _store;
    private readonly Func<IReplicationTarget, IReplicationTarget> _wrapForSite;
    private readonly ReplicationKeyring _keys;
    private readonly ReplicationPeers _peers;

    internal ReplicationService(
        Gate gate, IReplicationStore store, ITransferNodes? nodes, Func<IReplicationTarget, IReplicationTarget>? wrapForSite)
    {
        (_gate, _store, _wrapForSite) = (gate, store, wrapForSite ?? (target => target));
        _keys = new ReplicationKeyring(gate.Keyring, gate.Masters);
        _peers = new ReplicationPeers(gate.Masters, gate.Time);
        Receiver = new ReplicationReceiver(store, _keys, gate.Time);
        Sender = new ReplicationSender(store, Open, gate.Time) { Nodes = nodes };
        nodes?.Serve(TransferKind.Peer, new PeerTransfers(store, _peers.Of).RunAsync);
        nodes?.Serve(TransferKind.S3, new S3Transfers(store, OpenS3, _keys).RunAsync);
    }

    public ReplicationReceiver Receiver { get; }

    public ReplicationSender Sender { get; }

    /// <summary>Restores lost data from the replicas of its bucket.</summary>
    public static SourceRepair SourceRepairOf(Gate gate, IReplicationStore store)
        => new(store, new ReplicationPeers(gate.Masters, gate.Time).Of,
            remote => S3TargetStore.Open(remote, gate.Masters, gate.Time));

    private S3TargetStore OpenS3(RemoteRow remote) => S3TargetStore.Open(remote, _gate.Masters, _gate.Time);

    private IReplicationTarget Open(RemoteRow remote) => remote.Merges
        ? _wrapForSite(new HistoryCheckedTarget(_store, remote, _peers.Of(remote), _keys, _gate.Time))
        : new S3Target(_store, OpenS3(remote), _keys, _gate.Time)
        {
            HasDefaultEncryption = bucket => _gate.Rules.Of(bucket).Encryption is { HasDefault: true },
        };
}
