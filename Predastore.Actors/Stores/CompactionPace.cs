using Predastore.Shards.Segments;

namespace Predastore.Actors.Stores;

/// <summary>
/// How much of a disk's time compaction takes: a fifth, half if space is low, and all if the disk is full. A step takes longer
/// while clients use the disk, and then so does the pause.
/// </summary>
internal static class CompactionPace
{
    // One step that was held up must not stop compaction for long.
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(10);

    public static TimeSpan PauseAfter(TimeSpan step, SpaceState space)
    {
        int times = space switch { SpaceState.Normal => 4, SpaceState.Low => 1, _ => 0 };
        return TimeSpan.FromTicks(Math.Min(step.Ticks * times, PauseMax.Ticks));
    }
}
