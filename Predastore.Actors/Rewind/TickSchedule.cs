using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Decides when the history ages. A tick claims only the time that this process has measured since it first saw the current
/// age, so neither a wrong wall clock nor a second leader can count time that has not passed. Pure, and not thread-safe.
/// </summary>
internal sealed class TickSchedule
{
    private const long IntervalMsMin = 1000, IntervalMsMax = 5 * TimeSpan.MillisecondsPerMinute;
    private const long FutureMs = 5 * TimeSpan.MillisecondsPerMinute;

    // It doubles with each tick. Otherwise the history of a server that only ever runs for a minute would never age.
    private long _startIntervalMs = 10_000;
    private long? _ageMs;
    private long _seenMs;
    private bool _hasMore;

    /// <summary>The time that a tick may claim; null if none is due.</summary>
    /// <param name="counters">As they are now.</param>
    /// <param name="hasWork">True if anything waits to expire.</param>
    /// <param name="shortestSeconds">The shortest window; 0 if there is none.</param>
    /// <param name="nowMs">The wall clock.</param>
    /// <param name="uptimeMs">The monotonic clock.</param>
    public long? ElapsedIfDue(RewindCounters counters, bool hasWork, uint shortestSeconds, long nowMs, long uptimeMs)
    {
        long ageMs = counters.Clock?.AgeMs ?? 0;
        if (!hasWork || ageMs != _ageMs)
            (_ageMs, _seenMs) = (hasWork ? ageMs : null, uptimeMs);

        // While a time mark lies in the future, new changes get none.
        bool isUrgent = _hasMore || (counters.NewestSecond * 1000) - nowMs > FutureMs;
        long intervalMs = shortestSeconds == 0 ? _startIntervalMs
            : Math.Clamp(shortestSeconds * 1000L / 10, IntervalMsMin, _startIntervalMs);
        return isUrgent || uptimeMs - _seenMs >= intervalMs ? uptimeMs - _seenMs : null;
    }

    /// <summary>Takes the result of an applied tick.</summary>
    public void Ticked(RewindPage result, long uptimeMs)
    {
        (_ageMs, _seenMs, _hasMore) = (result.Counters?.Clock?.AgeMs, uptimeMs, result.More);
        _startIntervalMs = Math.Min(2 * _startIntervalMs, IntervalMsMax);
    }
}
