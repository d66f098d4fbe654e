using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// One open segment file. The fields of allocation are guarded by the store's lock; readers are counted here. A dead
/// range is punched out only when nobody reads that range, and a retired file is closed only when no reader is left.
/// </summary>
internal sealed class Segment
{
    /// <summary>In place of the offset of an extent: the reader may read any extent of the file.</summary>
    public const long AllExtents = -1;

    // Keep at most this many dead ranges in memory. Compaction frees the others.
    private const int PendingPunchesMax = 1 << 16;

    // A punch holds up the writes to its file, so do not join ranges beyond this.
    private const long JoinedBytesMax = 8 << 20;
    private const long BlockBytes = 4096;

    private readonly IDisk _disk;
    private readonly Lock _sync = new();
    private readonly List<(long Offset, long Length)> _pendingPunches = [];
    private readonly List<(long Offset, long Length)> _postponed = [];

    // The number of readers by the offset of their extent.
    private readonly Dictionary<long, int> _readers = [];
    private long _freedBytes;
    private int _users;
    private bool _retired;

    public Segment(IDisk disk, uint number, string path, IDiskFile file)
    {
        _disk = disk;
        Number = number;
        Path = path;
        File = file;
    }

    /// <summary>Held while the file is synced. Taken before the store's lock.</summary>
    public Lock Syncing { get; } = new();

    public uint Number { get; }

    public string Path { get; }

    public IDiskFile File { get; }

    /// <summary>End of the last room handed out. Guarded by the store's lock.</summary>
    public long Tail { get; set; }

    /// <summary>End of the blocks reserved from the file system. Guarded by the store's lock.</summary>
    public long AllocatedEnd { get; set; }

    /// <summary>Footprint of committed extents. Guarded by the store's lock.</summary>
    public long LiveBytes { get; set; }

    /// <summary>Dead bytes that are punched out; see <see cref="KeptHoles"/>. Set only while the store opens.</summary>
    public long FreedBytes
    {
        get => Volatile.Read(ref _freedBytes);
        set => _freedBytes = value;
    }

    /// <summary>Dead bytes whose holes wait for a reader, or for the next compaction step.</summary>
    public long UnpunchedBytes
    {
        get
        {
            lock (_sync)
                return _postponed.Sum(range => range.Length) + _pendingPunches.Sum(range => range.Length);
        }
    }

    /// <summary>True once the file takes no new readers.</summary>
    public bool IsRetired => Volatile.Read(ref _retired);

    /// <summary>True once the last reader of a retired file has left.</summary>
    public bool IsClosed => Volatile.Read(ref _users) < 0;

    /// <summary>True if the end of a read may punch a hole, or close the file.</summary>
    public bool WaitsForReaders => _retired || _pendingPunches.Count > 0;

    /// <summary>Rooms handed out whose fate is open. Guarded by the store's lock.</summary>
    public int Reservations { get; set; }

    /// <summary>Takes no more extents. Guarded by the store's lock.</summary>
    public bool Sealed { get; set; }

    /// <summary>Compaction could not empty it; tried again after something in it was deleted. Guarded by the store's lock.</summary>
    public bool Stuck { get; set; }

    private volatile string? _fence;

    /// <summary>Why nothing new in it can be trusted, or null.</summary>
    public string? Fence => _fence;

    public void SetFence(string cause)
    {
        _fence ??= cause;
        Sealed = true;
    }

    public void ThrowIfFenced()
    {
        if (_fence is { } cause)
            throw new SegmentFencedException($"segment {Number:x8} accepts no more writes: {cause}");
    }

    /// <summary>Begins a read of the extent at this offset; false once the file is retired.</summary>
    public bool TryAcquire(long extent)
    {
        lock (_sync)
        {
            if (_retired)
                return false;
            _users++;
            _readers[extent] = _readers.GetValueOrDefault(extent) + 1;
            return true;
        }
    }

    /// <summary>Ends a read, and punches the holes that waited only for it.</summary>
    public void Release(long extent)
    {
        (long, long)[] punches = [];
        lock (_sync)
        {
            if (--_readers[extent] == 0)
                _readers.Remove(extent);
            if (_pendingPunches.Count > 0 && !_readers.ContainsKey(extent) && !_readers.ContainsKey(AllExtents))
            {
                punches = [.. _pendingPunches.Where(range => !HasReader(range.Offset, range.Length))];
                _pendingPunches.RemoveAll(range => !HasReader(range.Offset, range.Length));
            }
        }
        foreach (var (offset, length) in punches)
            TryPunch(offset, length);
        EndUse();
    }

    /// <summary>Gives a dead range back to the file system, once the readers of its extents have closed.</summary>
    /// <param name="offset">Its start.</param>
    /// <param name="length">Its bytes.</param>
    /// <param name="later">True to leave it to <see cref="PunchPostponed"/>.</param>
    public void Punch(long offset, long length, bool later = false)
    {
        lock (_sync)
        {
            if (_retired)
                return;
            if (later && _postponed.Count < PendingPunchesMax)
            {
                _postponed.Add((offset, length));
                return;
            }
            if (HasReader(offset, length))
            {
                if (_pendingPunches.Count < PendingPunchesMax)
                    _pendingPunches.Add((offset, length));
                return;
            }
            _users++;
        }
        TryPunch(offset, length);
        EndUse();
    }

    /// <summary>Punches the ranges that were left for later, neighbours together.</summary>
    public void PunchPostponed()
    {
        ILookup<bool, (long, long)> byHasReader;
        lock (_sync)
        {
            byHasReader = _postponed.ToLookup(range => HasReader(range.Offset, range.Length));
            _postponed.Clear();
        }
        // A range with a reader would delay the neighbours that it is joined with.
        foreach (var (offset, length) in Joined([.. byHasReader[false]]).Concat(byHasReader[true]))
            Punch(offset, length);
    }

    /// <summary>Unlinks the file if asked, and closes it when its last user has left.</summary>
    public void Retire(bool unlink)
    {
        lock (_sync)
        {
            if (_retired)
                return;
            _retired = true;
            _pendingPunches.Clear();
        }
        // Delete the file now and not after the last reader: by then the store may have been reopened with a rebuilt index that names this file
        // again.
        if (unlink)
            TryUnlink();
        CloseIfUnused();
    }

    private static List<(long Offset, long Length)> Joined(List<(long, long)> ranges)
    {
        var joined = new List<(long Offset, long Length)>();
        foreach (var (offset, length) in ranges.Order())
        {
            if (joined is [.., var last] && last.Offset + last.Length == offset && last.Length + length <= JoinedBytesMax)
                joined[^1] = (last.Offset, last.Length + length);
            else
                joined.Add((offset, length));
        }
        return joined;
    }

    // Extents die as a whole, so a dead range contains the start of every extent that it overlaps.
    private bool HasReader(long offset, long length)
        => _readers.Keys.Any(extent => extent == AllExtents || (extent >= offset && extent < offset + length));

    private void EndUse()
    {
        lock (_sync)
            _users--;
        CloseIfUnused();
    }

    private void TryUnlink()
    {
        try
        {
            _disk.DeleteFile(Path);
        }
        catch (IOException)
        {
            // Ignore the error. No row names the file any more, so the next open deletes it.
        }
    }

    private void CloseIfUnused()
    {
        lock (_sync)
        {
            if (!_retired || _users != 0)
                return;
            _users = int.MinValue;
        }
        File.Dispose();
    }

    private void TryPunch(long offset, long length)
    {
        try
        {
            // Blocks that were reserved beyond the tail never counted as dead.
            if (File.PunchHole(offset, length) && offset < Tail)
            {
                long blocks = ((offset + length) / BlockBytes) - ((offset + BlockBytes - 1) / BlockBytes);
                Interlocked.Add(ref _freedBytes, Math.Max(0, blocks) * BlockBytes);
            }
        }
        catch (IOException)
        {
            // The range stays dead and allocated until compaction; no data depends on it.
        }
    }
}
