using System.Collections.Concurrent;

namespace Predastore.Actors.Objects;

/// <summary>
/// Remembers how long each disk took for its latest read, so that a rebuild can leave out the busiest of its sources.
/// Thread-safe; what it remembers is a hint.
/// </summary>
internal sealed class DiskSpeeds(TimeProvider time)
{
    // The queue of a disk changes fast, and a disk that is left out is not timed any more. So its mark has to fade.
    private static readonly TimeSpan HalfLife = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<uint, (double Seconds, long At)> _disks = [];

    /// <summary>How slow a disk has lately been, in seconds; 0 if nothing is known.</summary>
    public double SecondsOf(uint storageId) => _disks.TryGetValue(storageId, out (double Seconds, long At) last)
        ? last.Seconds * Math.Pow(0.5, time.GetElapsedTime(last.At) / HalfLife)
        : 0;

    /// <summary>Takes the duration of one read.</summary>
    public void Observe(uint storageId, TimeSpan took) => _disks[storageId] = (took.TotalSeconds, time.GetTimestamp());
}
