using Predastore.Actors.Hosting;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>A thread for calls to one disk, started by the first of them. Thread-safe.</summary>
internal sealed class MirrorThread(string name) : IDisposable
{
    private readonly ParkingQueue<Task> _queue = new();
    private int _hasThread;

    /// <summary>Runs work behind all earlier work.</summary>
    public Task Start(Action work)
    {
        if (Interlocked.Exchange(ref _hasThread, 1) == 0)
            new Thread(Serve) { IsBackground = true, Name = name }.Start();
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
