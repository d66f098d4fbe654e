using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The hybrid logical clock of a cluster. It never goes back, so a write is newer than all that its cluster has seen, and no
/// version id is used twice. So a clock that is far ahead cannot be set back. Instead it can be reset once: it then follows the
/// true time again in the last band, above all that it has issued or seen.
/// </summary>
public static class StampClock
{
    /// <summary>The command that resets the clock.</summary>
    public const string ResetCommand = "'s3d admin recovery accept-clock --reset-timestamps'";

    /// <summary>A random origin. It is never 0.</summary>
    public static uint NewOrigin() => (uint)(Entropy.NextUInt64() % uint.MaxValue) + 1;

    /// <summary>Gives restored rows an origin of their own, so that two restores of one backup issue different ids.</summary>
    public static void Renew(Counters counters)
    {
        if (counters.Origin != 0)
            counters.Origin = NewOrigin();
    }

    /// <summary>The time of the last timestamp, at most the year 3084.</summary>
    public static long LastMs(Counters counters) => MsOf(counters, counters.Stamp);

    /// <summary>The next timestamp; null while the cluster issues none.</summary>
    internal static Position? Next(Counters counters, long nowMs)
    {
        if (counters.Origin == 0)
            return null;
        counters.Stamp = Math.Max(TicksAt(counters, nowMs), counters.Stamp + 1);
        return Stamp.Written(counters.Stamp, counters.Origin);
    }

    /// <summary>Raises the clock to a timestamp from another cluster.</summary>
    internal static void Meet(Counters counters, Position seen)
        => counters.Stamp = Math.Max(counters.Stamp, TicksOf(counters, seen));

    /// <summary>Moves the clock into the last band. Repeating it changes nothing.</summary>
    internal static void Reset(Counters counters)
        => (counters.StampsReset, counters.Stamp) = (true, Math.Max(counters.Stamp, Stamp.ResetTicks));

    /// <summary>The ticks that this clock gives to a time.</summary>
    internal static ulong TicksAt(Counters counters, long ms) => BaseOf(counters) + Stamp.TicksOf(ms);

    /// <summary>The ticks of a timestamp; 0 for a band that this clock has never issued.</summary>
    internal static ulong TicksOf(Counters counters, Position stamp)
        => Stamp.TicksOf(stamp) is var ticks && (counters.StampsReset || ticks < Stamp.ResetTicks) ? ticks : 0;

    /// <summary>The time that ticks mean for this clock, which must not be below its band.</summary>
    internal static long MsOf(Counters counters, ulong ticks) => Stamp.MsOf(ticks - BaseOf(counters));

    private static ulong BaseOf(Counters counters) => counters.StampsReset ? Stamp.ResetTicks : 0;
}
