using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>
/// A figure that takes a call to a disk. If the disk is slow, callers get the previous figure, so that the status and the metrics
/// respond when they are needed most. One call runs at a time. Thread-safe.
/// </summary>
internal sealed class LatestAnswer<T>(DiskQueue threads, Func<T> ask)
    where T : class
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromMilliseconds(100);

    private readonly object _lock = new();
    private T _latest = ask();
    private long? _askedAt;

    public T Get()
    {
        lock (_lock)
        {
            if (_askedAt is null)
            {
                threads.Post(Refresh);
                _askedAt = TimeProvider.System.GetTimestamp();
            }

            if (WaitMax - TimeProvider.System.GetElapsedTime(_askedAt.Value) is { Ticks: > 0 } left)
                Monitor.Wait(_lock, left);
            return _latest;
        }
    }

    private void Refresh()
    {
        T? answer = null;
        try
        {
            answer = ask();
        }
        finally
        {
            lock (_lock)
            {
                (_latest, _askedAt) = (answer ?? _latest, null);
                Monitor.PulseAll(_lock);
            }
        }
    }
}
