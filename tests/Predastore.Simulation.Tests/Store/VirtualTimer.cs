namespace Predastore.Simulation.Tests.Store;

/// <summary>A timer of a virtual <see cref="TimeProvider"/>.</summary>
/// <param name="after">Does something so many milliseconds later, unless the process has died.</param>
/// <param name="tick">What the timer does.</param>
internal sealed class VirtualTimer(Action<long, Action> after, Action tick) : ITimer
{
    private int _version;

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        int version = ++_version;
        if (dueTime == Timeout.InfiniteTimeSpan)
            return true;
        after(Math.Max(0, (long)dueTime.TotalMilliseconds), () =>
        {
            if (version != _version)
                return;
            if (period != Timeout.InfiniteTimeSpan)
                Change(period, period);
            tick();
        });
        return true;
    }

    public void Dispose() => _version++;

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }
}
