using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Stores;
using Predastore.Actors.Tests.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Tests.Nodes;

public sealed class NodePeersSpecs
{
    private static readonly Peer Other = new(2, "127.0.0.1", 9991);

    [Theory]
    [InlineData(true, 2u)]
    [InlineData(false, null)]
    public async Task Question_that_gets_lost_should_be_asked_again_while_the_node_is_a_member(bool staysMember, uint? answer)
    {
        using var hub = new InProcessHub();
        var service = new ShardService();
        await using ITransportListener listener = hub.Listen(Other.Host, Other.Port, 2, new ShardServer(service).HandleAsync);
        var members = new OnePeerTopology();
        var transport = new LosesFirst(hub.Transport(1), () => members.IsUp = staysMember);
        var peers = new NodePeers(1, new Dictionary<uint, Peer> { [2] = Other }, members, new ShardClient(transport), service);
        peers.Serve(QuestionKinds.Report, () => new NodeReport { Node = 2 }.ToByteArray());

        Assert.Equal(answer, (await peers.ReportOfAsync(2, CancellationToken.None))?.Node);
    }

    private sealed class LosesFirst(ITransport inner, Action lost) : ITransport
    {
        private int _opened;

        public TransportKind Kind => inner.Kind;

        public ValueTask<ITransportStream> OpenAsync(Peer peer, CancellationToken cancel)
        {
            if (_opened++ > 0)
                return inner.OpenAsync(peer, cancel);
            lost();
            throw new TransportException($"{peer} could not be reached a moment ago");
        }

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
