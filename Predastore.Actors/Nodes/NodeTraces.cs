using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;

namespace Predastore.Actors.Nodes;

/// <summary>Traces of requests, across nodes. Thread-safe.</summary>
public sealed class NodeTraces
{
    private const int QuestionBytesMax = 16 << 10;

    private readonly NodePeers _peers;

    internal NodeTraces(NodePeers peers)
    {
        _peers = peers;
        Tracer = new Tracer(peers.Self, AskDiskAsync, TimeProvider.System);
        peers.Serve(QuestionKinds.Watch, WatchQuestion.Parser, QuestionBytesMax, (_, question) => ForPeer(Watch(question)));
        peers.Serve(QuestionKinds.DiskTrace, DiskQuestion.Parser, QuestionBytesMax, Tracer.Disks.Answer);
    }

    /// <summary>Traces the requests of this node's gate.</summary>
    public Tracer Tracer { get; }

    /// <summary>Begins or renews a watch on all nodes, and takes the requests that they have seen for it.</summary>
    public async Task<WatchAnswer> WatchAsync(WatchQuestion question, CancellationToken cancel)
    {
        uint[] nodes = [.. _peers.All.Order()];
        WatchAnswer?[] answers = await Task.WhenAll(nodes.Select(async node => node == _peers.Self ? Watch(question)
            : _peers.FeatureLevel() < Feature.Traces ? null
            : await _peers.AskAsync(node, QuestionKinds.Watch, question.ToByteArray(), WatchAnswer.Parser, cancel).ConfigureAwait(false))).ConfigureAwait(false);
        var all = new WatchAnswer { Filtered = question.Filter is not null };
        foreach (WatchAnswer answer in answers.OfType<WatchAnswer>())
        {
            all.Requests.AddRange(answer.Requests);
            all.Nodes.AddRange(answer.Nodes);
            all.Dropped += answer.Dropped;
        }

        all.Silent.AddRange(nodes.Except(all.Nodes));
        return all;
    }

    private WatchAnswer Watch(WatchQuestion question)
    {
        WatchAnswer? answer = Tracer.Watches.Answer(question);
        answer?.Nodes.Add(_peers.Self);
        return answer ?? new WatchAnswer();
    }

    private WatchAnswer ForPeer(WatchAnswer answer)
    {
        if (_peers.FeatureLevel() >= Feature.TracedCallers)
            return answer;
        // Other watches share the requests, so change a copy.
        WatchAnswer older = answer.Clone();
        foreach (TracedRequest request in older.Requests)
            (request.Principal, request.AccessKey, request.Denial) = ("", "", "");
        return older;
    }

    private async Task<DiskAnswer?> AskDiskAsync(uint storageId, DiskQuestion question)
    {
        if (!_peers.Topology.TryNodeOf(storageId, out uint node) || node == _peers.Self)
            return Tracer.Disks.Answer(_peers.Self, question);
        return _peers.FeatureLevel() >= Feature.Traces
            ? await _peers.AskAsync(node, QuestionKinds.DiskTrace, question.ToByteArray(), DiskAnswer.Parser, CancellationToken.None).ConfigureAwait(false)
            : null;
    }
}
