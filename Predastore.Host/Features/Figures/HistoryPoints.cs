using Predastore.Actors.Nodes;
using Predastore.Http.Admin.Figures;
using Predastore.Http.Console;

namespace Predastore.Host.Features.Figures;

/// <summary>Turns samples into the points of a graph. Pure.</summary>
internal static class HistoryPoints
{
    private const long MinuteMs = 60_000, DayMs = 86_400_000;

    private static readonly int[] RoundMinutes = [10, 15, 30, 60, 120, 180, 240, 360, 480, 720];

    /// <summary>The shortest round multiple of the interval that divides a range into at most so many steps.</summary>
    public static long StepMs(long rangeMs, int points, long intervalMs)
    {
        long leastMs = RoundUp(Math.Max(1, (rangeMs + points - 1) / points), intervalMs);
        return leastMs < RoundMinutes[0] * MinuteMs ? leastMs
            : RoundUp(RoundMinutes.Select(one => one * MinuteMs).FirstOrDefault(ms => ms >= leastMs, RoundUp(leastMs, DayMs)),
                intervalMs);

        static long RoundUp(long value, long unit) => (value + unit - 1) / unit * unit;
    }

    /// <param name="samples">Sorted by time.</param>
    /// <param name="stepMs">Steps begin at its multiples.</param>
    public static List<HistoryPoint> Of(IEnumerable<FigureSample> samples, long stepMs)
        => [.. samples.GroupBy(
            one => one.StartMs / stepMs, (step, same) => PointOf(step * stepMs, same.Aggregate(FigureSums.Join)))];

    private static HistoryPoint PointOf(long startMs, FigureSample sum)
    {
        (RequestFigures requests, StoreFigures? store) = (sum.Requests ?? new(), sum.Store);
        return new(DateTimeOffset.FromUnixTimeMilliseconds(startMs))
        {
            TotalBytes = store?.TotalBytes,
            UsedBytes = store?.UsedBytes,
            FreeBytes = store?.FreeBytes,
            UsableBytes = store?.UsableBytes,
            StoredBytes = store?.StoredBytes,
            Objects = store is { HasObjects: true } ? store.Objects : null,
            RequestsPerSecond = Rate(requests.Requests),
            RefusedPerSecond = Rate(requests.Refused),
            FailedPerSecond = Rate(requests.Failed),
            ReceivedBytesPerSecond = Rate(requests.ReceivedBytes),
            SentBytesPerSecond = Rate(requests.SentBytes),
            LatencyMedianMs = Percentile(requests, 0.5),
            LatencyP99Ms = Percentile(requests, 0.99),
            Partial = sum.NodesUncounted > 0,
            HealBacklog = store?.HealBacklog,
            ReplicationLagSeconds = store is { HasReplicationLagSeconds: true } ? store.ReplicationLagSeconds : null,
            ReplicationBacklog = store is { HasReplicationLagSeconds: true } ? store.ReplicationBacklog : null,
            NodesOffline = sum.HasNodesOffline ? sum.NodesOffline : null,
            DisksOffline = sum.HasNodesOffline ? sum.DisksOffline : null,
            LackedQuorum = sum.LackedQuorum,
        };

        // Enough digits that one failure in a month does not become zero.
        double Rate(ulong count) => Math.Round(count * 1000.0 / Math.Max(1, sum.SpanMs), 7);
    }

    private static double? Percentile(RequestFigures requests, double share)
    {
        ReadOnlySpan<double> bounds = RequestCounts.LatencyBoundsMs;
        double left = requests.Requests * share;
        for (int at = 0; left > 0 && at < Math.Min(bounds.Length, requests.Latencies.Count); left -= requests.Latencies[at++])
        {
            double lower = at == 0 ? 0 : bounds[at - 1];
            if (left <= requests.Latencies[at])
                return Math.Round(lower + ((bounds[at] - lower) * left / requests.Latencies[at]), 2);
        }

        return null;
    }
}
