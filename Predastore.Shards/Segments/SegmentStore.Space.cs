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
    private readonly SpaceMeter _meter;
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
        writer => Math.Clamp(writer.AdmittedBytes - writer.AllocatedBytes, 0, PromisedBytesMax));

    /// <summary>Asks the file system how full it is.</summary>
    public SpaceState RefreshSpace()
    {
        lock (_lock)
        {
            _lastSpace = _meter.Measure();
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

    /// <summary>Admits more of a shard that outgrows its size hint. After a refusal it may wait for room, and ask again.</summary>
    /// <param name="writer">The shard.</param>
    /// <param name="bytes">The length that it is about to reach.</param>
    /// <exception cref="StoreFullException">The disk is full.</exception>
    public void Admit(ExtentWriter writer, long bytes)
    {
        lock (_lock)
        {
            // Nobody knows how long the shard gets. Asking for a quarter more keeps both the waits and the evicted history small.
            long next = Math.Max(_options.FirstStepBytes, bytes / 4);
            if (RefreshSpace() == SpaceState.Full)
            {
                _refused.Refuse(ShardsHere(writer.Request) * _options.FirstStepBytes);
                throw Refusal(writer.Request with { SizeHint = next, IsAnnounced = false });
            }
            _refused.Accept(ShardsHere(writer.Request) * next);
            writer.AdmittedBytes = bytes + _options.FirstStepBytes;
        }
    }

    private SegmentBytes CountBytes()
    {
        var all = _segments.Values;
        long ahead = _active is { Sealed: false } active ? active.AllocatedEnd - active.Tail : 0;
        long unwritten = _reservations.Values.Sum(writer => Math.Max(0, writer.AllocatedBytes - writer.Written));
        return new(all.Sum(s => s.Tail - s.FreedBytes) + ahead, unwritten + ahead, all.Sum(s => s.FreedBytes));
    }

    // A shard that will not fit is refused at its start, because only then can its upload choose another disk.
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
        if (!Budget.Allows(writer.Written < writer.AdmittedBytes ? SpaceUse.Metadata : SpaceUse.Shards))
            throw Refusal(writer.Request with { SizeHint = Math.Max(writer.AdmittedBytes, writer.Written + StepOf(writer)) });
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
        if (!request.IsAnnounced)
            _refused.Refuse(ShardsHere(request) * request.SizeHint);
        string size = _space == SpaceState.Full ? "" : $"lacks room for a shard of {request.SizeHint} bytes; it ";
        return new StoreFullException($"disk {_options.StorageId} {size}{Budget.Explain(SpaceUse.Shards)}");
    }
}
