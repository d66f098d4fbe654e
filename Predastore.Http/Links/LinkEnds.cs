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

    internal LinkEnds(Gate gate, ILinkStore store, Func<ILinkTarget, ILinkTarget>? ofSite = null)
    {
        (_gate, _store, _ofSite) = (gate, store, ofSite ?? (target => target));
        Keys = new LinkKeys(gate.Keyring, gate.Masters);
        Peers = new LinkPeers(gate.Masters, gate.Time);
        Receiver = new LinkReceiver(store, Keys);
        Sender = new LinkSender(store, Open, gate.Time);
    }

    public ILinkKeys Keys { get; }

    public LinkPeers Peers { get; }

    public LinkReceiver Receiver { get; }

    public LinkSender Sender { get; }

    private ILinkTarget Open(RemoteRow remote) => remote.Merges
        ? _ofSite(new PeerTarget(_store, Peers.Of(remote), Keys))
        : new ForeignTarget(_store, ForeignStore.Open(remote, _gate.Masters, _gate.Time), Keys, _gate.Time);
}
