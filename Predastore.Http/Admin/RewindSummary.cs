namespace Predastore.Http.Admin;

/// <summary>The rewind history of all buckets.</summary>
/// <param name="DefaultKeepSeconds">The window of buckets without a setting of their own; 0 if it is off.</param>
/// <param name="DefaultLocked">True if the default window is locked.</param>
public sealed record RewindSummary(long DefaultKeepSeconds, bool DefaultLocked)
{
    /// <summary>Existing buckets that have a window.</summary>
    public int Buckets { get; init; }

    /// <summary>Those of them that record no history, because they are being imported or migrated.</summary>
    public int SuspendedBuckets { get; init; }

    /// <summary>Deleted buckets that can be restored.</summary>
    public int DeletedBuckets { get; init; }

    /// <summary>Deleted, overwritten and changed versions in the history.</summary>
    public long Versions { get; init; }

    /// <summary>Their size, before erasure coding.</summary>
    public long Bytes { get; init; }

    /// <summary>The part of that size that is locked, and so is never evicted.</summary>
    public long LockedBytes { get; init; }

    /// <summary>The size limit of the unlocked history; null if there is none.</summary>
    public long? LimitBytes { get; init; }

    /// <summary>How much can be uploaded or overwritten before history is evicted; null if that is not known.</summary>
    public long? RoomBytes { get; init; }

    /// <summary>The shortest window of any bucket, after evictions; null if no bucket has a window.</summary>
    public long? ShortestWindowSeconds { get; init; }

    /// <summary>The bucket with that window.</summary>
    public string? ShortestWindowBucket { get; init; }

    /// <summary>Buckets whose window is shorter than their setting, because history was evicted.</summary>
    public int EvictedBuckets { get; init; }

    /// <summary>Locked buckets that are about to be unlocked, or to get a shorter window.</summary>
    public int PendingChanges { get; init; }

    /// <summary>Restores in progress.</summary>
    public int RunningRestores { get; init; }
}
