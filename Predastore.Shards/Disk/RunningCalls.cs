namespace Predastore.Shards.Disk;

/// <summary>
/// Finds a call that does not return, without a clock reading or a list entry for each call. New calls join one of two groups,
/// and the groups change places whenever the other one is empty. Any thread may begin calls; one at a time ticks.
/// </summary>
public sealed class RunningCalls
{
    private readonly int[] _counts = new int[2];
    private volatile int _open;
    private volatile int _oldestTicks;

    /// <summary>A call has been running for at least this many ticks.</summary>
    public int OldestTicks => Volatile.Read(ref _counts[1 - _open]) == 0 ? 0 : _oldestTicks;

    public Running Begin()
    {
        int group = _open;
        Interlocked.Increment(ref _counts[group]);
        return new Running(_counts, group);
    }

    public void Tick(int ticks)
    {
        if (Volatile.Read(ref _counts[1 - _open]) == 0)
            (_oldestTicks, _open) = (0, 1 - _open);
        else
            _oldestTicks += ticks;
    }

    /// <summary>One call, until it is disposed.</summary>
    public readonly struct Running(int[] counts, int group) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref counts[group]);
    }
}
