using Microsoft.Extensions.Logging;
using Predastore.Actors.Events;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Events;
using Predastore.Host.Monitoring;
using Predastore.Shards.Metrics;

namespace Predastore.Host.Nodes;

/// <summary>What a node does while it leads the metadata group: it sends events, counts the usage of old data, and shows the metrics of both.</summary>
internal static class LeaderWork
{
    /// <summary>Runs until it is cancelled.</summary>
    public static async Task RunAsync(NodeOptions options, ClusterNode node, NodeMeters meters, ILoggerFactory loggers, CancellationToken cancel)
    {
        if (node.LeaderRows is not { } rows)
            return;
        using var metrics = new LeaderMetrics(meters, rows, options.Cluster.Metrics?.Buckets ?? 0, TimeProvider.System);
        ILogger log = loggers.CreateLogger<EventDispatcher>();
        var dispatcher = new EventDispatcher(rows, TargetAccess.Opener(node.Masters.Keys), TimeProvider.System, log);
        await Task.WhenAll(
            node.Jobs.KeepAsync("sender of events", () => dispatcher.RunAsync(cancel), cancel),
            node.Jobs.KeepAsync("count of usage", () => UsageCount.RunAsync(rows, TimeProvider.System, cancel), cancel));
    }
}
