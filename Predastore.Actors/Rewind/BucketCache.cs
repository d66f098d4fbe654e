using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// The rewind state of all buckets. It is read again only after the metadata has changed, and less often the more buckets there
/// are, so that reading it takes a small, fixed share of the time. Not thread-safe.
/// </summary>
internal sealed class BucketCache(ILeaderRows rows, Func<ulong> changes)
{
    private const double PauseMsPerBucket = 3, UrgentPauseMsPerBucket = 0.2;

    private ulong? _changes;
    private long _readMs;

    public IReadOnlyList<RewindBucket> Buckets { get; private set; } = [];

    /// <summary>0 if no bucket has a window.</summary>
    public uint ShortestSeconds { get; private set; }

    public uint LongestSeconds { get; private set; }

    /// <summary>True if a deleted bucket or a pending setting waits for its window to pass.</summary>
    public bool HasWaiting { get; private set; }

    /// <summary>Returns true if the list is current.</summary>
    public bool Refresh(long uptimeMs, bool isUrgent)
    {
        ulong current = changes();
        if (current == _changes)
            return true;
        if (uptimeMs - _readMs < (long)(Buckets.Count / 100 * 100 * (isUrgent ? UrgentPauseMsPerBucket : PauseMsPerBucket)))
            return false;

        List<RewindBucket> buckets = [];
        var list = new ListRewind();
        do
        {
            if (rows.Ask(new Query { Rewind = new QueryRewind { Buckets = list } })?.Rewind is not { } page)
                return false;
            buckets.AddRange(page.Buckets);
            list = new ListRewind { After = page.Next };
        }
        while (!list.After.IsEmpty);

        uint[] windows = [.. buckets.Select(bucket => bucket.Row.Setting?.KeepSeconds ?? 0).Where(keep => keep > 0).Order()];
        (ShortestSeconds, LongestSeconds) = (windows.FirstOrDefault(), windows.LastOrDefault());
        HasWaiting = buckets.Exists(bucket => bucket.Row.Deleted is not null || bucket.Row.Pending is not null);
        (Buckets, _changes, _readMs) = (buckets, current, uptimeMs);
        return true;
    }
}
