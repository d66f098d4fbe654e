using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The hybrid logical clock of a cluster. It never goes back, so a write is newer than all that its cluster has seen, and no
/// version id is used twice.
/// </summary>
public static class StampClock
{
    /// <summary>A random origin. It is never 0.</summary>
    public static uint NewOrigin() => (uint)(Entropy.NextUInt64() % uint.MaxValue) + 1;

    /// <summary>Gives restored rows an origin of their own, so that two restores of one backup issue different ids.</summary>
    public static void Renew(Counters counters)
    {
        if (counters.Origin != 0)
            counters.Origin = NewOrigin();
    }

    /// <summary>The next timestamp; null while the cluster issues none.</summary>
    internal static Position? Next(Counters counters, long nowMs)
    {
        if (counters.Origin == 0)
            return null;
        counters.Stamp = Math.Max(Stamp.TicksOf(nowMs), counters.Stamp + 1);
        return Stamp.Written(counters.Stamp, counters.Origin);
    }

    /// <summary>Raises the clock to a timestamp from another cluster.</summary>
    internal static void Meet(Counters counters, Position seen) => counters.Stamp = Math.Max(counters.Stamp, Stamp.TicksOf(seen));
}
