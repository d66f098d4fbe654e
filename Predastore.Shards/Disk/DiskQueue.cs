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

    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(20);

    // It belongs to the process, because a call that hangs outlives a node that restarts within the process.
    private static readonly DirectoryQueues OfDirectories = new(path => MountTable.Read().MountIdOf(path), TimeProvider.System);

    private readonly Dictionary<object, Task> _shared = [];
    private readonly LinkedList<Action> _waiting = [];
    private int _threads;
    private int _idle;
    private int _running;
    private long _lastBegun, _busySince;

    /// <summary>The timestamp since which some call has always been running; null if none is.</summary>
    internal long? BusySince
    {
        get
        {
            lock (_waiting)
                return _running > 0 ? _busySince : null;
        }
    }

    /// <summary>
    /// The queue of a data, replica or mirror directory, for all calls except the shard I/O of <see cref="DiskThreads"/>.
    /// Do not keep it for longer than the drive is used: a new drive at the path may get another one.
    /// </summary>
    public static DiskQueue Of(string directory) => OfDirectories.Of(directory);

    /// <summary>Runs work that must not be dropped. The caller bounds its amount, and the work handles its own errors.</summary>
    public void Post(Action work)
    {
        lock (_waiting)
            Add(work);
    }

    /// <summary>Posts a call that may take any time. Whatever awaits it continues on the same thread.</summary>
    public Task<T> Call<T>(Func<T> call) => Post(new Task<T>(call));

    /// <inheritdoc cref="Call{T}"/>
    public Task Call(Action call) => Post(new Task(call));

    /// <summary>The answer, or <paramref name="otherwise"/> if the disk fails or is silent.</summary>
    public T AnswerOr<T>(T otherwise, Func<T> call)
    {
        try
        {
            return Admit(new Task<T>(call)).WaitAsync(DiskDeadlines.Look, time).GetAwaiter().GetResult();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or TimeoutException
            or DiskTimeoutException)
        {
            return otherwise;
        }
    }

    /// <summary>Posts a call, or joins the one with the same key. So a repeated call holds one thread of a hung disk.</summary>
    /// <param name="key">Names the call.</param>
    /// <param name="call">If it throws, the answer is the default value.</param>
    /// <param name="waitMax">So it is once the call is this old, and later callers then do not wait at all.</param>
    public Task<T?> Share<T>(object key, Func<T> call, TimeSpan? waitMax = null)
    {
        lock (_shared)
            return (Task<T?>)(_shared.GetValueOrDefault(key) ?? (_shared[key] = OrDefaultAsync(Call(Once))));

        T Once()
        {
            try
            {
                return call();
            }
            finally
            {
                lock (_shared)
                    _shared.Remove(key);
            }
        }

        async Task<T?> OrDefaultAsync(Task<T> running)
        {
            Task bounded = running.WaitAsync(waitMax ?? Timeout.InfiniteTimeSpan, time);
            await bounded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return running.IsCompletedSuccessfully ? await running.ConfigureAwait(false) : default;
        }
    }

    /// <summary>The same for a call without an answer.</summary>
    public Task Share(object key, Action call) => Share(key, () =>
    {
        call();
        return true;
    });

    /// <summary>Starts a call. It costs no timer and wakes no other thread, unless somebody has to wait for it.</summary>
    /// <exception cref="DiskTimeoutException">The disk is stuck.</exception>
    public Task Start(Action call) => Admit(new Task(call, TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>Waits for a call of <see cref="Start"/>.</summary>
    /// <exception cref="TimeoutException">The disk is stuck.</exception>
    public Task WaitAsync(Task call, CancellationToken cancel) => call.WaitAsync(DiskDeadlines.Hung, time, cancel);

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
            _ => answer.TrySetException(Silent()), null, DiskDeadlines.Hung, Timeout.InfiniteTimeSpan);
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

    private TTask Post<TTask>(TTask task)
        where TTask : Task
    {
        Post(() => task.RunSynchronously(TaskScheduler.Default));
        return task;
    }

    private DiskTimeoutException Silent() => new($"{name}: the disk does not respond");

    private TTask Admit<TTask>(TTask task)
        where TTask : Task
    {
        Admit(() => task.RunSynchronously(TaskScheduler.Default));
        return task;
    }

    private LinkedListNode<Action> Admit(Action work)
    {
        lock (_waiting)
        {
            bool isStuck = _running == threadsMax && time.GetElapsedTime(_lastBegun) >= DiskDeadlines.QueueStuck;
            if (isStuck || _waiting.Count >= WaitingMax)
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
            _lastBegun = time.GetTimestamp();
            if (_running++ == 0)
                _busySince = _lastBegun;
            return first.Value;
        }
    }
}
