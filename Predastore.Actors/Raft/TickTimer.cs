using Akka.Actor;

namespace Predastore.Actors.Raft;

/// <summary>
/// Wakes a <see cref="ReplicaLoop"/> for its ticks, but sleeps through those at which an idle replica does nothing. Invariant:
/// the loop gets each skipped tick before any later message, so no timeout ends earlier or later. Call it within a turn.
/// </summary>
/// <param name="interval">The time of one tick.</param>
/// <param name="time">The clock.</param>
/// <param name="schedule">Starts a timer that first fires after the given time, and then at every interval.</param>
internal sealed class TickTimer(TimeSpan interval, TimeProvider time, Func<TimeSpan, ICancelable> schedule)
{
    private ICancelable _timer = schedule(interval);
    private TimeSpan _tickedAt;
    private int _skipped;

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <inheritdoc cref="ReplicaLoop.Receive"/>
    public bool Deliver(ReplicaLoop loop, object message)
    {
        for (; _skipped > 0 && Now - _tickedAt >= interval; _skipped--)
        {
            _tickedAt += interval;
            loop.Receive(ReplicaLoop.Tick);
        }

        bool known = loop.Receive(message);
        if (message == ReplicaLoop.Tick && loop.IdleTicks is > 0 and var idle)
        {
            _tickedAt = Now;
            Skip(idle);
        }
        else if (_skipped > 0 && loop.IdleTicks < _skipped)
        {
            Skip(0);
        }

        return known;
    }

    public void Stop() => _timer.Cancel();

    private void Skip(int ticks)
    {
        TimeSpan delay = _tickedAt + (interval * (ticks + 1)) - Now;
        _timer.Cancel();
        (_timer, _skipped) = (schedule(delay > TimeSpan.Zero ? delay : TimeSpan.Zero), ticks);
    }
}
