using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Nodes;

/// <summary>This node's part in consistency checks: it runs its own, and helps other nodes with theirs. Thread-safe.</summary>
internal sealed class NodeCensus
{
    private const int RequestBytesMax = 1024;

    private readonly MaintenanceParts _parts;
    private readonly NodePeers _peers;
    private readonly ILogger _log;
    private int _counting;

    public NodeCensus(MaintenanceParts parts, NodePeers peers, ILogger log)
    {
        (_parts, _peers, _log) = (parts, peers, log);
        var worker = new CensusWorker(CheckAsync, parts.Time, log);
        peers.Serve(QuestionKinds.Census, RequestBytesMax, async (node, bytes, cancel) =>
            (await worker.AnswerAsync(node, CensusRequest.Parser.ParseFrom(bytes.Span), cancel).ConfigureAwait(false))
            .ToByteArray());
    }

    /// <inheritdoc cref="NodeMaintenance.CensusAsync"/>
    public async Task<CensusResult> RunAsync(uint? from, CancellationToken cancel)
    {
        if (Interlocked.Exchange(ref _counting, 1) != 0)
            throw new StoreException(StoreFailure.Busy, "This node is already running a consistency check; try again later.");
        try
        {
            return await BeginAsync(_parts.Cluster.Require(), from, cancel).ConfigureAwait(false);
        }
        finally
        {
            Volatile.Write(ref _counting, 0);
        }
    }

    private Task<CensusResult> BeginAsync(ClusterView cluster, uint? from, CancellationToken cancel)
    {
        // Each partition asks every disk, which would take longer than the whole check of a small store.
        int rows = _parts.Settings.CensusStepRows;
        if (cluster.FeatureLevel < Feature.SpreadCensus || cluster.Counters.DataRows < (ulong)rows)
            return new Census(_peers.Self, _parts.Metadata, _parts.Shards, cluster, from) { RowsOfStep = rows }.RunAsync(cancel);

        uint[] others = [.. _peers.Others.Intersect(cluster.NodesOfStorages().Values).Where(_peers.Topology.View.IsAlive)];
        return new SpreadCensus(_peers.Self, cluster, CheckAsync, AskAsync, _log) { Others = others, RowsOfStep = rows }
            .RunAsync(from, cancel);
    }

    private Task<CensusResult> CheckAsync(uint partition, CancellationToken cancel)
        => new Census(_peers.Self, _parts.Metadata, _parts.Shards, _parts.Cluster.Require(), partition) { Until = partition + 1 }
            .RunAsync(cancel);

    private Task<CensusReply?> AskAsync(uint node, CensusRequest request, CancellationToken cancel)
        => _peers.AskAsync(node, QuestionKinds.Census, request.ToByteArray(), CensusReply.Parser, cancel);
}
