using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Client;
using Predastore.Host.Status;
using Predastore.Shards;

namespace Predastore.Host.Nodes;

/// <summary>Says at startup whether deleted objects are kept, because nobody should learn that by surprise.</summary>
internal static class RewindBanner
{
    private const string Unknown = "'s3d status' shows how long deleted objects are kept";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2), PollMax = TimeSpan.FromMilliseconds(100);

    public static async Task<string> ReadAsync(ClusterNode node, NodeStatusSource status, CancellationToken cancel)
    {
        // A new cluster gets its default a moment after its last node has started.
        long started = TimeProvider.System.GetTimestamp();
        for (long attempt = 0; node.Levels.IsRaising && TimeProvider.System.GetElapsedTime(started) < Patience; attempt++)
            await Task.Delay(StartupPolling.Pause(attempt, PollMax), cancel);
        try
        {
            string setting = Of(await node.Reports.ClusterRowsAsync(cancel));
            return await status.RewindAsync(cancel) is { SuspendedBuckets: > 0 and int suspended }
                ? $"{RewindSummaryText.Suspended(suspended)}; otherwise {setting}"
                : setting;
        }
        catch (StoreException)
        {
            return Unknown;
        }
    }

    /// <param name="rows">The response to <see cref="GetCluster"/>.</param>
    public static string Of(QueryResult rows) => rows.Counters?.Rewind?.DefaultSetting switch
    {
        { KeepSeconds: > 0 } setting => $"deleted and overwritten objects are kept for {DurationText.Format(setting.KeepSeconds)}"
            + $"{(setting.Locked ? " (locked)" : "")}; turn it off with '{RewindSummaryText.TurnOff}'",
        _ when rows.Cluster?.FeatureLevel >= Feature.Rewind
            => $"off by default, so deletions are final; turn it on with '{RewindSummaryText.TurnOn}'",
        _ => "off until the upgrade is finished, or until all nodes of a new cluster have started",
    };
}
