using System.Diagnostics;

namespace Predastore.Shards.Disk;

/// <summary>
/// Compacts long runs of deleted rows, in files and in memory, because a cursor steps over each of them. It suspects a sample of
/// the deleted keys, and the places where a cursor was slow. Scattered deletions cost a cursor little, so it leaves them to
/// RocksDB. Any thread names suspects, and one at a time runs the sweep.
/// </summary>
internal sealed class RocksSweep(RocksDb db, Func<SpaceBudget> budget)
{
    // A cursor needs about a microsecond for each deletion, and as much for the row behind it.
    private const ulong RunRowsMin = 2_000;

    // A longer run takes several rounds. The search for its ends cannot be cancelled, so it must be short.
    private const ulong RunRowsMax = 4_000_000;
    private const int DeletionsPerSuspect = 128;
    private const int SuspectsMax = 1024;
    private const int SlowMovesMax = 8;
    private static readonly long WastedTicksMin = Stopwatch.Frequency / 10;

    private static readonly TimeSpan RoundMax = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private readonly List<byte[]> _suspects = [];
    private readonly PriorityQueue<byte[], long> _slowest = new();
    private long _wastedTicks, _lastRoundTicks;

    public bool HasSuspects
    {
        get
        {
            lock (_lock)
                return _suspects.Count + _slowest.Count > 0;
        }
    }

    public void NoteDeleted(byte[] key)
    {
        if (Random.Shared.Next(DeletionsPerSuspect) == 0)
            Suspect(key);
    }

    /// <summary>
    /// Only the slowest moves of a round count. On a hard disk most moves are slow, and each suspect costs seeks.
    /// </summary>
    /// <returns>True if there were enough deletions for a run, and the cursors have lost more time than a round takes.</returns>
    public bool NoteSlowMove(ReadOnlySpan<byte> key, long ticks)
    {
        lock (_lock)
        {
            _slowest.Enqueue(key.ToArray(), ticks);
            if (_slowest.Count > SlowMovesMax)
                _slowest.Dequeue();
            _wastedTicks += ticks;
            return _suspects.Count >= (int)RunRowsMin / DeletionsPerSuspect
                && _wastedTicks >= Math.Max(WastedTicksMin, _lastRoundTicks);
        }
    }

    /// <summary>Looks at the suspects for a limited time. Those that are left wait for the next round.</summary>
    public void Run(Func<bool> isCancelled)
    {
        var start = Stopwatch.GetTimestamp();
        if (HasSuspects && CanHelp())
            Sweep(start, isCancelled);
        lock (_lock)
            (_wastedTicks, _lastRoundTicks) = (0, Stopwatch.GetTimestamp() - start);
    }

    private void Sweep(long start, Func<bool> isCancelled)
    {
        lock (_lock)
        {
            while (_slowest.TryDequeue(out var slow, out _))
                Suspect(slow);
        }

        List<(byte[]? From, byte[]? To)> swept = [];
        while (!isCancelled() && Stopwatch.GetElapsedTime(start) < RoundMax && TakeSuspect() is { } key)
        {
            if (swept.Exists(run => Holds(run.From, run.To, key)))
                continue;
            if (TryFindEnd(key, RunRowsMin, forward: true, out _) && TryFindEnd(key, RunRowsMin, forward: false, out _))
                continue;
            var from = TryFindEnd(key, RunRowsMax, forward: false, out var first) ? first : key;
            var to = !isCancelled() && TryFindEnd(key, RunRowsMax, forward: true, out var last) ? last : key;
            db.Compact(from, to);
            swept.Add((from, to));
        }
    }

    private static bool Holds(byte[]? from, byte[]? to, ReadOnlySpan<byte> key)
        => key.SequenceCompareTo(from) > 0 && (to is null || key.SequenceCompareTo(to) < 0);

    private void Suspect(byte[] key)
    {
        lock (_lock)
        {
            if (_suspects.Count < SuspectsMax)
                _suspects.Add(key);
            else
                _suspects[Random.Shared.Next(SuspectsMax)] = key;
        }
    }

    private bool CanHelp()
    {
        try
        {
            // A compaction that fills the disk would stop all writes.
            return !db.HasOldView && budget().AllowsCompaction(2 * db.Number("rocksdb.live-sst-files-size"));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private byte[]? TakeSuspect()
    {
        lock (_lock)
        {
            if (_suspects is not [.., var key])
                return null;
            _suspects.RemoveAt(_suspects.Count - 1);
            return key;
        }
    }

    // Finds the nearest live key beside the given one, or null at the end of the database. False if too many rows lie between.
    private bool TryFindEnd(byte[] key, ulong rowsMax, bool forward, out byte[]? end)
    {
        using var options = RocksReadOptions.SkippingAtMost(rowsMax);
        using var iterator = new RocksIterator(db, options);
        if (forward)
            iterator.Seek(key);
        else
            iterator.SeekForPrev(key);
        Action step = forward ? iterator.Next : iterator.Prev;
        if (iterator.Valid && iterator.Key.SequenceEqual(key))
            step();
        end = iterator.Valid ? iterator.Key.ToArray() : null;
        if (iterator.Error() is not { } error)
            return true;

        // Leave damage to the readers, who report it.
        end = key;
        return !error.Message.Contains("incomplete", StringComparison.OrdinalIgnoreCase);
    }
}
