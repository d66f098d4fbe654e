using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Watches the free space of all nodes, and carries out the <see cref="EvictionRules"/>. It asks the nodes rarely while space is
/// plentiful, in every round while clients could fill a disk, and at once when an upload waits. Thread-safe: a call during a
/// round gets the result of that round.
/// </summary>
internal sealed class Evictor(ExpiryParts parts)
{
    private const long BusyCheckMs = 5000, IdleCheckMs = 30_000, CollectionMs = 30_000;

    // Nodes take about this long to notice that there is room again.
    private const long NoticeMs = 3000;

    // No file system gets more than this many bytes for one byte of an object.
    private const int ExpansionMax = 16;

    private readonly Lock _lock = new();
    private readonly BucketCache _cache = new(parts.Rows, parts.Changes);
    private readonly EvictionCursors _cursors = new();
    private readonly WriteRate _rate = new();
    private readonly RecentSum _evictedData = new(CollectionMs);
    private readonly DeletedRows _evictedRows = new();

    // By file system: the last log index at which it had room.
    private readonly Dictionary<string, ulong> _roomyAt = [];
    private Task<EvictionResult> _round = Task.FromResult(default(EvictionResult));
    private long _checkedMs = -IdleCheckMs, _comingMs = -NoticeMs;
    private ulong _checkedChanges, _checkedIndex, _checkedBytes;
    private double _slackBytes;

    /// <param name="request">Null for the periodic round.</param>
    /// <param name="cancel">Ends the round.</param>
    public Task<EvictionResult> RunAsync(RoomRequest? request, CancellationToken cancel)
    {
        lock (_lock)
            return _round.IsCompleted ? _round = CheckAsync(request, cancel) : JoinAsync(_round);

        // That round may have begun before the write was refused.
        static async Task<EvictionResult> JoinAsync(Task<EvictionResult> round)
            => await round.ConfigureAwait(false) is { IsRequested: false } result
                ? result with { IsRoomComing = true }
                : await round.ConfigureAwait(false);
    }

    private async Task<EvictionResult> CheckAsync(RoomRequest? request, CancellationToken cancel)
    {
        Counters? counters = parts.Rows.Counters();
        if (counters?.Rewind is not { Rows: > 0 })
            _rate.Restart(null);
        if (counters is null || (request is null && !IsCheckDue(counters))
            || parts.Rows.Ask(new Query { GetCluster = new() }) is not { Holds: not { PausesDeletions: true } } cluster)
            return new() { IsRequested = request is not null };

        (_checkedMs, _checkedChanges) = (parts.UptimeMs, parts.Changes());
        EvictionResult result = await EvictAsync(cluster, request, cancel).ConfigureAwait(false);
        (_checkedIndex, _checkedBytes) = (cluster.ReadIndex, cluster.Counters.StoredBytes);
        if (result.HasMore)
            _checkedMs = -IdleCheckMs;
        if (result.IsRoomComing)
            _comingMs = parts.UptimeMs;
        bool isEvicting = _slackBytes <= 0 && _evictedData.At(parts.UptimeMs) > 0;
        if (cluster.Counters.GarbageRows > 0 && (result.IsRoomComing || isEvicting))
            parts.HurryGarbageCollection();
        return result with { IsRoomComing = parts.UptimeMs - _comingMs < NoticeMs, IsRequested = request is not null };
    }

    private bool IsCheckDue(Counters counters)
    {
        long sinceMs = parts.UptimeMs - _checkedMs;
        bool isShort = _slackBytes <= Math.Max(0, (double)counters.StoredBytes - _checkedBytes) * ExpansionMax;
        return counters.Rewind is { Rows: > 0 } && (sinceMs >= (isShort ? BusyCheckMs : IdleCheckMs)
            || (parts.Changes() != _checkedChanges && (sinceMs >= BusyCheckMs || isShort)));
    }

    private async Task<EvictionResult> EvictAsync(QueryResult cluster, RoomRequest? request, CancellationToken cancel)
    {
        Footprint stored = Footprint.Stored(cluster), expected = _rate.Expected(stored, parts.UptimeMs);
        RewindCounters total = cluster.Counters.Rewind ?? new();

        // Without the garbage and the locks a need can only be too high, so most checks measure neither.
        bool hasGarbage = cluster.Counters.GarbageRows > 0;
        Volume[] volumes = request is not null && hasGarbage
            ? []
            : await MeasureAsync(cluster, new GarbageSize(), request, cancel).ConfigureAwait(false);
        if (request is null && Needs(new() { Rows = total.Rows, Bytes = total.Bytes, SavedBytes = total.SavedBytes }).Length == 0)
            return default;
        if (hasGarbage)
        {
            if (parts.Rows.Ask(new Query { MeasureGarbage = new() })?.GarbageSize is not { } garbage)
                return default;
            volumes = await MeasureAsync(cluster, garbage, request, cancel).ConfigureAwait(false);
        }

        if (EvictableParts(total) is not { } buckets)
            return new() { IsRoomComing = request is not null && total.Rows > 0 };
        var evictable = new RewindRow
        {
            Rows = buckets.Sum(row => row.Rows),
            Bytes = buckets.Sum(row => row.Bytes),
            SavedBytes = buckets.Sum(row => row.SavedBytes),
        };
        SpaceNeed[] needs = Needs(evictable);
        _cursors.Keep(buckets);
        var order = new EvictionOrder(parts, _cursors, cluster, buckets);
        try
        {
            foreach (SpaceNeed need in needs.Where(need => need.Bytes > need.OptionalBytes))
                await order.EvictAsync(need, cancel).ConfigureAwait(false);
        }
        finally
        {
            Count(order.Freed, cluster);
        }

        bool isBusy = order.IsCutShort || order.Freed != default || _evictedRows.Pending(parts.UptimeMs, isUrgent: true) > 0;
        return new(order.IsCutShort, needs.Any(need => need.IsAwaited && (isBusy || need.Bytes <= need.OptionalBytes)))
        {
            Possible = [.. volumes.Where(volume => volume.ShardRoom is not null).Select(volume => new PossibleRoom
            {
                Disks = { volume.Disks },
                Bytes = (long)(volume.Room + EvictionRules.Freeable(volume, Footprint.Of(evictable, stored))),
            })],
        };

        SpaceNeed[] Needs(RewindRow history) => [.. volumes
            .SelectMany(volume => NeedsOf(volume, Footprint.Of(history, stored), expected, IsMetadataRefused(cluster, request)))
            .Append(new(Volume.OfSizeLimit, total.LimitBytes > 0 ? history.Weight - total.LimitBytes : 0))
            .Where(need => need.IsAwaited || need.Bytes > 0)];
    }

    // Counting what cannot be evicted would make the other buckets pay for it. Null if the buckets cannot be read now.
    private RewindRow[]? EvictableParts(RewindCounters total)
    {
        if (!_cache.Refresh(parts.UptimeMs, isUrgent: true)
            || parts.Rows.Ask(new Query { Rewind = new() { Restores = true } })?.Rewind is not { } page)
            return null;
        IEnumerable<ulong> restoring = page.Restores.Where(job => job.State == RestoreState.Running).Select(job => job.BucketId);
        return [.. _cache.Buckets.Select(bucket => bucket.Row).ExceptBy(restoring, row => row.BucketId)
            .Where(row => row.Rows > 0 && !row.Setting.Locked).Select(row => row.WithoutProtected(total, parts.NowMs))];
    }

    // Below level 5 no node asks for room, so a full replica stands for a refused write.
    private static bool IsMetadataRefused(QueryResult cluster, RoomRequest? request)
        => request is { Metadata: true } || cluster.Cluster.FeatureLevel < Feature.RewindByNeed;

    private IEnumerable<SpaceNeed> NeedsOf(Volume volume, Footprint history, Footprint expected, bool isMetadataRefused)
    {
        if (EvictionRules.ForRefusedWrites(volume, history, isMetadataRefused) is { } lacking)
            yield return new(volume, lacking + EvictionRules.Margin(volume)) { IsAwaited = true };
        if (volume.Slack >= 0)
            yield break;
        yield return new(volume, EvictionRules.ForExpectedWrites(volume, history, expected), _checkedIndex);
        if (_roomyAt.TryGetValue(volume.Key, out ulong roomyIndex))
            yield return new(volume, EvictionRules.ForFilledDisk(volume, history), roomyIndex);
        yield return new(volume, EvictionRules.ForExhaustedReserve(volume, history));
    }

    private async Task<Volume[]> MeasureAsync(
        QueryResult cluster, GarbageSize garbage, RoomRequest? request, CancellationToken cancel)
    {
        IReadOnlyDictionary<uint, NodeReport> reports = await parts.Reports(cancel).ConfigureAwait(false);
        bool isFull = request is not null || reports.Values.Any(report => report.Replica is { Full: true });
        var evicted = new Footprint(_evictedData.At(parts.UptimeMs), _evictedRows.Pending(parts.UptimeMs, isFull));
        Volume[] volumes = Volume.Of(reports.Values, cluster, garbage, evicted);
        _slackBytes = volumes.Select(volume => volume.Slack).DefaultIfEmpty().Min();
        foreach (string gone in _roomyAt.Keys.Except(volumes.Select(volume => volume.Key)).ToList())
            _roomyAt.Remove(gone);
        foreach (Volume volume in volumes.Where(volume => volume.Room >= 0))
            _roomyAt[volume.Key] = cluster.ReadIndex;

        // Most refused shards go to another disk, and need nothing more.
        bool isAwaited = request is not null || cluster.Cluster.FeatureLevel < Feature.RewindByNeed
            || reports.Values.Any(report => report.Maintenance?.UnhealedShards.Values.Sum() > 0);
        return isAwaited
            ? volumes
            : Array.ConvertAll(volumes, volume => volume with { SmallestRefusedBytes = null, LargestRefusedBytes = null });
    }

    private void Count(Footprint freed, QueryResult cluster)
    {
        _evictedData.Add(freed.DataBytes, parts.UptimeMs);
        _evictedRows.Add(freed.MetadataBytes, Footprint.AllMetadataBytes(cluster), parts.UptimeMs);
        if (freed != default && parts.Rows.Ask(new Query { GetCluster = new() }) is { } after)
            _rate.Restart(Footprint.Stored(after));
    }
}

/// <summary>The result of one round of eviction.</summary>
/// <param name="HasMore">True if it ran out of time.</param>
/// <param name="IsRoomComing">True if a refused write should be tried again.</param>
/// <param name="IsRequested">True if such a write started the round.</param>
internal readonly record struct EvictionResult(bool HasMore, bool IsRoomComing, bool IsRequested = false)
{
    /// <summary>Null if the round has not measured it.</summary>
    public IReadOnlyList<PossibleRoom>? Possible { get; init; }
}
