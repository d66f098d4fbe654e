using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>Decides which segment is worth compacting, by one measurement of the disk. Callers hold the store's lock.</summary>
/// <param name="options">The store's limits.</param>
/// <param name="holes">How much of the holes the file system keeps.</param>
/// <param name="space">The measurement.</param>
/// <param name="segmentCount">The number of segments in the store.</param>
internal sealed class CompactionPolicy(SegmentStoreOptions options, KeptHoles holes, DiskSpace space, int segmentCount)
{
    // Even a full disk copies no more than about 30 bytes to free one.
    private const int FullDiskLivePercent = 97;

    private readonly SpaceBudget _budget = new(space);

    private long RoomForCopies => holes.Share > 0 ? _budget.LastResortRoom : _budget.Room(SpaceUse.Maintenance);

    // The less room is left for shards, the less dead space is worth a copy.
    private double LivePercentMax
    {
        get
        {
            double roomPercent = 100.0 * _budget.Room(SpaceUse.Shards) / Math.Max(1, space.TotalBytes);
            return Math.Max(options.CompactBelowLivePercent, FullDiskLivePercent - (2 * roomPercent));
        }
    }

    /// <summary>True if the disk has room for a copy of all that lives in the segment.</summary>
    public bool Fits(Segment segment) => segment.LiveBytes <= RoomForCopies;

    /// <summary>Copying around holes that take no space only saves a file, so it needs a store with many files.</summary>
    public bool IsWorthCompacting(Segment segment)
        => IsMostlyDead(segment, holes.Share)
            || (segmentCount > options.SparseSegmentsMax
                && segment.LiveBytes * 100 < (segment.Tail - SegmentHeader.Bytes) * options.CompactBelowLivePercent);

    /// <summary>The segments that should be emptied, whether or not they fit.</summary>
    public List<Segment> Candidates(IEnumerable<Segment> segments, bool includesFenced)
        => [.. segments.Where(one => IsIdle(one) && (one.Fence is null ? IsWorthCompacting(one) : includesFenced))];

    /// <summary>Of the candidates that fit, a fenced one, or else the one with the smallest live share.</summary>
    public Segment? Choose(IEnumerable<Segment> candidates) => candidates.Where(Fits)
        .OrderBy(one => one.Fence is null ? 1 : 0)
        .ThenBy(one => (double)one.LiveBytes / Math.Max(1, HeldBytes(one, holes.Share)))
        .ThenBy(one => one.Number)
        .FirstOrDefault();

    /// <summary>
    /// The oldest segment that would be worth compacting if the file system had kept its holes. Earlier versions wrote
    /// the oldest.
    /// </summary>
    public Segment? ChooseTrial(IEnumerable<Segment> segments) => segments
        .Where(one => IsIdle(one) && one.Fence is null && Fits(one)
            && one.FreedBytes >= one.Tail / 10 && IsMostlyDead(one, holes.ShareMax))
        .MinBy(one => one.Number);

    /// <summary>What the segment will give back without a further deletion.</summary>
    public long ReclaimableBytes(Segment segment) => IsIdle(segment) && IsWorthCompacting(segment) && Fits(segment)
        ? HeldBytes(segment, holes.Share) - segment.LiveBytes
        : segment.UnpunchedBytes;

    private static bool IsIdle(Segment segment) => segment is { Sealed: true, Reservations: 0, Stuck: false };

    // What the extents of a segment take on the disk, live or dead.
    private static long HeldBytes(Segment segment, double keptShare)
        => segment.Tail - SegmentHeader.Bytes - (long)(segment.FreedBytes * (1 - keptShare));

    private bool IsMostlyDead(Segment segment, double keptShare)
        => segment.LiveBytes * 100 < HeldBytes(segment, keptShare) * LivePercentMax;
}
