using System.Diagnostics.Metrics;
using Predastore.Actors.Metadata;
using Predastore.Actors.Rewind;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Metrics of the rewind history. They come from rows, so only the leader shows them.</summary>
/// <param name="ask">Returns null unless this node leads.</param>
/// <param name="time">The clock.</param>
internal sealed class RewindMetrics(Func<Query, QueryResult?> ask, TimeProvider time)
{
    // One scrape reads all gauges.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private RewindTotals? _totals;
    private long _readAt;

    public void AddTo(Meter meter)
    {
        Add("history", "By", "Size of the versions in the rewind history.", totals => totals.Counters.Bytes);
        Add("history_versions", null, "Versions in the rewind history.", totals => totals.Counters.Rows);
        Add("locked", "By", "Size of the history that is never evicted.", totals => totals.LockedBytes);
        Add("window", "s", "Shortest window of a bucket after evictions, or else the default window.",
            totals => totals.ShortestSeconds ?? totals.Counters.DefaultSetting?.KeepSeconds ?? 0);
        Add("evicted_buckets", null, "Buckets whose window was shortened by eviction.", totals => totals.EvictedBuckets);
        Add("pending_changes", null, "Locked buckets that are about to be unlocked, or to get a shorter window.",
            totals => totals.Pending.Count);

        void Add(string name, string? unit, string description, Func<RewindTotals, long> value)
            => meter.CreateObservableGauge($"predastore.rewind.{name}", () => Measure(value), unit, description);
    }

    private IEnumerable<Measurement<long>> Measure(Func<RewindTotals, long> value)
    {
        lock (_lock)
        {
            if (_totals is null || time.GetElapsedTime(_readAt) >= Fresh)
                (_totals, _readAt) = (Read(), time.GetTimestamp());
            return _totals is null ? [] : [new(value(_totals))];
        }
    }

    private RewindTotals? Read()
    {
        var totals = new RewindTotals(time.GetUtcNow().ToUnixTimeMilliseconds());
        while (totals.Next is { } query)
        {
            if (ask(query)?.Rewind is not { } page)
                return null;
            totals.Add(page);
        }

        return totals;
    }
}
