namespace Predastore.Actors.Space;

/// <summary>What fills one file system, in bytes on disk. The uses and the free bytes add up to its size.</summary>
/// <param name="Disks">The data disks on it.</param>
/// <param name="Replicas">The nodes whose metadata replica is on it.</param>
public sealed record VolumeUsage(IReadOnlyList<uint> Disks, IReadOnlyList<uint> Replicas)
{
    public long Total { get; init; }

    public long Objects { get; init; }

    public long History { get; init; }

    /// <summary>Includes <see cref="GarbageBacklog"/>. The rest waits for compaction.</summary>
    public long Garbage { get; init; }

    /// <summary>Shards that garbage collection has not deleted yet.</summary>
    public long GarbageBacklog { get; init; }

    /// <summary>Includes <see cref="MetadataCopies"/> and <see cref="RaftHistory"/>.</summary>
    public long Metadata { get; init; }

    public long MetadataCopies { get; init; }

    public long RaftHistory { get; init; }

    public long Reserve { get; init; }

    /// <summary>Free beyond the reserve.</summary>
    public long Free { get; init; }

    /// <summary>What cannot be attributed.</summary>
    public long Other => Math.Max(0, Total - Objects - History - Garbage - Metadata - Reserve - Free);

    public bool LacksInodes { get; init; }

    /// <summary>False if a node did not measure its directories, so that its metadata counts as <see cref="Other"/>.</summary>
    public bool IsMeasured { get; init; }
}
