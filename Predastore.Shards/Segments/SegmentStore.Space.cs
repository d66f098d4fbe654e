using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <content>Free space, by the <see cref="SpaceBudget"/> of the file system.</content>
public sealed partial class SegmentStore
{
    // While there is enough space, ask the file system only once in this many reservations.
    private const int ChecksPerRefresh = 32;

    private SpaceState _space;
    private DiskSpace _lastSpace;
    private int _checksLeft;

    /// <summary>Space that the index can use even on a full disk.</summary>
    public long ReserveBytes => SpaceReserve.BytesIn(_disk, Path.GetDirectoryName(_options.IndexPath)!);

    /// <summary>The result of the last <see cref="RefreshSpace"/>. Takes no lock, so a disk that hangs delays nobody.</summary>
    public SpaceState Space => _space;

    private SpaceBudget Budget => new(_lastSpace);

    /// <summary>Asks the file system how full it is.</summary>
    public SpaceState RefreshSpace()
    {
        lock (_lock)
        {
            _lastSpace = _disk.Space(_options.Directory);
            _checksLeft = ChecksPerRefresh;
            if (!Budget.Allows(SpaceUse.Shards))
                return _space = SpaceState.Full;
            return _space = Budget.Allows(SpaceUse.Garbage) ? SpaceState.Normal : SpaceState.Low;
        }
    }

    /// <summary>Notes that the file system refused room.</summary>
    internal StoreFullException Full(Exception e)
    {
        // Asks again at the next reservation, so that writes resume as soon as something was freed.
        lock (_lock)
            _checksLeft = 0;
        return new StoreFullException(
            $"disk {_options.StorageId} is full: its file system is out of space or inodes, or over its quota", e);
    }

    private void CheckSpace()
    {
        if (_space != SpaceState.Normal || --_checksLeft < 0)
            RefreshSpace();
        if (_space == SpaceState.Full)
            throw new StoreFullException($"disk {_options.StorageId} {Budget.Explain(SpaceUse.Shards)}");
    }
}
