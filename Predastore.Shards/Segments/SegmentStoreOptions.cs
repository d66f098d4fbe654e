namespace Predastore.Shards.Segments;

/// <summary>Which disk a store is, and its limits.</summary>
/// <param name="Directory">The data path of the storage id; segments and index are made below it.</param>
/// <param name="ClusterId">The cluster.</param>
/// <param name="StorageId">The storage id.</param>
/// <param name="DiskUuid">From the identity file.</param>
public sealed record SegmentStoreOptions(string Directory, Guid ClusterId, uint StorageId, Guid DiskUuid)
{
    private const long SegmentBytesLowest = 64L << 20;
    private const long SegmentBytesHighest = 4L << 30;
    private const long SegmentBytesOfTinyDisk = 1L << 20;
    private const int SegmentsPerDisk = 256;
    private const int SegmentsPerSmallDisk = 128;
    private const int StepsPerSegment = 4;

    /// <summary>
    /// True to acknowledge a commit only while the identity file, the index and the segments are still at their paths.
    /// The directory must then exist already.
    /// </summary>
    public bool WatchesFolder { get; init; }

    /// <summary>
    /// True once small shards may be committed without a sync of the index. Programs before that feature would lose them after a power cut.
    /// </summary>
    public Func<bool> MayReplayTail { get; init; } = static () => false;

    /// <summary>True once the same holds for large shards, and for shards with several extents.</summary>
    public Func<bool> MayReplayLargeShards { get; init; } = static () => false;

    /// <summary>True once the store may keep the totals of its segments in the index.</summary>
    public Func<bool> MayStoreTotals { get; init; } = static () => false;

    /// <summary>True once the store may keep a <see cref="SequenceFile"/>.</summary>
    public Func<bool> MayRecordSequence { get; init; } = static () => false;

    /// <summary>False to write all shards through the page cache.</summary>
    public bool DirectWrites { get; init; } = true;

    /// <summary>An index with no more shards is compared with its totals at every open, which finds a lost table.</summary>
    public long CountedShardsMax { get; init; } = 100_000;

    /// <summary>Where the index is, if not in <see cref="Directory"/>; see <see cref="IndexPlace"/>.</summary>
    public string? IndexDirectory { get; init; }

    internal string IndexPath => IndexDirectory ?? Path.Combine(Directory, SegmentStore.IndexFolder);

    /// <summary>Sealed bytes in one extent at most; a longer shard has several.</summary>
    public long ExtentBytesMax { get; init; } = 256L << 20;

    /// <summary>A segment is closed before it grows past this, in bytes; see <see cref="SizedFor"/>.</summary>
    public long SegmentBytesMax { get; init; } = SegmentBytesHighest;

    /// <summary>
    /// Room given to a shard at first, in bytes; less if its declared size is less. Later steps double what it has written, so
    /// that an upload which stalls holds at most about as much unused room as it sent.
    /// </summary>
    public long FirstStepBytes { get; init; } = 4L << 20;

    /// <summary>Largest later step, in bytes.</summary>
    public long StepBytesMax { get; init; } = 64L << 20;

    /// <summary>Blocks are reserved this far ahead of the last extent, in bytes; 0 reserves only what is needed.</summary>
    public long PreallocateBytes { get; init; } = 8L << 20;

    /// <summary>Dead ranges shorter than this are left to compaction instead of being punched out, in bytes.</summary>
    public long PunchBytesMin { get; init; } = 16L << 10;

    /// <summary>
    /// True to leave the holes of deleted shards to the next step of compaction while space is plenty. Neighbours then share one call.
    /// </summary>
    public bool PunchesWait { get; init; }

    /// <summary>While the store has no more segments than this, their holes do not count as dead.</summary>
    public int SparseSegmentsMax { get; init; }

    /// <summary>Segments with a smaller live share are compacted, in percent.</summary>
    public int CompactBelowLivePercent { get; init; } = 70;

    /// <summary>Shards being written at once, at most.</summary>
    public int ReservationsMax { get; init; } = 4096;

    /// <summary>
    /// The same options for a disk of <paramref name="diskBytes"/>. A small disk gets small segments: it would never fill a large one, so that one
    /// would never be compacted, and its live extents would not fit on the disk twice. Several steps fit into a segment, because otherwise a long
    /// shard would close a segment with each step.
    /// </summary>
    public SegmentStoreOptions SizedFor(long diskBytes)
    {
        var segment = Math.Clamp(diskBytes / SegmentsPerDisk, SegmentBytesLowest, SegmentBytesHighest);
        segment = Math.Clamp(diskBytes / SegmentsPerSmallDisk, SegmentBytesOfTinyDisk, segment);
        return this with
        {
            SegmentBytesMax = segment,
            FirstStepBytes = Math.Min(FirstStepBytes, segment / StepsPerSegment),
            StepBytesMax = Math.Min(StepBytesMax, segment / StepsPerSegment),
            SparseSegmentsMax = 2 * (int)Math.Max(SegmentsPerDisk, diskBytes / segment),
        };
    }

    // With one data shard, a single drive would limit the download of a new object. The page cache is worth its cost then.
    internal bool WritesDirectly(in ExtentRequest request)
        => DirectWrites && request is { K: > 1, SizeHint: < 0 or >= DirectAppender.BytesMin };
}

/// <summary>Free space as the store sees it.</summary>
public enum SpaceState
{
    /// <summary>Enough.</summary>
    Normal,

    /// <summary>Compaction should run and the node should say so.</summary>
    Low,

    /// <summary>New shards are refused; deletes still work.</summary>
    Full,
}

/// <summary>Tells whether the sealed bytes of a shard are what was sealed. Given by who holds the keys.</summary>
public interface IExtentVerifier
{
    /// <summary>Whether every tag of the shard's bytes opens. Called from the thread that compacts or rebuilds.</summary>
    ExtentVerdict Verify(Protocol.ShardRow shard, ShardReader reader);
}

/// <summary>What an <see cref="IExtentVerifier"/> found.</summary>
public enum ExtentVerdict
{
    /// <summary>The bytes are what was sealed.</summary>
    Whole,

    /// <summary>They are not, or nobody can tell any more.</summary>
    Damaged,

    /// <summary>The owner of the keys does not answer now. Ask again later.</summary>
    Unknown,
}
