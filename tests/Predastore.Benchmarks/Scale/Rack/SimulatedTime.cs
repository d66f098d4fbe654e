using Predastore.Shards.Protocol;
using Predastore.Testing;

namespace Predastore.Benchmarks.Scale.Rack;

/// <summary>A clock that jumps to the next timer. All work runs on the thread that drives it, and takes no time.</summary>
internal sealed class SimulatedTime : TimeProvider
{
    private readonly PriorityQueue<Action, (long At, long Number)> _due = new();
    private long _now = TimeSpan.TicksPerDay;
    private long _number;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public TimeSpan Now => TimeSpan.FromTicks(_now);

    public override long GetTimestamp() => _now;

    public override DateTimeOffset GetUtcNow() => new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero).AddTicks(_now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        => new VirtualTimer(After, () => callback(state)).Start(dueTime, period);

    public void After(TimeSpan wait, Action action) => _due.Enqueue(action, (_now + wait.Ticks, _number++));

    /// <summary>Unlike a delay of the runtime, this one may be shorter than a millisecond.</summary>
    public Task WaitAsync(TimeSpan wait)
    {
        var over = new TaskCompletionSource();
        After(wait, over.SetResult);
        return over.Task;
    }

    /// <summary>Lets time pass until a condition holds, or for a time.</summary>
    /// <exception cref="TimeoutException">There is a condition, and it does not hold in that time.</exception>
    public void Run(TimeSpan most, Func<bool>? until = null)
    {
        long end = _now + most.Ticks;
        AnswerOptions.SetInline(true);
        while (until?.Invoke() != true && _due.TryPeek(out _, out (long At, long) next) && next.At <= end)
        {
            _now = next.At;
            _due.Dequeue()();
        }

        AnswerOptions.SetInline(false);
        if (until is null)
            _now = end;
        else if (!until())
            throw new TimeoutException($"The simulated work has not ended after {most}.");
    }
}
