using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <summary>
/// The one clock of a cluster that gives stamps. It never goes back, so a write beats all that its cluster has seen, and no id is
/// used twice.
/// </summary>
public static class StampClock
{
    /// <summary>A random origin. It is never 0.</summary>
    public static uint NewOrigin() => (uint)(Entropy.NextUInt64() % uint.MaxValue) + 1;

    /// <summary>Gives restored rows an origin of their own, so that two restores of one backup give out different ids.</summary>
    public static void Renew(Counters counters)
    {
        if (counters.Origin != 0)
            counters.Origin = NewOrigin();
    }

    /// <summary>The next stamp; null while the cluster gives none.</summary>
    internal static Position? Next(Counters counters, long nowMs)
    {
        if (counters.Origin == 0)
            return null;
        counters.Stamp = Math.Max(Stamp.TicksOf(nowMs), counters.Stamp + 1);
        return Stamp.Written(counters.Stamp, counters.Origin);
    }

    /// <summary>Moves the clock up to a stamp from elsewhere.</summary>
    internal static void Meet(Counters counters, Position seen) => counters.Stamp = Math.Max(counters.Stamp, Stamp.TicksOf(seen));
}
