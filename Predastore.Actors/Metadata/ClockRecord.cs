using Predastore.Shards;

namespace Predastore.Actors.Metadata;

/// <content>
/// A single server has no other clock to compare with, and all hosts of a cluster may share a wrong time source. So the metadata
/// remembers the time. A gap of some weeks is a machine that was switched off. A longer one, or a step back, is not believed.
/// </content>
public sealed partial class ClockRecord
{
    /// <summary>The time is recorded this often.</summary>
    public const long IntervalMs = TimeSpan.MillisecondsPerHour;

    /// <summary>The longest gap that needs no administrator.</summary>
    public const long GapMsMax = 45 * TimeSpan.MillisecondsPerDay;

    private const long SkewMsMax = 15 * TimeSpan.MillisecondsPerMinute;

    /// <summary>True if everything would look too old by this time.</summary>
    public bool IsAhead(long nowMs) => nowMs - LastMs > GapMsMax && !Planted.Has(PlantedBug.JumpedClockBelieved);

    /// <summary>True if this time has passed already.</summary>
    public bool IsBehind(long nowMs) => nowMs < FloorMs - SkewMsMax;

    /// <summary>True if this time is not believed.</summary>
    public bool HasJumped(long nowMs) => IsAhead(nowMs) || IsBehind(nowMs);

    /// <summary>A record that believes a time, whatever was before.</summary>
    internal static ClockRecord At(long nowMs) => new() { LastMs = nowMs, FloorMs = nowMs };

    /// <summary>True if a believable time differs enough from the last one to be recorded.</summary>
    internal bool IsDue(long nowMs) => !HasJumped(nowMs) && Math.Abs(nowMs - LastMs) >= IntervalMs;

    /// <summary>The record after a time was seen.</summary>
    internal ClockRecord After(long nowMs)
    {
        if (HasJumped(nowMs))
            return this;
        if (nowMs - LastMs > 2 * IntervalMs)
            return AfterGap(nowMs);
        bool isGapRecent = nowMs - GapEndedMs is >= 0 and < TimeSpan.MillisecondsPerDay;
        return isGapRecent ? new ClockRecord(this) { LastMs = nowMs } : At(nowMs);
    }

    /// <summary>A gap may be a wrong clock that is soon corrected, and that correction must not look like a step back.</summary>
    internal ClockRecord AfterGap(long nowMs) => new() { LastMs = nowMs, FloorMs = LastMs, GapEndedMs = nowMs };
}
