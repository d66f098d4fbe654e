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

    private int Directories => Math.Max(1, _lastSpace.DataDirectories);

    // What the shards that are being written have yet to allocate. Other directories on the file system have about as many.
    private long PromisedBytes => Directories * _reservations.Values.Sum(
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
    private void AdmitShard(in ExtentRequest request)
    {
        if (_space != SpaceState.Normal || --_checksLeft < 0 || WillGrow(request) || !HasRoomFor(request))
            RefreshSpace();
        if (_space == SpaceState.Full || !HasRoomFor(request))
            throw Refusal(request);
        _refused.Accept(ShardsHere(request) * request.SizeHint);
    }

    // Such a shard can be refused halfway, so it needs a fresh measurement: another program may have filled the disk.
    private bool WillGrow(in ExtentRequest request)
        => request.SizeHint < 0 || Fit(_options.FirstStepBytes, request.SizeHint) < request.SizeHint;

    private void AdmitGrowth(ExtentWriter writer)
    {
        if (_space != SpaceState.Normal || --_checksLeft < 0)
            RefreshSpace();
        if (!Budget.Allows(writer.Written < writer.Request.SizeHint ? SpaceUse.Metadata : SpaceUse.Shards))
            throw Refusal(writer.Request);
    }

    // How many shards of the object this file system may get.
    private int ShardsHere(in ExtentRequest request) => Math.Clamp(request.K + request.M, 1, Directories);

    private bool HasRoomFor(in ExtentRequest request)
    {
        long later = ShardsHere(request) * Math.Max(0, request.SizeHint - _options.FirstStepBytes);
        long room = Budget.Room(SpaceUse.Shards) - later;
        return room >= Directories * _reservations.Count * PromisedBytesMax || room >= PromisedBytes;
    }

    private StoreFullException Refusal(in ExtentRequest request)
    {
        _refused.Refuse(ShardsHere(request) * request.SizeHint);
        string size = _space == SpaceState.Full ? "" : $"lacks room for a shard of {request.SizeHint} bytes; it ";
        return new StoreFullException($"disk {_options.StorageId} {size}{Budget.Explain(SpaceUse.Shards)}");
    }
}
