using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Actors.Serialization;
using Predastore.Actors.Stores;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Nodes;

/// <summary>Short questions between nodes, over the data plane. Thread-safe.</summary>
internal sealed class NodePeers(uint self, IReadOnlyDictionary<uint, Peer> peers, ITopology topology, ShardClient client, ShardService service)
{
    /// <summary>Time that a node has for an answer.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The level in force, which says what questions the other nodes know.</summary>
    public Func<uint> FeatureLevel { get; init; } = static () => 0;

    public uint Self => self;

    public ITopology Topology => topology;

    /// <summary>All configured nodes, this one included.</summary>
    public IEnumerable<uint> All => peers.Keys.Append(self).Distinct();

    public IEnumerable<uint> Others => peers.Keys.Where(node => node != self);

    /// <summary>Answers a kind of question that has no content.</summary>
    public void Serve(uint kind, Func<ReadOnlyMemory<byte>> answer) => service.Handle(kind, (_, output, _, cancel) => output.WriteAsync(answer(), cancel));

    /// <summary>Answers a kind of question. The handler learns which node asks.</summary>
    public void Serve<T>(uint kind, MessageParser<T> parser, int bytesMax, Func<uint, T, IMessage> answer)
        where T : IMessage<T> => service.Handle(kind, async (input, output, peer, cancel) =>
        {
            ReadOnlyMemory<byte> body = await MessageBody.ReadAsync(input, bytesMax, typeof(T).Name, cancel).ConfigureAwait(false);
            await output.WriteAsync(answer(peer.Node, parser.ParseFrom(body.Span)).ToByteArray(), cancel).ConfigureAwait(false);
        });

    /// <summary>Answers a kind of question whose bytes a higher layer reads.</summary>
    public void Serve(uint kind, int bytesMax, Func<uint, ReadOnlyMemory<byte>, CancellationToken, Task<byte[]>> answer)
        => service.Handle(kind, async (input, output, peer, cancel) =>
        {
            ReadOnlyMemory<byte> body = await MessageBody.ReadAsync(input, bytesMax, "question", cancel).ConfigureAwait(false);
            await output.WriteAsync(await answer(peer.Node, body, cancel).ConfigureAwait(false), cancel).ConfigureAwait(false);
        });

    /// <summary>What another node says of itself; null if it does not answer.</summary>
    public Task<NodeReport?> ReportOfAsync(uint node, CancellationToken cancel) => AskAsync(node, QuestionKinds.Report, [], NodeReport.Parser, cancel);

    /// <summary>The reports of the other nodes that answer.</summary>
    public async Task<IEnumerable<NodeReport>> OtherReportsAsync(CancellationToken cancel)
        => (await Task.WhenAll(Others.Select(node => ReportOfAsync(node, cancel))).ConfigureAwait(false)).OfType<NodeReport>();

    /// <summary>The load and the clock of another node; null if it does not answer. Older programs tell them only in a whole report.</summary>
    public async Task<LoadReport?> LoadOfAsync(uint node, CancellationToken cancel) => FeatureLevel() >= Feature.RowBatches
        ? await AskAsync(node, QuestionKinds.Load, [], LoadReport.Parser, cancel).ConfigureAwait(false)
        : await ReportOfAsync(node, cancel).ConfigureAwait(false) is { } report
            ? new LoadReport { ClientsWait = report.Serving, ClockMs = report.ClockMs }
            : null;

    /// <summary>The same of all other nodes that answer.</summary>
    public async Task<IEnumerable<LoadReport>> OtherLoadsAsync(CancellationToken cancel)
        => (await Task.WhenAll(Others.Select(node => LoadOfAsync(node, cancel))).ConfigureAwait(false)).OfType<LoadReport>();

    /// <summary>Asks another node; returns null if it does not answer within <see cref="Timeout"/>. It may get the question several times.</summary>
    public async Task<T?> AskAsync<T>(uint node, uint kind, byte[] question, MessageParser<T> parser, CancellationToken cancel)
        where T : class, IMessage<T>
    {
        T? answer = await PeerCall.TryAsync(async limit =>
        {
            while (topology.View.IsAlive(node))
            {
                try
                {
                    return parser.ParseFrom(await SendAsync(node, kind, question, limit).ConfigureAwait(false));
                }
                catch (TransportException) when (peers.ContainsKey(node))
                {
                    // After a restart of that node, a connection is dead, or the transport still pauses after a failed dial.
                    await Task.Delay(Pause, limit).ConfigureAwait(false);
                }
            }

            return null;
        }, Timeout, cancel).ConfigureAwait(false);
        if (answer is null && node != self && topology.View.IsAlive(node))
            topology.Links.Doubt(node);
        return answer;
    }

    /// <summary>Sends bytes and returns the answer. The caller bounds the time.</summary>
    public async Task<byte[]> SendAsync(uint node, uint kind, ReadOnlyMemory<byte> payload, CancellationToken cancel)
        => (await client.SendMessageAsync(PeerOf(node), kind, payload, cancel).ConfigureAwait(false)).ToArray();

    /// <summary>Begins a message that is streamed in both directions. The caller bounds the time.</summary>
    public ValueTask<MessageExchange> OpenAsync(uint node, uint kind, CancellationToken cancel)
        => client.OpenMessageAsync(PeerOf(node), kind, cancel);

    private Peer PeerOf(uint node)
        => peers.TryGetValue(node, out Peer? peer) ? peer : throw new TransportException($"node {node} has no data plane");
}
