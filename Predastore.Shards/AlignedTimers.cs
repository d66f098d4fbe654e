namespace Predastore.Shards;

/// <summary>Periodic timers that share a phase, so that an idle process wakes once for all of them.</summary>
public static class AlignedTimers
{
    private const int SecondMs = 1000;

    // The timers of the runtime use this clock.
    private static readonly long OriginMs = Environment.TickCount64;

    /// <summary>Starts a timer. Its first period may be up to a second shorter.</summary>
    public static ITimer CreateAlignedTimer(this TimeProvider time, Action tick, TimeSpan period)
    {
        bool aligns = time == TimeProvider.System && period.TotalMilliseconds >= SecondMs;
        long earlyMs = aligns ? (Environment.TickCount64 - OriginMs) % SecondMs : 0;
        return time.CreateTimer(_ => tick(), null, period - TimeSpan.FromMilliseconds(earlyMs), period);
    }
}
