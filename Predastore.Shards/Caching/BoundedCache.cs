using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace Predastore.Shards.Caching;

/// <summary>
/// A cache that makes room by dropping its oldest entries. An entry that was read since its last turn stays for another turn.
/// What is dropped follows from the order of the calls alone, so the simulation can run it. Thread-safe; reads take no lock.
/// </summary>
/// <param name="capacity">Entries that it keeps, or the sum of their weights.</param>
/// <param name="comparer">Compares keys; null for their own equality.</param>
public sealed class BoundedCache<TKey, TValue>(int capacity, IEqualityComparer<TKey>? comparer = null)
    where TKey : notnull
{
    private readonly ConcurrentDictionary<TKey, Entry> _entries = new(comparer);
    private readonly LinkedList<TKey> _turns = [];
    private readonly Lock _lock = new();
    private long _weight;

    /// <summary>Entries that it has now.</summary>
    public int Count => _turns.Count;

    /// <summary>Finds the value of a key.</summary>
    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value)
        => Read(_entries.TryGetValue(key, out Entry? entry) ? entry : null, out value);

    /// <summary>Finds a value by another form of its key, which the comparer must know.</summary>
    public bool TryGetBy<TOther>(TOther key, [MaybeNullWhen(false)] out TValue value)
        where TOther : notnull, allows ref struct
        => Read(_entries.GetAlternateLookup<TOther>().TryGetValue(key, out Entry? entry) ? entry : null, out value);

    /// <summary>The value of a key. If there is none, one caller makes it under the lock, so that must be quick.</summary>
    public TValue GetOrAdd<TState>(TKey key, Func<TState, TValue> make, TState state)
    {
        if (TryGet(key, out TValue? value))
            return value;
        lock (_lock)
        {
            if (!TryGet(key, out value))
                Set(key, value = make(state));
            return value;
        }
    }

    /// <summary>Adds or replaces the value of a key.</summary>
    public void Set(TKey key, TValue value, int weight = 1)
    {
        lock (_lock)
        {
            // Readers find the old entry until the new one is there.
            if (_entries.TryGetValue(key, out Entry? old))
                Unlist(old);
            MakeRoom(weight);
            _entries[key] = new Entry(value, weight, _turns.AddLast(key)) { IsUsed = old is not null };
            _weight += weight;
        }
    }

    /// <summary>Drops the value of a key, if there is one.</summary>
    public void Remove(TKey key)
    {
        lock (_lock)
        {
            if (_entries.TryRemove(key, out Entry? entry))
                Unlist(entry);
        }
    }

    /// <summary>Drops all values.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            _entries.Clear();
            _turns.Clear();
            _weight = 0;
        }
    }

    private static bool Read(Entry? entry, [MaybeNullWhen(false)] out TValue value)
    {
        // Only the first read writes, so that cores can share a busy entry.
        if (entry is { IsUsed: false })
            entry.IsUsed = true;
        value = entry is null ? default : entry.Value;
        return entry is not null;
    }

    private void MakeRoom(int weight)
    {
        // Readers may mark entries as fast as this loop spares them, so it spares each only once.
        for (int spared = 0; _weight + weight > capacity && _turns.First is { } turn;)
        {
            Entry oldest = _entries[turn.Value];
            if (oldest.IsUsed && spared++ < _turns.Count)
            {
                oldest.IsUsed = false;
                _turns.Remove(turn);
                _turns.AddLast(turn);
            }
            else
            {
                Remove(turn.Value);
            }
        }
    }

    private void Unlist(Entry entry)
    {
        _turns.Remove(entry.Turn);
        _weight -= entry.Weight;
    }

    private sealed record Entry(TValue Value, int Weight, LinkedListNode<TKey> Turn)
    {
        public bool IsUsed { get; set; }
    }
}
