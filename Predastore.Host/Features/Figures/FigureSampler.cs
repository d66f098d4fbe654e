using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Console;

namespace Predastore.Host.Features.Figures;

/// <summary>Samples the whole cluster. That costs about one status, which wakes no disk. Not thread-safe.</summary>
internal sealed class FigureSampler(NodeContext context, RequestCounts counts)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly ClusterNode _node = context.Node;
    private readonly RequestDeltas _deltas = new(context.Node.Node);

    public async Task<FigureSample> TakeAsync(CancellationToken cancel)
    {
        IReadOnlyList<uint> nodes = context.Cluster.Now.Nodes;
        Task<ClusterStatus> asked = context.Status.GetAsync(cancel);
        Task<QueryResult?> cluster = QueryAsync(new() { GetCluster = new() }, cancel);
        Task<QueryResult?> usage = _node.Store.FeatureLevel >= Feature.Quotas
            ? QueryAsync(new() { ListUsage = new() }, cancel)
            : Task.FromResult<QueryResult?>(null);
        RequestTotals?[] totals = await Task.WhenAll(nodes.Select(node => TotalsAsync(node, cancel)));
        FigureSample sample = Next(nodes.Zip(totals).ToDictionary());
        (ClusterStatus status, QueryResult? rows, QueryResult? used) = (await asked, await cluster, await usage);
        sample.NodesOffline = (uint)status.Nodes.Count(node => node.State != NodeStates.Up);
        sample.DisksOffline = (uint)status.Storages.Count(
            disk => !disk.Unused && disk.State is DiskStates.Unreachable or DiskStates.Fenced);
        sample.LackedQuorum = status is { Space: null, Raft.Leader: null } && (_node.HasJoined || !context.HasJustStarted);
        if (status.Space is { } space && rows?.Counters is { } counters)
            sample.Store = StoreOf(status, space, (long)counters.StoredBytes, used);
        return sample;
    }

    /// <summary>Only the requests of this node, for a stop that must not wait for others.</summary>
    public FigureSample TakeOwn() => Next(context.Cluster.Now.Nodes.ToDictionary(node => node, _ => (RequestTotals?)null));

    private static StoreFigures StoreOf(ClusterStatus status, SpaceStatus space, long storedBytes, QueryResult? rows)
    {
        var store = new StoreFigures
        {
            TotalBytes = space.Bytes.Total,
            UsedBytes = space.Bytes.Total - space.Bytes.Free - space.Bytes.Reserve,
            FreeBytes = space.Bytes.Free,
            UsableBytes = space.UsableBytes,
            StoredBytes = storedBytes,
            HealBacklog = status.Maintenance.HealBacklog,
            Unsettled = !space.Complete || status.Maintenance.Work.Count + status.Maintenance.Storages.Count > 0,
        };
        if (rows?.Usage is { Counting: false } usage)
            store.Objects = usage.Accounts.Sum(account => account.Used.Objects);
        if (status.Replication is { } replication && replication.Outgoing.Count + replication.Incoming.Count > 0)
        {
            store.ReplicationLagSeconds = (long)replication.Outgoing.Select(one => one.LagSeconds)
                .Concat(replication.Incoming.Select(one => one.LagSeconds ?? 0)).Max();
            store.ReplicationBacklog = replication.Outgoing.Sum(one => one.Waiting);
        }

        return store;
    }

    private FigureSample Next(Dictionary<uint, RequestTotals?> totals)
    {
        totals[_node.Node] = counts.Totals();
        return _deltas.Next(totals);
    }

    private async Task<RequestTotals?> TotalsAsync(uint node, CancellationToken cancel)
        => node != _node.Node && _node.Store.FeatureLevel >= Feature.Diagnostics && _node.Topology.View.IsAlive(node)
            ? await _node.Diagnostics.AskAsync(
                node, Diagnostic.RequestTotals, [], RequestTotals.Parser.ParseFrom, Timeout, cancel)
            : null;

    private async Task<QueryResult?> QueryAsync(Query query, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        try
        {
            return await _node.Store.QueryAsync(query, limit.Token);
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            return null;
        }
    }
}
