using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;
using Predastore.Http.Requests;

namespace Predastore.Http.Links;

/// <summary>A node's two ends of replication, joined to its keyring and to HTTP.</summary>
public sealed class LinkEnds
{
    private readonly ILinkStore _store;

    internal LinkEnds(Gate gate, ILinkStore store)
    {
        _store = store;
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
        ? new PeerTarget(_store, Peers.Of(remote), Keys)
        : throw new LinkException(LinkFault.Unsupported, $"The remote {remote.Name} has no key from 's3d admin remote accept'.");
}
