using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <content>Free space, by the <see cref="SpaceBudget"/> of the file system.</content>
public sealed partial class SegmentStore
{
    // While there is enough space, ask the file system only once in this many reservations.
    private const int ChecksPerRefresh = 32;

    // A client may announce gigabytes and then send nothing, which must not keep all others out.
    private const long PromisedBytesMax = 64 << 20;

    private readonly RefusedShards _refused = new();
    private SpaceState _space;
    private DiskSpace _lastSpace;
    private int _checksLeft;

    /// <summary>Space that the index can use even on a full disk.</summary>
    public long ReserveBytes => SpaceReserve.BytesIn(_disk, Path.GetDirectoryName(_options.IndexPath)!);

    /// <summary>The result of the last <see cref="RefreshSpace"/>. Takes no lock, so a disk that hangs delays nobody.</summary>
    public SpaceState Space => _space;

    private SpaceBudget Budget => new(_lastSpace);

    // What the shards that are being written have yet to allocate.
    private long PromisedBytes => _reservations.Values.Sum(
        writer => Math.Clamp(writer.Request.SizeHint - writer.AllocatedBytes, 0, PromisedBytesMax));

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

    // A shard that will not fit is refused at its start, because only then can its upload wait for room.
    private void AdmitShard(long sizeHint)
    {
        if (_space != SpaceState.Normal || --_checksLeft < 0 || !HasRoomFor(sizeHint))
            RefreshSpace();
        if (_space == SpaceState.Full || !HasRoomFor(sizeHint))
            throw Refusal(sizeHint);
        _refused.Accept(sizeHint);
    }

    private void AdmitGrowth(ExtentWriter writer)
    {
        if (_space != SpaceState.Normal || --_checksLeft < 0)
            RefreshSpace();
        if (!Budget.Allows(writer.Written < writer.Request.SizeHint ? SpaceUse.Metadata : SpaceUse.Shards))
            throw Refusal(writer.Request.SizeHint);
    }

    private bool HasRoomFor(long sizeHint)
    {
        long room = Budget.Room(SpaceUse.Shards) - Math.Max(0, sizeHint - _options.FirstStepBytes);
        return room >= _reservations.Count * PromisedBytesMax || room >= PromisedBytes;
    }

    private StoreFullException Refusal(long sizeHint)
    {
        _refused.Refuse(sizeHint);
        return new StoreFullException($"disk {_options.StorageId} {Budget.Explain(SpaceUse.Shards)}");
    }
}
