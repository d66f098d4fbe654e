using System.Diagnostics.CodeAnalysis;

namespace Predastore.Actors.Hosting;

/// <summary>
/// A queue that lets the threads that read it sleep as soon as it is empty. The queues of the library try for a while first. On an idle
/// node that cost more than the messages themselves. Thread-safe.
/// </summary>
internal sealed class ParkingQueue<T>
{
    private readonly Lock _lock = new();
    private readonly Wakeups _wake = new();
    private readonly Queue<T> _items = new();
    private int _sleeping;
    private bool _ended;

    /// <summary>Adds an item; false after the end.</summary>
    /// <param name="item">The item.</param>
    /// <param name="wake">False if the caller takes the item itself, or calls <see cref="Wake"/> later.</param>
    public bool TryAdd(T item, bool wake = true)
    {
        lock (_lock)
        {
            if (_ended) return false;
            _items.Enqueue(item);
        }

        if (wake) Wake();
        return true;
    }

    /// <summary>Wakes a reader if there is an item.</summary>
    public void Wake()
    {
        lock (_lock)
        {
            if (_sleeping == 0 || _items.Count == 0) return;
            _sleeping--;
        }

        // Wake the reader outside the lock. It often takes this thread's core, and would then spin on the lock.
        _wake.Release();
    }

    /// <summary>Takes no more items. What is there can still be read.</summary>
    /// <returns>False if it had ended before.</returns>
    public bool End()
    {
        lock (_lock)
        {
            if (_ended) return false;
            _ended = true;
            for (; _sleeping > 0; _sleeping--) _wake.Release();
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

            _wake.Wait();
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
