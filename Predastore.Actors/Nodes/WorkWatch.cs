using System.Diagnostics.Metrics;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;

namespace Predastore.Actors.Nodes;

/// <summary>
/// The metrics of redundancy and of the work that is left. They need the reports of all nodes, so a scrape waits a moment for
/// those. Only the leader has them. Thread-safe.
/// </summary>
internal sealed class WorkWatch(NodeReports reports, Func<Metadata.QueryResult?> rowsOfLeader)
{
    // One scrape asks for several numbers of the same reports.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private (long At, ClusterView? Cluster, NodeReport[] Nodes) _seen;

    public void Observe(Meter meter)
    {
        Gauge("predastore.redundancy.objects", null,
            "Objects by the number of further host failures that they survive; -1 if they are unreadable now.",
            Levels);
        Gauge("predastore.work.left", null, "Shards left to heal or rebalance, and objects left to re-encode.",
            (cluster, nodes) => WorkLeft.Of(cluster, nodes).Select(work => Of("work", work.Kind, work.Left)));
        Gauge("predastore.work.remaining", "s",
            "Estimated time to finish that work, at the rate of the last minute. Absent while there is no progress.",
            (cluster, nodes) => WorkLeft.Of(cluster, nodes).Where(work => work.Left == 0 || work.Takes is not null)
                .Select(work => Of("work", work.Kind, work.Takes?.TotalSeconds ?? 0)));

        void Gauge(string name, string? unit, string what, Func<ClusterView, NodeReport[], IEnumerable<Measurement<double>>> read)
            => meter.CreateObservableGauge(
                name, () => Look() is ({ } cluster, var nodes) ? read(cluster, nodes) : [], unit, what);
    }

    // Every level up to that of a new object has a value, so that an alert sees a level become empty.
    private static IEnumerable<Measurement<double>> Levels(ClusterView cluster, NodeReport[] nodes)
    {
        if (Redundancy.Levels(cluster, WorkLeft.Lacking(cluster, nodes)) is not { } levels)
            return [];
        int most = levels.Select(level => level.Hosts).Append(cluster.Geometry.M).Max();
        return Enumerable.Range(-1, most + 2)
            .Select(hosts => Of("hosts", hosts, levels.FirstOrDefault(level => level.Hosts == hosts)?.Objects ?? 0));
    }

    private static Measurement<double> Of(string label, object name, double value)
        => new(value, new KeyValuePair<string, object?>(label, name));

    private (ClusterView? Cluster, NodeReport[] Nodes) Look()
    {
        lock (_lock)
        {
            if (TimeProvider.System.GetElapsedTime(_seen.At) < Fresh)
                return (_seen.Cluster, _seen.Nodes);
            if (rowsOfLeader() is not { } rows)
                return (null, []);
            Task<IReadOnlyDictionary<uint, NodeReport>> all = Task.Run(() => reports.AllAsync(CancellationToken.None));
            bool answered = all.Wait(WaitMax);
            _seen = (TimeProvider.System.GetTimestamp(), answered
                ? ClusterView.From(rows, reports.LastSeen)
                : null, answered ? [.. all.Result.Values] : []);
            return (_seen.Cluster, _seen.Nodes);
        }
    }
}
