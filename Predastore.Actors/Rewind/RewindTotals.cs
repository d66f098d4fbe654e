using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Sums up the history of all buckets for the status and the metrics. Run <see cref="Next"/> and pass its page to
/// <see cref="Add"/>, until there is no next query. Not thread-safe.
/// </summary>
/// <param name="nowMs">Unix milliseconds.</param>
public sealed class RewindTotals(long nowMs)
{
    private readonly List<RewindRow> _pending = [];
    private ListRewind? _next = new() { SummaryAtMs = nowMs };
    private Sums _sums = new();

    /// <summary>Null once all buckets are counted.</summary>
    public Query? Next => _next is null ? null : new Query { Rewind = new QueryRewind { Buckets = _next } };

    /// <summary>The default setting, and the size of the history.</summary>
    public RewindCounters Counters { get; private set; } = new();

    /// <summary>Existing buckets that have a window.</summary>
    public int Buckets => (int)Sum(RewindSum.Buckets);

    /// <summary>Those of them that record no history, because they are being imported or migrated.</summary>
    public int SuspendedBuckets => (int)Sum(RewindSum.SuspendedBuckets);

    /// <summary>Deleted buckets that can be restored.</summary>
    public int DeletedBuckets => (int)Sum(RewindSum.DeletedBuckets);

    /// <summary>History rows that cannot be evicted.</summary>
    public long LockedRows => Sum(RewindSum.LockedRows);

    /// <summary>Their bytes.</summary>
    public long LockedBytes => Sum(RewindSum.LockedBytes);

    /// <summary>By how much the unlocked history may still grow; null without a size limit.</summary>
    public long? RoomBelowLimit => Counters.LimitBytes == 0 ? null
        : Math.Max(0, Counters.LimitBytes - RewindRow.WeightOf(Counters.Bytes - LockedBytes, Counters.Rows - LockedRows));

    /// <summary>Buckets whose window is shorter than their setting, because history was evicted.</summary>
    public int EvictedBuckets { get; private set; }

    /// <summary>The shortest window of a bucket, after evictions; null if no bucket has one.</summary>
    public long? ShortestSeconds { get; private set; }

    /// <summary>The bucket with that window.</summary>
    public string? ShortestBucket { get; private set; }

    /// <summary>Locked buckets that are about to be unlocked, or to get a shorter window.</summary>
    public IReadOnlyList<RewindRow> Pending => _pending;

    /// <summary>Takes the response to <see cref="Next"/>.</summary>
    public void Add(RewindPage page)
    {
        // The earliest times cost seeks, so only a page that needs them is read again with them.
        if (_next is { WithEarliest: false } && page.Buckets.Any(bucket => WasEvicted(bucket.Row)))
        {
            _next = new ListRewind(_next) { WithEarliest = true };
            return;
        }

        Counters = page.Counters ?? new();
        _next = page.Next.IsEmpty ? null : new ListRewind { After = page.Next, SummaryAtMs = nowMs };
        foreach (RewindBucket bucket in page.Buckets.Where(bucket => bucket.Row.Setting is { KeepSeconds: > 0 }))
            Count(bucket.Row, bucket.EarliestSecond);

        // A replica that has the sums lists only some buckets.
        _sums = page.Sums ?? _sums;
    }

    private long Sum(RewindSum sum) => _sums[(int)sum];

    private bool WasEvicted(RewindRow row) => row.Setting is not null && nowMs < row.EvictedUntilMs;

    private void Count(RewindRow row, long earliestSecond)
    {
        _sums.Add(row.ToSums());
        if (row.Pending is not null)
            _pending.Add(row);

        long seconds = row.Setting.KeepSeconds;
        long completeSecond = Math.Max(earliestSecond, row.EvictedChangeMs / 1000);
        if (WasEvicted(row))
            seconds = earliestSecond == 0 ? 0 : Math.Clamp((nowMs / 1000) - completeSecond, 0, seconds);
        if (seconds < row.Setting.KeepSeconds)
            EvictedBuckets++;
        if (ShortestSeconds is null || seconds < ShortestSeconds)
            (ShortestSeconds, ShortestBucket) = (seconds, row.Name);
    }
}
