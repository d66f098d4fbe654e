using System.Diagnostics.CodeAnalysis;

namespace Predastore.Actors.Hosting;

/// <summary>
/// A queue that lets the threads that read it sleep as soon as it is empty. The queues of the library try for a while first. On an idle
/// node that cost more than the messages themselves. Thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Readers may wake after the end, so the collector frees the semaphore")]
internal sealed class ParkingQueue<T>
{
    private readonly Lock _lock = new();
    private readonly Semaphore _wake = new(0, int.MaxValue);
    private readonly Queue<T> _items = new();
    private int _sleeping;
    private bool _ended;

    /// <summary>Adds an item; false after the end.</summary>
    public bool TryAdd(T item)
    {
        lock (_lock)
        {
            if (_ended) return false;
            _items.Enqueue(item);
            if (_sleeping == 0) return true;
            _sleeping--;
        }

        // Wake the reader outside the lock. It often takes this thread's core, and would then spin on the lock.
        _wake.Release();
        return true;
    }

    /// <summary>Takes no more items. What is there can still be read.</summary>
    /// <returns>False if it had ended before.</returns>
    public bool End()
    {
        lock (_lock)
        {
            if (_ended) return false;
            _ended = true;
            if (_sleeping > 0) _wake.Release(_sleeping);
            return true;
        }
    }

    /// <summary>Sleeps until there is an item.</summary>
    /// <returns>False if none will come.</returns>
    public bool Wait()
    {
        while (true)
        {
            lock (_lock)
            {
                if (_items.Count > 0) return true;
                if (_ended) return false;
                _sleeping++;
            }

            _wake.WaitOne();
        }
    }

    /// <summary>Takes the next item if it passes a test.</summary>
    public bool TryTake(Func<T, bool> fits, [MaybeNullWhen(false)] out T item)
    {
        lock (_lock)
        {
            if (_items.TryPeek(out item) && fits(item))
            {
                _items.Dequeue();
                return true;
            }

            item = default;
            return false;
        }
    }
}
