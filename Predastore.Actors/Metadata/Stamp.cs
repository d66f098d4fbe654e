namespace Predastore.Actors.Metadata;

/// <summary>
/// A hybrid timestamp: a position that orders a version alike in every cluster, which a log index cannot. Its index has a band of
/// 2 bits, milliseconds of 46 and a counter of 16. Its <c>Place</c> is the <b>origin</b>, a random id of the cluster that
/// issued it. Band 00 is a log position, 01 is imported by a migration, and 10 was written by a Predastore. So imported history
/// is older than every write to this cluster, whatever the clock of the source says. Band 11 takes over from band 10 after
/// <see cref="StampClock.Reset"/>.
/// </summary>
public static class Stamp
{
    /// <summary>Between imported versions of one millisecond. It leaves room for a version that is found late.</summary>
    public const ulong ImportedGap = 256;

    /// <summary>Added to the ticks of a clock that was reset. It turns band 10 into band 11.</summary>
    internal const ulong ResetTicks = 1UL << BandShift;

    /// <summary>The year 3084. Whatever time comes in, the counter has room above it.</summary>
    internal const long MsMax = 1L << 45;

    private const int BandShift = 62;
    private const int CounterBits = 16;
    private const ulong ImportedBand = 1UL << BandShift;
    private const ulong WrittenBand = 2UL << BandShift;

    /// <summary>True for a version that came from another store.</summary>
    public static bool IsImported(Position position) => IsImported(position.Index);

    /// <summary>True for the index of such a version.</summary>
    public static bool IsImported(ulong stamp) => stamp >> BandShift == 1;

    /// <summary>The lowest imported stamp of a time.</summary>
    public static ulong Imported(long ms) => ImportedBand | TicksOf(ms);

    /// <summary>The position of an imported stamp.</summary>
    public static Position At(ulong stamp) => new() { Index = stamp };

    internal static ulong TicksOf(long ms) => (ulong)Math.Clamp(ms, 0, MsMax) << CounterBits;

    // 0 for the bands that no clock issues.
    internal static ulong TicksOf(Position position) => position.Index >= WrittenBand ? position.Index - WrittenBand : 0;

    internal static long MsOf(ulong ticks) => (long)Math.Min(ticks >> CounterBits, MsMax);

    internal static Position Written(ulong ticks, uint origin) => new() { Index = WrittenBand | ticks, Place = origin };

    internal static bool IsBelow(Position left, Position right)
        => (left.Index, left.Place).CompareTo((right.Index, right.Place)) < 0;
}
