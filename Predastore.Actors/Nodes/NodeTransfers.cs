using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Actors.Topology;
using Predastore.Actors.Transfers;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>Carries the transfers of replication and migration over the data plane. Thread-safe.</summary>
internal sealed class NodeTransfers : ITransferNodes
{
    private readonly TransferWorker _worker = new(TimeProvider.System);
    private readonly NodePeers _peers;
    private readonly ILogger _log;

    public NodeTransfers(NodePeers peers, ShardService service, ILogger log, CancellationToken stopping)
    {
        (_peers, _log) = (peers, log);
        service.Handle(QuestionKinds.Transfer, async (input, output, _, cancel) =>
        {
            // A transfer can last for hours, and must not delay the stop of the node.
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, stopping);
            await _worker.HandleAsync(input, output, linked.Token).ConfigureAwait(false);
        });
    }

    public uint Self => _peers.Self;

    public IReadOnlyList<uint> Workers()
    {
        if (_peers.FeatureLevel() < Feature.Transfers)
            return [];
        ITopology topology = _peers.Topology;
        return
        [
            .. topology.View.StorageNodes.Values.Distinct()
                .Where(node => topology.IsUsable(node) && !topology.Links.IsBroken(node) && !topology.Slow.Nodes.Contains(node)),
        ];
    }

    public ValueTask<MessageExchange> OpenAsync(uint node, CancellationToken cancel)
        => _peers.OpenAsync(node, QuestionKinds.Transfer, cancel);

    public void Serve(TransferKind kind, TransferHandler handler) => _worker.Serve(kind, handler);

    public void OnSuspended(uint node, string remote, TimeSpan time, string reason)
        => Log.TransfersSuspended(_log, node, remote, (long)time.TotalSeconds, reason);
}
