namespace Predastore.Actors.Maintenance;

/// <summary>
/// The time that this node writes into commands: its own, unless the last look has found that far from the median of the cluster.
/// Else one wrong clock would move the stamps of all later versions. Thread-safe.
/// </summary>
internal sealed class MedianClock(TimeProvider time)
{
    private volatile Sight? _distrusted;

    /// <summary>Takes by how much the clocks of the other nodes are ahead. Of two clocks nobody knows which is wrong.</summary>
    public void Look(IReadOnlyCollection<TimeSpan> othersAhead)
    {
        if (othersAhead.Count < 2)
            return;
        DateTimeOffset own = time.GetUtcNow();
        TimeSpan ahead = ClockGuard.AheadOfMedian(own, othersAhead.Select(one => own + one));
        _distrusted = ahead.Duration() > ClockGuard.OffsetMax ? new Sight(own - ahead, time.GetTimestamp()) : null;
    }

    public DateTimeOffset Now()
    {
        DateTimeOffset own = time.GetUtcNow();
        if (_distrusted is not { } sight)
            return own;

        // The clock may have been set right since.
        DateTimeOffset median = sight.Median + time.GetElapsedTime(sight.At);
        return (own - median).Duration() > ClockGuard.OffsetMax ? median : own;
    }

    private sealed record Sight(DateTimeOffset Median, long At);
}
