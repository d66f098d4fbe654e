using System.Collections.Concurrent;
using Predastore.Shards;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Ends the short pauses of all jobs of a node together, once a second. Most rounds find nothing to do, and waking a thread for
/// each would cost more than the rounds. So the jobs continue on the timer's thread, one after the other. If one of them blocks,
/// the next tick gives the rest to the thread pool. Thread-safe.
/// </summary>
internal sealed class JobTimer(TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Work that takes longer than this should not share the timer's thread.</summary>
    public static readonly TimeSpan QuickMax = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<TaskCompletionSource, TimeSpan> _pauses = new();
    private readonly ConcurrentQueue<TaskCompletionSource> _due = new();
    private readonly List<Action> _checks = [];
    private ITimer? _timer;

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>True for a pause that is rounded to the nearest tick.</summary>
    public static bool Shares(TimeSpan pause) => pause.TotalSeconds is >= 1 and <= 10;

    public Task PauseAsync(TimeSpan pause, CancellationToken cancel)
    {
        if (!Shares(pause))
            return Task.Delay(pause, time, cancel);
        var ended = new TaskCompletionSource();
        lock (_lock)
        {
            _pauses.Enqueue(ended, Now + pause - (Interval / 2));
            Start();
        }

        return ended.Task.WaitAsync(cancel);
    }

    /// <summary>Runs a check at every tick, until it is removed. The check must not block.</summary>
    public void Add(Action check)
    {
        lock (_lock)
        {
            _checks.Add(check);
            Start();
        }
    }

    /// <summary>The check is not running when this returns.</summary>
    public void Remove(Action check)
    {
        lock (_lock)
            _checks.Remove(check);
    }

    private void Start() => _timer ??= time.CreateAlignedTimer(Tick, Interval);

    private void Tick()
    {
        GiveRestToPool();
        TimeSpan now = Now;
        lock (_lock)
        {
            if (_pauses.Count + _checks.Count == 0)
                Interlocked.Exchange(ref _timer, null)?.Dispose();
            _checks.ForEach(static check => check());
            while (_pauses.TryPeek(out _, out TimeSpan at) && at <= now)
                _due.Enqueue(_pauses.Dequeue());
        }

        while (Now - now < QuickMax && _due.TryDequeue(out TaskCompletionSource? pause))
            pause.SetResult();
        GiveRestToPool();
    }

    private void GiveRestToPool()
    {
        while (_due.TryDequeue(out TaskCompletionSource? pause))
            _ = Task.Run(pause.SetResult);
    }
}
