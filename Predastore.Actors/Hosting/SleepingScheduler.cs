using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Runs the timers of an actor system on one thread, which sleeps until one is due. Akka's own scheduler wakes three threads at
/// every tick, also if nothing is due, and waits for the thread pool. Times are rounded up, so that many timers share a wake-up.
/// HOCON names this class as <c>akka.scheduler.implementation</c>. Thread-safe.
/// </summary>
internal sealed class SleepingScheduler : SchedulerBase, IDisposable
{
    private const long OnceStepMs = 50, RepeatedStepMs = 100, SkippedMaxMs = 500, SecondMs = 1000;
    private const int SweepAtMin = 1024;

    private readonly object _lock = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    // Short timers that were left out. They fire when the thread next wakes, at the latest after SkippedMaxMs.
    private readonly List<Entry> _skipped = [];

    // Timers of the same time fire in the order in which they were set.
    private PriorityQueue<Entry, (long DueMs, long Number)> _entries = new();
    private long _number;
    private long _wakeAtMs, _skippedDueMs = long.MaxValue;
    private int _sweepAt = SweepAtMin;
    private bool _ended;

    public SleepingScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
        => new Thread(Run) { IsBackground = true, Name = "scheduler" }.Start();

    /// <summary>Takes the type of a repeated message and the time, and returns true to leave it out. Must not block.</summary>
    public Func<string, TimeSpan, bool>? Skips { get; set; }

    public override TimeSpan MonotonicClock => _clock.Elapsed;

    public override TimeSpan HighResMonotonicClock => _clock.Elapsed;

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>The interval at which a repeated timer really fires.</summary>
    public static TimeSpan Rounded(TimeSpan interval)
        => TimeSpan.FromMilliseconds(RoundUp((long)Math.Ceiling(interval.TotalMilliseconds), OnceStepMs));

    /// <summary>Ends the thread. Timers that are not due yet never fire.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _ended = true;
            _entries.Clear();
            Monitor.Pulse(_lock);
        }
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable)
        => Add(delay, TimeSpan.Zero, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable)
        => Add(initialDelay, interval, () => receiver.Tell(message, sender), cancelable, message.GetType().ToString());

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable)
        => Add(delay, TimeSpan.Zero, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable)
        => Add(delay, TimeSpan.Zero, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable)
        => Add(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable)
        => Add(initialDelay, interval, action.Run, cancelable);

    private static long RoundUp(long ms, long step) => (ms + step - 1) / step * step;

    // Timers of whole seconds move to the same phase, in steps too small for a failure detector to take them for jitter.
    private static long NextDue(long lastMs, long intervalMs)
    {
        long dueMs = RoundUp(lastMs + intervalMs, OnceStepMs);
        return intervalMs % SecondMs == 0 ? dueMs - Math.Min(dueMs % SecondMs, intervalMs / SecondMs * OnceStepMs) : dueMs;
    }

    private void Add(TimeSpan delay, TimeSpan interval, Action action, ICancelable? cancelable, string? type = null)
    {
        var entry = new Entry(action, (long)Math.Ceiling(interval.TotalMilliseconds), cancelable, type);
        long dueMs = _clock.ElapsedMilliseconds + 1 + (long)Math.Ceiling(delay.TotalMilliseconds);
        long stepMs = entry.IntervalMs switch
        {
            >= RepeatedStepMs => RepeatedStepMs,
            // Rounding would multiply a short delay.
            0 when delay.TotalMilliseconds < OnceStepMs => 1,
            _ => OnceStepMs,
        };
        lock (_lock)
        {
            if (!_ended)
                Enqueue(entry, RoundUp(dueMs, stepMs));
        }
    }

    private void Enqueue(Entry entry, long dueMs)
    {
        // A cancelled timer would hold its message until it is due, which may be hours away.
        if (_entries.Count >= _sweepAt)
        {
            _entries = new(_entries.UnorderedItems.Where(item => !item.Element.IsCancelled));
            _sweepAt = Math.Max(SweepAtMin, 2 * _entries.Count);
        }

        _entries.Enqueue(entry, (dueMs, _number++));
        if (dueMs < _wakeAtMs)
            Monitor.Pulse(_lock);
    }

    private void Run()
    {
        while (WaitForNext() is var (entry, firedMs))
        {
            bool isSkipped = false;
            try
            {
                isSkipped = entry.Type is { } type && Skips?.Invoke(type, _clock.Elapsed) == true;
                if (!isSkipped)
                    entry.Action();
            }
            catch (Exception error)
            {
                Log.Error(error, "A timer failed: {0}", error.Message);
            }

            if (isSkipped && entry.IntervalMs <= SkippedMaxMs)
            {
                _skippedDueMs = Math.Min(_skippedDueMs, firedMs + SkippedMaxMs);
                _skipped.Add(entry);
            }
            else if (entry.IntervalMs > 0)
            {
                lock (_lock)
                    Enqueue(entry, NextDue(firedMs, entry.IntervalMs));
            }
        }
    }

    private void RequeueSkipped(long now)
    {
        foreach (Entry entry in _skipped)
            Enqueue(entry, now - (now % RepeatedStepMs));
        _skipped.Clear();
        _skippedDueMs = long.MaxValue;
    }

    private (Entry Entry, long FiredMs)? WaitForNext()
    {
        lock (_lock)
        {
            while (!_ended)
            {
                long now = _clock.ElapsedMilliseconds;
                if (now >= _skippedDueMs)
                    RequeueSkipped(now);
                if (!_entries.TryPeek(out Entry? entry, out (long DueMs, long) at) || (at.DueMs > now && !entry.IsCancelled))
                {
                    _wakeAtMs = Math.Min(_skippedDueMs, entry is null ? long.MaxValue : at.DueMs);
                    Monitor.Wait(_lock, (int)Math.Min(int.MaxValue, _wakeAtMs - now));
                    _wakeAtMs = 0;
                    RequeueSkipped(_clock.ElapsedMilliseconds);
                    continue;
                }

                _entries.Dequeue();
                if (entry.IsCancelled)
                    continue;

                // After a pause of the process a timer fires once. A burst of ticks would look like a long silence of the peers.
                return (entry, now - ((now - at.DueMs) % RepeatedStepMs));
            }

            return null;
        }
    }

    private sealed record Entry(Action Action, long IntervalMs, ICancelable? Cancelable, string? Type)
    {
        public bool IsCancelled => Cancelable is { IsCancellationRequested: true };
    }
}
