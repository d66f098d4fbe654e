using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>What a migration needs to know about the disks of its cluster. Thread-safe.</summary>
public interface IMigrationCluster
{
    /// <summary>True while a disk of the ring is low on space.</summary>
    bool IsNearlyFull { get; }

    /// <summary>Compares what some migrations have left to copy with the disks now. Null if their size is not known.</summary>
    Task<SpacePlan?> PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel);

    /// <summary>
    /// Reads all shards of a row back. Returns null if they are intact, and else a clause that says what is wrong.
    /// </summary>
    Task<string?> ReadBackAsync(DataRow row, BucketRow bucket, CancellationToken cancel);

    /// <summary>
    /// True if a restore from the metadata copies on the data disks would reach a log index, even without M disks.
    /// </summary>
    Task<bool> HaveMetadataCopiesAsync(ulong index, CancellationToken cancel);
}
