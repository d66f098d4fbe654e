using System.Diagnostics.Metrics;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Metrics;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Metrics of outboxes and of usage. Only the leader shows them. They come from rows, so the next leader goes on with the same numbers.</summary>
internal sealed class LeaderMetrics : IDisposable
{
    // One scrape asks for several numbers of the same buckets.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);

    private readonly Meter _meter;
    private readonly ILeaderRows _rows;
    private readonly int _bucketsMax;
    private readonly TimeProvider _time;
    private readonly Lock _lock = new();
    private (long At, UsageRow[]? Rows) _largest;

    public LeaderMetrics(NodeMeters meters, ILeaderRows rows, int bucketsMax, TimeProvider time)
    {
        (_meter, _rows, _bucketsMax, _time) = (meters.Create("Leader"), rows, bucketsMax, time);
        _meter.CreateObservableGauge("predastore.events.pending", () => OfTargets(state => state.Outbox.WaitingCount), null,
            "Events queued for a target.");
        _meter.CreateObservableGauge("predastore.events.oldest_age", () => OfTargets(AgeOf), "s",
            "Age of the oldest queued event; 0 if there is none.");
        _meter.CreateObservableCounter("predastore.events.sent", () => OfTargets(state => state.Outbox.Sent), null, "Events that were sent to a target.");
        _meter.CreateObservableCounter("predastore.events.failed", () => OfTargets(state => state.Outbox.Failed), null,
            "Failed attempts to send events.");
        _meter.CreateObservableCounter("predastore.events.dropped", () => OfTargets(state => state.Outbox.Dropped), null,
            "Events that were dropped.");
        _meter.CreateObservableGauge("predastore.cluster.objects", Objects, null, "Object versions, excluding delete markers.");
        MigrationMetrics.AddTo(_meter, rows.Ask);
        new ReplicationMetrics(rows.Ask, time).AddTo(_meter);
        new RewindMetrics(rows.Ask, time).AddTo(_meter);
        if (bucketsMax == 0)
            return;
        _meter.CreateObservableGauge("predastore.bucket.objects", () => OfBuckets(row => row.Used.Objects), null,
            "Object versions in a bucket, excluding delete markers.");
        _meter.CreateObservableGauge("predastore.bucket", () => OfBuckets(row => BytesOf(row)), "By",
            "Bytes of the object versions and incomplete multipart uploads in a bucket.");
        _meter.CreateObservableGauge("predastore.bucket.quota", () => OfBuckets(row => row.Quota is { Bytes: > 0 } quota ? quota.Bytes : null), "By", "Quota of a bucket.");
    }

    public void Dispose() => _meter.Dispose();

    private static long BytesOf(UsageRow row) => row.Used.Bytes + row.Used.UploadBytes;

    private IEnumerable<Measurement<long>> Objects() => _rows.Ask(new Query { ListUsage = new ListUsage() })?.Usage is { Counting: false } usage
        ? [new(usage.Accounts.Sum(account => account.Used.Objects))]
        : [];

    private double AgeOf(OutboxState state) => state.WaitingMs == 0 ? 0 : Math.Max(0, _time.GetUtcNow().ToUnixTimeMilliseconds() - state.WaitingMs) / 1000.0;

    private IEnumerable<Measurement<double>> OfTargets(Func<OutboxState, double> value) =>
        from state in _rows.Ask(new Query { ListOutboxes = new ListOutboxes() })?.Outboxes ?? []
        where state.Target is not null
        select new Measurement<double>(value(state), new KeyValuePair<string, object?>("target", state.Target.Name));

    private IEnumerable<Measurement<long>> OfBuckets(Func<UsageRow, long?> value) =>
        from row in Largest()
        let number = value(row)
        where number is not null
        select new Measurement<long>(number.Value, new KeyValuePair<string, object?>("bucket", row.Bucket));

    private UsageRow[] Largest()
    {
        lock (_lock)
        {
            if (_largest.Rows is { } known && _time.GetElapsedTime(_largest.At) < Fresh)
                return known;
            UsageRow[] largest = [];
            foreach (QueryResult? page in new Query { ListUsage = new ListUsage() }.Pages(_rows.Ask))
                largest = page is null ? [] : [.. largest.Concat(page.Usage.Buckets).OrderByDescending(BytesOf).Take(_bucketsMax)];

            _largest = (_time.GetTimestamp(), largest);
            return largest;
        }
    }
}
