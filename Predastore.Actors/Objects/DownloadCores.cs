namespace Predastore.Actors.Objects;

/// <summary>
/// Divides the cores among the fast downloads of a gateway. More threads speed a download up only while cores are idle, and
/// otherwise cost hand-offs and cache misses. It divides by the recent peak, because a gap between two requests is not idleness.
/// Thread-safe.
/// </summary>
internal sealed class DownloadCores(int cores, TimeProvider time)
{
    public static readonly TimeSpan PeakTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private int _running;
    private int _peak;
    private long _peakAt;

    public void Enter() => Interlocked.Increment(ref _running);

    public void Leave() => Interlocked.Decrement(ref _running);

    /// <summary>The cores that a download may use besides the one that sends. The caller has entered.</summary>
    public int SpareForEach()
    {
        (int running, long now) = (Volatile.Read(ref _running), time.GetTimestamp());
        lock (_lock)
        {
            if (running >= _peak || time.GetElapsedTime(_peakAt, now) >= PeakTime)
                (_peak, _peakAt) = (running, now);
            return Math.Max(0, (cores / _peak) - 1);
        }
    }
}
