using System.Collections.Concurrent;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// The shards of one storage id: segment files and their index. Invariants:
/// <list type="number">
/// <item>A shard is readable exactly if the index has its row, and a row is written only after its bytes, headers and files were
/// synced; what is acknowledged is both, or can be replayed from the tail of its segment.</item>
/// <item>Room is handed out once. A segment that an earlier run wrote takes no new extents.</item>
/// <item>After a failed sync nothing of that segment is committed any more, and the sync is not tried again.</item>
/// <item>A file is unlinked, and a range punched out, only after no row names it; a range waits for the readers that have it open,
/// a file stays theirs without its name.</item>
/// </list>
/// All members may be called from any thread. <see cref="Commit"/>, <see cref="Delete"/> and the swaps of
/// compaction take turns; give them many requests at once, each call costs its syncs once. They block, on
/// purpose: run them where a thread may wait. Nothing else waits for a sync, except to open a new segment.
/// </summary>
public sealed partial class SegmentStore : IDisposable
{
    /// <summary>Folder of the segment files in the data path.</summary>
    public const string SegmentsFolder = "segments";

    /// <summary>Folder of the index in the data path.</summary>
    public const string IndexFolder = "index";

    private const string SegmentExtension = ".segment";

    private readonly IDisk _disk;
    private readonly WatchedIndex _index;
    private readonly SegmentStoreOptions _options;
    private readonly string _segmentsPath;
    private readonly SequenceFile _sequenceFile;
    private readonly ConcurrentDictionary<uint, Segment> _segments = new();

    // Guards allocation, accounting and reservations. It is held briefly, except to create a segment or reserve blocks.
    private readonly Lock _lock = new();

    // Held by everyone who changes rows, also during the syncs. Taken before the store's lock, never inside it.
    private readonly Lock _indexLock = new();

    // Held while the space of deleted extents is freed, so that this never happens after the store was closed: a rebuilt index might name the file
    // again. Taken before the index lock, never inside it.
    private readonly Lock _freeLock = new();

    // Holds back new direct writes while a commit writes through the page cache. Linux lets the two kinds take turns on a file,
    // so each small write of a batch would wait for the drive. Taken inside the index lock.
    private readonly Lock _directGate = new();

    private readonly Dictionary<ulong, ExtentWriter> _reservations = [];
    private Segment? _active;
    private uint _nextSegment = 1;
    private ulong _nextReservation = 1;
    private ulong _commitSequence;
    private long _shards;
    private volatile string? _failure;
    private volatile bool _failedForSpace;
    private int _disposed;

    private SegmentStore(IDisk disk, IOrderedKv index, SegmentStoreOptions options, DiskHealth? health)
    {
        _disk = disk;
        _index = new WatchedIndex(index, health);
        Health = health ?? new DiskHealth();
        _options = options;
        _sequenceFile = new SequenceFile(disk, options.Directory);
        _segmentsPath = Path.Combine(options.Directory, SegmentsFolder);
        _meter = new SpaceMeter(disk, options.Directory, _lock, CountBytes);
    }

    /// <summary>The health of its disk. A store that was opened without one is always sound.</summary>
    public DiskHealth Health { get; }

    /// <summary>True if the <see cref="Failure"/> is only a lack of space.</summary>
    public bool FailedForSpace => _failedForSpace && _vanished is null;

    /// <summary>Footprint of the committed extents. Takes no lock, so a disk that hangs delays nobody.</summary>
    public long LiveBytes => _segments.Values.Sum(s => s.LiveBytes);

    /// <summary>What the open found; see <see cref="OpenReport"/>.</summary>
    public OpenReport Opened { get; private set; } = new(0, 0, 0, 0);

    /// <summary>Why the index has to be rebuilt, or null: a look-up met a damaged block since the store was opened.</summary>
    public string? IndexDamage => _index.Damage;

    /// <summary>Why the store takes no writes until it is opened anew, or null; its shards can be read all the while.</summary>
    public string? Failure => _failure;

    /// <summary>The number that the next segment gets.</summary>
    public uint NextSegment => Volatile.Read(ref _nextSegment);

    /// <summary>Shards in the index.</summary>
    public long Shards => Interlocked.Read(ref _shards);

    /// <summary>The writer of a live reservation, or null.</summary>
    public ExtentWriter? FindReservation(ulong id)
    {
        lock (_lock)
            return _reservations.GetValueOrDefault(id);
    }

    /// <summary>Numbers for status and metrics. If the file system does not answer, the space is the last known one.</summary>
    public StoreStats Stats()
    {
        lock (_lock)
        {
            var all = _segments.Values;
            var live = all.Sum(s => s.LiveBytes);
            try
            {
                RefreshSpace();
            }
            catch (IOException)
            {
                // The folder may be gone, which LookForFiles reports.
            }

            var kept = (long)(all.Sum(s => s.FreedBytes) * _meter.Holes.Share);
            return new StoreStats(
                _space,
                _lastSpace,
                all.Count,
                all.Count(s => s.Fence is not null),
                live,
                all.Sum(s => s.Tail - SegmentHeader.Bytes - s.FreedBytes) + kept - live,
                _shards,
                _reservations.Count,
                _failure)
            {
                KeptHoleBytes = kept,
                ReclaimableBytes = all.Sum(LastPolicy().ReclaimableBytes) + _meter.UnseenFreedBytes,
                RefusedBytes = _refused.Largest == 0
                    ? default
                    : (_refused.Smallest + PromisedBytes, _refused.Largest + PromisedBytes),
            };
        }
    }

    /// <summary>Closes the files and the index once readers under way have ended. Open reservations are void.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        lock (_compactLock)
        lock (_freeLock)
        lock (_indexLock)
        {
            CloseTail();
            FlushIndex();
            RecordSequence();
            _failure ??= "the store is closed";
            foreach (var segment in _segments.Values)
                segment.Retire(unlink: false);
            _index.Dispose();
        }
    }

    private void ThrowIfFailed()
    {
        ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
        if (_failure is { } cause)
        {
            throw new StoreFailedException($"disk {_options.StorageId} accepts no writes until it is reopened: {cause}")
            {
                NoSpace = FailedForSpace,
            };
        }
    }

    private StoreFailedException Fail(string what, Exception e)
    {
        if (_failure is null)
            _failedForSpace = e is DiskFullException or KvException { Failure: KvFailure.NoSpace };
        _failure ??= $"{what}: {e.Message}";
        return new StoreFailedException($"disk {_options.StorageId}, {what}: {e.Message}", e);
    }

    private string SegmentPath(uint number) => Path.Combine(_segmentsPath, $"{number:x8}{SegmentExtension}");
}
