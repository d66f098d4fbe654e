using System.Diagnostics.Metrics;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Space;

namespace Predastore.Actors.Nodes;

/// <summary>
/// The metrics of redundancy, space and remaining work. They need the reports of all nodes, so a scrape waits a moment for
/// those. Only the leader has them. Thread-safe.
/// </summary>
internal sealed class WorkWatch(NodeReports reports, NodeSpace space, Func<Metadata.QueryResult?> rowsOfLeader)
{
    // One scrape asks for several numbers of the same reports.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private (long At, ClusterView? Cluster, NodeReport[] Nodes, SpaceUsage? Space) _seen;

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
        SpaceGauge("predastore.space", "Bytes of working disks by their use, including parity.", usage => Uses(usage.Volumes));
        SpaceGauge("predastore.space.usable", "Bytes of large objects that can be uploaded.", usage => [new(usage.UsableBytes)]);
        SpaceGauge("predastore.garbage.backlog", "Bytes of shards that wait for garbage collection.",
            usage => [new(usage.Volumes.Sum(volume => volume.GarbageBacklog))]);

        void SpaceGauge(string name, string what, Func<SpaceUsage, IEnumerable<Measurement<double>>> read)
            => meter.CreateObservableGauge(name, () => Look().Space is { } usage ? read(usage) : [], "By", what);

        void Gauge(string name, string? unit, string what, Func<ClusterView, NodeReport[], IEnumerable<Measurement<double>>> read)
            => meter.CreateObservableGauge(
                name, () => Look() is ({ } cluster, var nodes, _) ? read(cluster, nodes) : [], unit, what);
    }

    // Every level up to that of a new object has a value, so that an alert sees a level become empty.
    private static IEnumerable<Measurement<double>> Levels(ClusterView cluster, NodeReport[] nodes)
    {
        if (Redundancy.Levels(cluster, WorkLeft.Lacking(cluster, nodes), nodes) is not { } levels)
            return [];
        int most = levels.Select(level => level.Hosts).Append(cluster.Geometry.M).Max();
        return Enumerable.Range(-1, most + 2)
            .Select(hosts => Of("hosts", hosts, levels.FirstOrDefault(level => level.Hosts == hosts)?.Objects ?? 0));
    }

    private static Measurement<double>[] Uses(IReadOnlyList<VolumeUsage> volumes) =>
    [
        Of("use", "objects", volumes.Sum(one => one.Objects)),
        Of("use", "history", volumes.Sum(one => one.History)),
        Of("use", "garbage", volumes.Sum(one => one.Garbage)),
        Of("use", "metadata", volumes.Sum(one => one.Metadata - one.MetadataCopies - one.RaftHistory)),
        Of("use", "metadata_copies", volumes.Sum(one => one.MetadataCopies)),
        Of("use", "raft_history", volumes.Sum(one => one.RaftHistory)),
        Of("use", "other", volumes.Sum(one => one.Other)),
        Of("use", "reserve", volumes.Sum(one => one.Reserve)),
        Of("use", "free", volumes.Sum(one => one.Free)),
    ];

    private static Measurement<double> Of(string label, object name, double value)
        => new(value, new KeyValuePair<string, object?>(label, name));

    private (ClusterView? Cluster, NodeReport[] Nodes, SpaceUsage? Space) Look()
    {
        lock (_lock)
        {
            if (TimeProvider.System.GetElapsedTime(_seen.At) < Fresh)
                return (_seen.Cluster, _seen.Nodes, _seen.Space);
            if (rowsOfLeader() is not { } rows)
                return (null, [], null);
            Task<IReadOnlyDictionary<uint, NodeReport>> all = Task.Run(() => reports.AllAsync(CancellationToken.None));
            Task<IReadOnlyDictionary<uint, SpaceReport>> surveys = Task.Run(() => space.AllAsync(CancellationToken.None));
            ClusterView? cluster = Task.WaitAll([all, surveys], WaitMax) ? ClusterView.From(rows, reports.LastSeen) : null;
            NodeReport[] nodes = cluster is null ? [] : [.. all.Result.Values];
            SpaceUsage? usage = cluster is null ? null : SpaceUsage.Of(rows, cluster, nodes, surveys.Result);
            _seen = (TimeProvider.System.GetTimestamp(), cluster, nodes, usage);
            return (cluster, nodes, usage);
        }
    }
}
