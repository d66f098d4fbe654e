using Predastore.Actors.Hosting;

namespace Predastore.Actors.Raft;

/// <summary>A thread for calls to one disk, started by the first of them. Thread-safe.</summary>
internal sealed class SerialThread(string name) : IDisposable
{
    private readonly ParkingQueue<Task> _queue = new();
    private readonly Lock _lock = new();
    private bool _hasThread;

    /// <summary>Runs work behind all earlier work.</summary>
    public Task Start(Action work)
    {
        lock (_lock)
        {
            // If the process cannot start a thread now, the next call tries again.
            if (!_hasThread)
                new Thread(Serve) { IsBackground = true, Name = name }.Start();
            _hasThread = true;
        }

        var task = new Task(work);
        // Files must be closed even after the end.
        if (!_queue.TryAdd(task))
            task.RunSynchronously(TaskScheduler.Default);
        return task;
    }

    public void Dispose() => _queue.End();

    private void Serve()
    {
        while (_queue.Wait())
        {
            while (_queue.TryTake(static _ => true, out Task? task))
                task.RunSynchronously(TaskScheduler.Default);
        }
    }
}
