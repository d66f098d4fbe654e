using Predastore.Actors.Foreign;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Http.Moving;
using Predastore.Http.Requests;

namespace Predastore.Http.Links;

/// <summary>A node's two ends of replication, joined to its keyring and to HTTP.</summary>
public sealed class LinkEnds
{
    private readonly Gate _gate;
    private readonly ILinkStore _store;
    private readonly Func<ILinkTarget, ILinkTarget> _ofSite;
    private readonly LinkKeys _keys;
    private readonly LinkPeers _peers;

    internal LinkEnds(Gate gate, ILinkStore store, Func<ILinkTarget, ILinkTarget>? ofSite = null)
    {
        (_gate, _store, _ofSite) = (gate, store, ofSite ?? (target => target));
        _keys = new LinkKeys(gate.Keyring, gate.Masters);
        _peers = new LinkPeers(gate.Masters, gate.Time);
        Receiver = new LinkReceiver(store, _keys, gate.Time);
        Sender = new LinkSender(store, Open, gate.Time);
    }

    public LinkReceiver Receiver { get; }

    public LinkSender Sender { get; }

    private ILinkTarget Open(RemoteRow remote) => remote.Merges
        ? _ofSite(new HistoryCheckedTarget(_store, remote, _peers.Of(remote), _keys, _gate.Time))
        : new ForeignTarget(_store, ForeignStore.Open(remote, _gate.Masters, _gate.Time), _keys, _gate.Time)
        {
            HasDefaultEncryption = bucket => _gate.Rules.Of(bucket).Encryption is { HasDefault: true },
        };
}
