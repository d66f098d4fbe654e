using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// One open segment file. The fields of allocation are guarded by the store's lock; readers are counted here, because dead
/// ranges are punched out, and a retired file is closed, only when no reader is left.
/// </summary>
internal sealed class Segment
{
    // Keep at most this many dead ranges in memory. Compaction frees the others.
    private const int PendingPunchesMax = 1 << 16;

    // A punch holds up the writes to its file, so do not join ranges beyond this.
    private const long JoinedBytesMax = 8 << 20;
    private const long BlockBytes = 4096;

    private readonly IDisk _disk;
    private readonly Lock _sync = new();
    private readonly List<(long Offset, long Length)> _pendingPunches = [];
    private readonly List<(long Offset, long Length)> _postponed = [];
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

    /// <summary>Dead bytes whose blocks the file system has got back since the store was opened.</summary>
    public long FreedBytes => Volatile.Read(ref _freedBytes);

    /// <summary>Dead bytes whose holes wait for a reader, or for the next compaction step.</summary>
    public long UnpunchedBytes
    {
        get
        {
            lock (_sync)
                return _postponed.Sum(range => range.Length) + _pendingPunches.Sum(range => range.Length);
        }
    }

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

    /// <summary>Begins a use of the file; false once it is retired.</summary>
    public bool TryAcquire()
    {
        lock (_sync)
        {
            if (_retired)
                return false;
            _users++;
            return true;
        }
    }

    public void Release()
    {
        List<(long, long)>? punches = null;
        lock (_sync)
        {
            if (--_users > 0)
                return;
            if (!_retired && _pendingPunches.Count > 0)
            {
                punches = [.. _pendingPunches];
                _pendingPunches.Clear();
                _users++;
            }
        }
        if (punches is not null)
        {
            foreach (var (offset, length) in punches)
                TryPunch(offset, length);
            Release();
            return;
        }
        CloseIfUnused();
    }

    /// <summary>Gives a dead range back to the file system, once the readers under way have closed.</summary>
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
            if (_users > 0)
            {
                if (_pendingPunches.Count < PendingPunchesMax)
                    _pendingPunches.Add((offset, length));
                return;
            }
            _users++;
        }
        TryPunch(offset, length);
        Release();
    }

    /// <summary>Punches the ranges that were left for later, neighbours together.</summary>
    public void PunchPostponed()
    {
        List<(long, long)> ranges;
        lock (_sync)
        {
            ranges = [.. _postponed];
            _postponed.Clear();
        }
        foreach (var (offset, length) in Joined(ranges))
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
