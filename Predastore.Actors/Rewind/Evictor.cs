using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Watches the free space of all nodes, and carries out the <see cref="EvictionRules"/>. It asks the nodes rarely while space is
/// plentiful, and in every round while clients could fill a disk. It uses no wall clock. One call at a time.
/// </summary>
internal sealed class Evictor(ExpiryParts parts, BucketCache cache)
{
    private const long BusyCheckMs = 5000, IdleCheckMs = 30_000, RoundMsMax = 2000;

    // Garbage collection frees the shards of an evicted version within about this time.
    private const long CollectionMs = 30_000, RateMs = 10_000;

    // No file system gets more than this many bytes for one byte of an object.
    private const int ExpansionMax = 16;

    private readonly RecentSum _overwritten = new(RateMs), _evictedData = new(CollectionMs);

    // RocksDB frees deleted rows when it compacts them, and does not tell how much that will be.
    private readonly RecentSum _evictedMetadata = new(5 * TimeSpan.MillisecondsPerMinute);

    // On a full disk it compacts within seconds, so older evictions will free nothing more.
    private readonly RecentSum _justEvictedMetadata = new(RateMs);
    private Counters? _previous;
    private long _previousMs, _checkedMs = -IdleCheckMs;
    private ulong _checkedChanges;
    private double _slackBytes;
    private bool _isFull;

    /// <summary>Returns true if the round ended before all was evicted.</summary>
    public async Task<bool> RunAsync(Counters counters, CancellationToken cancel)
    {
        CountWrites(counters);
        double expectedBytes = _overwritten.At(parts.UptimeMs) * CollectionMs / RateMs;
        if (counters.Rewind.Rows == 0 || !IsCheckDue(expectedBytes)
            || parts.Rows.Ask(new Query { GetCluster = new GetCluster() }) is not { } cluster)
            return false;

        Footprint stored = Footprint.Stored(cluster);
        Footprint expected = stored.Times(expectedBytes / Math.Max(1, cluster.Counters.Bytes));
        Eviction[] plan = await PlanAsync(cluster, expected, cancel).ConfigureAwait(false);
        long endMs = parts.UptimeMs + RoundMsMax;
        foreach (Eviction eviction in plan)
            await EvictAsync(eviction, stored, endMs, cancel).ConfigureAwait(false);
        if (parts.UptimeMs < endMs)
            return false;
        _checkedMs = -IdleCheckMs;
        return true;
    }

    // Only bytes that are written while others enter the history count as overwritten. A mass deletion needs no space, and
    // an upload just before it must not cost it its history.
    private void CountWrites(Counters counters)
    {
        if (_previous is not null)
        {
            long written = Math.Max(0, (long)counters.Bytes - (long)_previous.Bytes);
            long overwritten = Math.Clamp(counters.Rewind.Bytes - _previous.Rewind.Bytes, 0, written);
            _overwritten.Add((double)overwritten * RateMs / Math.Max(RateMs, parts.UptimeMs - _previousMs), parts.UptimeMs);
            _slackBytes -= (double)written * ExpansionMax;
        }

        (_previous, _previousMs) = (counters, parts.UptimeMs);
    }

    private bool IsCheckDue(double expectedBytes)
    {
        long sinceMs = parts.UptimeMs - _checkedMs;
        return sinceMs >= (_isFull ? BusyCheckMs : IdleCheckMs)
            || (parts.Changes() != _checkedChanges && (sinceMs >= BusyCheckMs || _slackBytes <= expectedBytes * ExpansionMax));
    }

    private async Task<Eviction[]> PlanAsync(QueryResult cluster, Footprint expected, CancellationToken cancel)
    {
        (_checkedMs, _checkedChanges) = (parts.UptimeMs, parts.Changes());
        Footprint stored = Footprint.Stored(cluster);
        RewindCounters total = cluster.Counters.Rewind;
        Footprint all = Footprint.Of(new() { Rows = total.Rows, Bytes = total.Bytes }, stored);

        // Without the garbage the shortfall can only be too high, so most checks need neither it nor the current buckets.
        Volume[] volumes = await MeasureAsync(cluster, new GarbageSize(), cancel).ConfigureAwait(false);
        _slackBytes = volumes.Select(EvictionRules.Slack).DefaultIfEmpty().Min();
        bool isShort = Array.Exists(volumes, volume => EvictionRules.Shortfall(volume, volume.BytesOf(all), expected) > 0);
        if (!isShort
            && !cache.Buckets.Any(bucket => EvictionRules.IsEvictable(bucket.Row) && EvictionRules.AboveCap(bucket.Row) > 0))
            return [];

        if (isShort && cluster.Counters.GarbageRows > 0)
        {
            if (parts.Rows.Ask(new Query { MeasureGarbage = new MeasureGarbage() })?.GarbageSize is not { } garbage)
                return [];
            volumes = await MeasureAsync(cluster, garbage, cancel).ConfigureAwait(false);
        }

        return cache.Refresh(parts.UptimeMs, isUrgent: isShort)
            && parts.Rows.Ask(new Query { Rewind = new QueryRewind { Restores = true } })?.Rewind is { } page
            ? EvictionRules.Plan(cache.Buckets, page.Restores, isShort ? volumes : [], stored, expected)
            : [];
    }

    private async Task<Volume[]> MeasureAsync(QueryResult cluster, GarbageSize garbage, CancellationToken cancel)
    {
        IReadOnlyDictionary<uint, NodeReport> reports = await parts.Reports(cancel).ConfigureAwait(false);
        _isFull = reports.Values.Any(report => report.Replica?.BytesFree < report.Replica?.BytesReserved);
        RecentSum metadata = _isFull ? _justEvictedMetadata : _evictedMetadata;
        var evicted = new Footprint(_evictedData.At(parts.UptimeMs), metadata.At(parts.UptimeMs));
        return Volume.Of(reports.Values, cluster, garbage, evicted);
    }

    private async Task EvictAsync(Eviction eviction, Footprint stored, long endMs, CancellationToken cancel)
    {
        (long left, RewindRow? row) = (eviction.Weight, eviction.Bucket);
        while (left > 0 && row is not null && parts.UptimeMs < endMs)
        {
            var evict = new ExpireRewind { BucketId = row.BucketId, EvictBytes = left, IfHorizon = row.Horizon };
            CommandResult result = await parts.Rows.ProposeAsync(new ChangeRewind { Expire = evict }, cancel)
                .ConfigureAwait(false);
            if (result.Rewind is not { FreedRows: > 0 } page)
                return;

            var freed = new RewindRow { Rows = page.FreedRows, Bytes = page.FreedBytes };
            Footprint footprint = Footprint.Of(freed, stored);
            _evictedData.Add(footprint.DataBytes, parts.UptimeMs);
            _evictedMetadata.Add(footprint.MetadataBytes, parts.UptimeMs);
            _justEvictedMetadata.Add(footprint.MetadataBytes, parts.UptimeMs);
            left -= freed.Weight;

            // What was freed must not hide the writes of the next second.
            _previous = parts.Rows.Counters();
            row = page.More ? page.Buckets[0].Row : null;
        }
    }
}
