using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Rewind;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Replication;

namespace Predastore.Host.Status;

/// <summary>Asks the metadata group and all nodes for what <c>GET /_/status</c> answers.</summary>
internal sealed class NodeStatusSource(CurrentCluster current, ClusterNode node)
{
    // As long as for the other rows: a status must come quickly also while the metadata group is away.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private volatile Survey? _survey;

    public async Task<ClusterStatus> GetAsync(CancellationToken cancel) => (await ReadAsync(TimeSpan.Zero, cancel)).Status;

    /// <summary>For a caller that does not show what fills the disks. It reuses any earlier measurement of that.</summary>
    public async Task<ClusterStatus> GetWithoutSurveyAsync(CancellationToken cancel)
        => (await ReadAsync(TimeSpan.MaxValue, cancel)).Status;

    /// <param name="surveyAgeMax">How old the measurement of the directories may be, while no disk lacks space.</param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task<(ClusterStatus Status, StatusInputs Inputs)> ReadAsync(TimeSpan surveyAgeMax, CancellationToken cancel)
    {
        ClusterMap map = current.Now;
        Task<QueryResult?> rows = RowsAsync(cancel);
        Task<ReplicationReport?> replication = ReplicationAsync(cancel);
        Task<RewindTotals?> rewind = RewindAsync(cancel);
        Survey? kept = _survey is { } last && TimeProvider.System.GetElapsedTime(last.At) < surveyAgeMax ? last : null;
        Task<Survey> survey = kept is null ? SurveyAsync(cancel) : Task.FromResult(kept);
        NodeReport?[] answers = await Task.WhenAll(map.Nodes.Select(number => node.Reports.OfAsync(number, cancel)));
        Dictionary<uint, NodeReport> reports = answers.OfType<NodeReport>().ToDictionary(report => report.Node);
        if (kept is not null && reports.Values.Any(StatusInputs.LacksSpace))
            survey = SurveyAsync(cancel);
        var inputs = new StatusInputs
        {
            Node = node.Node,
            Facts = current.Facts,
            Rows = await rows,
            LastSeen = node.Reports.LastSeen,
            Reports = reports,
            LastReports = [.. node.Reports.Last],
            Surveys = (await survey).Reports,
            Topology = node.Topology.View,
            Responding = [.. map.Nodes.Where(node.Topology.Responds)],
            ClocksAheadMs = node.ClocksAhead.ToDictionary(clock => clock.Key, clock => (long)clock.Value.TotalMilliseconds),
            Files = await FilesAsync(map, reports, cancel),
            Replication = await replication,
            Rewind = await rewind,
            Now = TimeProvider.System.GetUtcNow(),
        };
        ClusterStatus status = ClusterStatusOf.Make(map, inputs, node.Transports);
        return (status with { Problems = node.Problems.WithTimes(status.Problems!, inputs.Now) }, inputs);
    }

    private async Task<Survey> SurveyAsync(CancellationToken cancel)
        => _survey = new Survey(TimeProvider.System.GetTimestamp(), await node.Space.AllAsync(cancel));

    private async Task<QueryResult?> RowsAsync(CancellationToken cancel)
    {
        try
        {
            return await node.Reports.ClusterRowsAsync(cancel);
        }
        catch (StoreException)
        {
            return null;
        }
    }

    private async Task<ReplicationReport?> ReplicationAsync(CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.Links)
            return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Patience);
        try
        {
            var rows = new ReplicationRows(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), new(), isSummary: true);
            return ReplicationViews.Sums(await rows.ReadAsync(query => node.Store.QueryAsync(query, limit.Token)));
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            return null;
        }
    }

    public async Task<RewindTotals?> RewindAsync(CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.Rewind)
            return null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Patience);
        try
        {
            var totals = new RewindTotals(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
            while (totals.Next is { } query)
            {
                if ((await node.Store.QueryAsync(query, limit.Token)).Rewind is not { } page)
                    return null;
                totals.Add(page);
            }

            return totals;
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            return null;
        }
    }

    // Most of the time all files are the same: their digests say so.
    private async Task<IReadOnlyDictionary<uint, IReadOnlyDictionary<string, string>>> FilesAsync(
        ClusterMap map, Dictionary<uint, NodeReport> reports, CancellationToken cancel)
    {
        byte[] digest = map.SharedDigest();
        IReadOnlyDictionary<string, string> own = map.SharedKeys();
        var files = new ConcurrentDictionary<uint, IReadOnlyDictionary<string, string>>();
        await Task.WhenAll(reports.Values.Where(report => report.FileDigest.Length > 0).Select(async report =>
        {
            IReadOnlyDictionary<string, string>? keys = report.FileDigest.Span.SequenceEqual(digest) ? own : await node.Reports.FileOfAsync(report.Node, cancel);
            if (keys is not null)
                files[report.Node] = keys;
        }));
        return files;
    }

    private sealed record Survey(long At, IReadOnlyDictionary<uint, SpaceReport> Reports);
}
