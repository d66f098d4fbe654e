namespace Predastore.Testing;

/// <summary>A timer of a virtual <see cref="TimeProvider"/>.</summary>
/// <param name="after">Does something so much later, unless the process has died.</param>
/// <param name="tick">What the timer does.</param>
public sealed class VirtualTimer(Action<TimeSpan, Action> after, Action tick) : ITimer
{
    private int _version;

    public VirtualTimer Start(TimeSpan dueTime, TimeSpan period)
    {
        Change(dueTime, period);
        return this;
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        int version = ++_version;
        if (dueTime == Timeout.InfiniteTimeSpan)
            return true;
        after(dueTime, () =>
        {
            if (version != _version)
                return;
            if (period > TimeSpan.Zero)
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
