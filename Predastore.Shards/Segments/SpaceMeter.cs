using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// Measures the file system of a store, and trusts no call to have had its effect. A copy-on-write file system reports writes and
/// deletions only at its next commit, up to 30 seconds later, and uploads would use up all reserves meanwhile. The meter knows
/// such a file system because allocations leave its free space unchanged. It then subtracts the allocations itself, and syncs the
/// file system to see the deletions. Callers hold the store's lock, except where a member says otherwise.
/// </summary>
/// <param name="disk">The store's disk.</param>
/// <param name="directory">The store's directory.</param>
/// <param name="storeLock">The store's lock.</param>
/// <param name="count">Counts the segments, under that lock.</param>
internal sealed class SpaceMeter(IDisk disk, string directory, Lock storeLock, Func<SegmentBytes> count)
{
    // Another program may free exactly what one allocation takes, but not several times in a row.
    private const int UnseenAllocationsMin = 3;
    private const long VisibleBytesMin = 256 << 10;

    // With enough free space, sync no more often than btrfs commits by itself.
    private const int StepsPerSync = 6;

    private Reading? _settled;
    private long _allocatedBytes, _reportedFreeBytes;
    private int _unseenAllocations, _steps;

    public KeptHoles Holes { get; } = new();

    /// <summary>True once the file system is known to report changes late.</summary>
    public bool IsLate { get; private set; }

    /// <summary>What the store has freed, and <see cref="Measure"/> does not show yet.</summary>
    public long UnseenFreedBytes
        => IsLate && _settled is { } settled ? Math.Max(0, settled.Segments.Taken + _allocatedBytes - count().Taken) : 0;

    public DiskSpace Measure()
    {
        DiskSpace space = disk.Space(directory);
        _reportedFreeBytes = space.FreeBytes;
        if (space.FreesWholeExtents && !IsLate)
        {
            Holes.Expect();
            BecomeLate(space);
        }

        if (!IsLate || _settled is not { } settled)
            return space;

        // Other directories on the file system have allocated about as much.
        long unseen = Math.Max(1, space.DataDirectories) * (settled.Segments.Unwritten + _allocatedBytes);
        return space with { FreeBytes = Math.Clamp(settled.Space.FreeBytes - unseen, 0, space.FreeBytes) };
    }

    /// <summary>Extends a segment file. Call <see cref="Measure"/> first.</summary>
    /// <exception cref="DiskFullException">The file system refuses it.</exception>
    public void Allocate(IDiskFile file, long offset, long length)
    {
        // Shards that shared a preallocated extent could only be freed together.
        if (IsLate)
            file.SetLength(offset + length);
        else
            file.Allocate(offset, length);
        _allocatedBytes += length;
        if (IsLate || length < VisibleBytesMin)
            return;
        DiskSpace space = disk.Space(directory);
        if (space.FreeBytes != _reportedFreeBytes)
            (_unseenAllocations, _allocatedBytes) = (0, 0);
        else if (++_unseenAllocations >= UnseenAllocationsMin)
            BecomeLate(space);
    }

    /// <summary>Catches up with the file system before a step of compaction. Call it without the lock.</summary>
    public void Settle(SpaceState state)
    {
        bool syncs;
        lock (storeLock)
        {
            if (!IsLate && state == SpaceState.Normal && !Holes.IsProven)
                return;
            syncs = IsLate && (_allocatedBytes > 0 || count().Taken != _settled?.Segments.Taken);
            if (syncs && state == SpaceState.Normal && ++_steps < StepsPerSync)
                return;
        }

        Read(syncs);
    }

    /// <summary>Ends compaction's read of a segment, and measures what its removal frees. Call it without the lock.</summary>
    public void Release(Segment source, bool isTrial)
    {
        bool isMeasured = source is { IsRetired: true, FreedBytes: > 0 } && (isTrial || Holes.Share > 0);
        long before;
        try
        {
            before = isMeasured ? Read(syncs: true) - (source.Tail - source.FreedBytes) : 0;
        }
        finally
        {
            source.Release(Segment.AllExtents);
        }

        // A download may keep the file open.
        if (!isMeasured || !source.IsClosed)
            return;
        long after = Read(syncs: true);
        lock (storeLock)
            Holes.Learn(before - after, source.FreedBytes, source.Tail);
    }

    private void BecomeLate(DiskSpace space)
    {
        IsLate = true;
        SegmentBytes segments = count();
        Take(space, segments with { Taken = segments.Taken - _allocatedBytes, Unwritten = 0 }, allocatedBytes: 0);
    }

    // Returns the used bytes that the segments do not explain.
    private long Read(bool syncs)
    {
        SegmentBytes segments;
        long allocated;
        lock (storeLock)
            (segments, allocated) = (count(), _allocatedBytes);
        if (syncs)
            disk.SyncFileSystem(directory);
        DiskSpace space = disk.Space(directory);
        lock (storeLock)
            return Take(space, segments, allocated);
    }

    private long Take(DiskSpace space, SegmentBytes segments, long allocatedBytes)
    {
        (_settled, _allocatedBytes, _steps) = (new(space, segments), Math.Max(0, _allocatedBytes - allocatedBytes), 0);
        long unexplained = space.UsedBytes - segments.Taken + (IsLate ? segments.Unwritten : 0);
        Holes.Limit(unexplained - space.MetadataBytes, segments.Holes);
        return unexplained;
    }

    private sealed record Reading(DiskSpace Space, SegmentBytes Segments);
}
