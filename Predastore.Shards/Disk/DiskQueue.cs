namespace Predastore.Shards.Disk;

/// <summary>A disk did not answer in time, or has too many calls waiting. That says nothing about the data on it.</summary>
public sealed class DiskTimeoutException(string message) : OperationCanceledException(message);

/// <summary>
/// Runs blocking calls of one disk on threads of its own, so that a hung drive holds no thread of the pool. Threads start on
/// demand and end when they are idle. A caller may stop waiting, but nothing can interrupt a call that has begun. Thread-safe.
/// </summary>
public sealed class DiskQueue(string name, int threadsMax, TimeProvider time)
{
    public const int WaitingMax = 4096;

    /// <summary>How long a caller waits.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>If all threads have been stuck for this long, further calls fail at once instead of holding memory.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(20);

    private readonly LinkedList<Action> _waiting = [];
    private int _threads;
    private int _idle;
    private int _running;
    private long _lastBegun;

    /// <summary>Runs work that must not be dropped. The caller bounds its amount, and the work handles its own errors.</summary>
    public void Post(Action work)
    {
        lock (_waiting)
            Add(work);
    }

    /// <summary>Starts a call. It costs no timer and wakes no other thread, unless somebody has to wait for it.</summary>
    /// <exception cref="DiskTimeoutException">The disk is stuck.</exception>
    public Task Start(Action call)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Admit(() =>
        {
            try
            {
                call();
                done.SetResult();
            }
            catch (Exception error)
            {
                done.SetException(error);

                // A caller that has given up never looks at the error.
                _ = done.Task.Exception;
            }
        });
        return done.Task;
    }

    /// <summary>Waits for a call of <see cref="Start"/>.</summary>
    /// <exception cref="TimeoutException">The disk is stuck.</exception>
    public Task WaitAsync(Task call, CancellationToken cancel) => call.WaitAsync(Timeout, time, cancel);

    /// <summary>Runs a call, and continues on the thread pool.</summary>
    /// <param name="call">Does not run if the caller stops waiting before its turn.</param>
    /// <param name="cancel">Ends the wait. A result that comes later is disposed.</param>
    /// <exception cref="DiskTimeoutException">The disk is stuck.</exception>
    public async Task<T> RunAsync<T>(Func<T> call, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkedListNode<Action> place = Admit(() => Answer(call, answer));
        using ITimer timer = time.CreateTimer(
            _ => answer.TrySetException(Silent()), null, Timeout, System.Threading.Timeout.InfiniteTimeSpan);
        using CancellationTokenRegistration cancelled = cancel.UnsafeRegister(_ => answer.TrySetCanceled(cancel), null);
        try
        {
            return await answer.Task.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (_waiting)
                place.List?.Remove(place);
            throw;
        }
    }

    private static void Answer<T>(Func<T> call, TaskCompletionSource<T> answer)
    {
        try
        {
            T result = call();
            if (!answer.TrySetResult(result))
                (result as IDisposable)?.Dispose();
        }
        catch (Exception error)
        {
            answer.TrySetException(error);
        }
    }

    private DiskTimeoutException Silent() => new($"{name}: the disk does not respond");

    private LinkedListNode<Action> Admit(Action work)
    {
        lock (_waiting)
        {
            if (_waiting.Count >= WaitingMax || (_running == threadsMax && time.GetElapsedTime(_lastBegun) >= StuckAfter))
                throw Silent();
            return Add(work);
        }
    }

    private LinkedListNode<Action> Add(Action work)
    {
        if (_threads < threadsMax && _waiting.Count >= _threads - _running)
            StartThread();
        else if (_idle > 0)
            Monitor.Pulse(_waiting);
        return _waiting.AddLast(work);
    }

    private void StartThread()
    {
        _threads++;
        try
        {
            new Thread(Work) { IsBackground = true, Name = name }.UnsafeStart();
        }
        catch (OutOfMemoryException)
        {
            // The process may start no more threads. Borrow one only if the queue has none.
            if (_threads == 1)
                ThreadPool.UnsafeQueueUserWorkItem(_ => Work(), null);
            else
                _threads--;
        }
    }

    private void Work()
    {
        for (Action? work = Next(finished: 0); work is not null; work = Next(finished: 1))
        {
            try
            {
                work();
            }
            catch (Exception)
            {
                // It would end the process. The health of the disk has already seen a failed I/O.
            }
        }
    }

    private Action? Next(int finished)
    {
        lock (_waiting)
        {
            _running -= finished;
            for (bool woken = true; woken && _waiting.Count == 0; _idle--)
            {
                _idle++;
                woken = Monitor.Wait(_waiting, IdleMax);
            }

            if (_waiting.First is not { } first)
            {
                _threads--;
                return null;
            }

            _waiting.RemoveFirst();
            _running++;
            _lastBegun = time.GetTimestamp();
            return first.Value;
        }
    }
}
