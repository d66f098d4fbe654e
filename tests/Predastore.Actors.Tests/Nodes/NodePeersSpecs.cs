using Akka.Actor;
using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Stores;
using Predastore.Actors.Topology;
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
        var members = new Members();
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

    private sealed class Members : ITopology
    {
        public SlowSet Slow { get; set; } = SlowSet.Empty;

        public DataLinks Links { get; } = new(TimeProvider.System);

        public bool IsUp { get; set; } = true;

        public TopologyView View => new(1, 1, [new NodeView(2, Other.Host, 6660, [], IsUp, Reachable: true, Uid: 1)], [], []);

        public bool IsUsable(uint node) => throw new NotSupportedException();

        public bool IsStorageUsable(uint storageId) => throw new NotSupportedException();

        public bool MayStorageAnswer(uint storageId) => throw new NotSupportedException();

        public bool IsStorageFull(uint storageId) => throw new NotSupportedException();

        public bool TryNodeOf(uint storageId, out uint node) => throw new NotSupportedException();

        public void AcquitNode(uint node) => throw new NotSupportedException();

        public void SuspectNode(uint node) => throw new NotSupportedException();

        public void SuspectStorage(uint storageId) => throw new NotSupportedException();

        public void AcquitStorage(uint storageId) => throw new NotSupportedException();

        public void NoteStorageFull(uint storageId) => throw new NotSupportedException();

        public void PlaceStorage(IReadOnlyDictionary<uint, uint> storageNodes) => throw new NotSupportedException();

        public IActorRef? Find(uint node, string path) => throw new NotSupportedException();
    }
}
