namespace Predastore.Benchmarks.Scale;

/// <summary>A clock for one timer, which fires only when <see cref="Skip"/> is called while it is set.</summary>
internal sealed class SkippingTime : TimeProvider, ITimer
{
    private Action? _fire;
    private volatile bool _isSet;

    /// <summary>Lets the time until the timer pass; false if it is not set.</summary>
    public bool Skip()
    {
        if (!_isSet)
            return false;
        _isSet = false;
        _fire!();
        return true;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _fire = () => callback(state);
        Change(dueTime, period);
        return this;
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        _isSet = dueTime != Timeout.InfiniteTimeSpan;
        return true;
    }

    void IDisposable.Dispose() => _isSet = false;

    ValueTask IAsyncDisposable.DisposeAsync() => default;
}
