using Predastore.Actors.Maintenance.Wire;

namespace Predastore.Actors.Maintenance;

/// <summary>Converts the result of a consistency check to its message between nodes, and back.</summary>
internal static class CensusFormat
{
    public static PartitionCount ToMessage(CensusResult result) => new()
    {
        Rows = result.Rows,
        Named = result.Named,
        Present = result.Present,
        Missing = result.Missing,
        Wrong = result.Wrong,
        Unreachable = result.Unreachable,
        Narrow = result.Narrow,
        Crowded = result.Crowded,
        Lost = result.Lost,
        GivenUp = result.GivenUp,
        HealBacklog = result.HealBacklog,
        GarbageBacklog = result.GarbageBacklog,
        Disks = { result.Disks.Select(ToMessage) },
        Problems = { result.Problems },
        Hashes = { result.Hashes ?? [] },
    };

    /// <summary>The result has only the counts: the caller adds the node, the partitions and the duration.</summary>
    public static CensusResult ToResult(PartitionCount count) => new()
    {
        AnsweredBy = 0,
        Seconds = 0,
        Rows = count.Rows,
        Named = count.Named,
        Present = count.Present,
        Missing = count.Missing,
        Wrong = count.Wrong,
        Unreachable = count.Unreachable,
        Narrow = count.Narrow,
        Crowded = count.Crowded,
        Lost = count.Lost,
        GivenUp = count.GivenUp,
        HealBacklog = count.HealBacklog,
        GarbageBacklog = count.GarbageBacklog,
        Disks = [.. count.Disks.Select(ToResult)],
        Problems = [.. count.Problems],
        Hashes = [.. count.Hashes],
    };

    private static IndexCount ToMessage(CensusOfDisk disk)
    {
        var count = new IndexCount
        {
            Storage = disk.Storage,
            Listed = disk.Listed,
            Named = disk.Named,
            Duplicates = disk.Duplicates,
            Undecided = disk.Undecided,
            Garbage = disk.Garbage,
            Orphans = disk.Orphans,
        };
        if (disk.Error is not null)
            count.Error = disk.Error;
        return count;
    }

    private static CensusOfDisk ToResult(IndexCount disk) => new(
        disk.Storage, disk.Listed, disk.Named, disk.Duplicates, disk.Undecided, disk.Garbage, disk.Orphans,
        disk.HasError ? disk.Error : null);
}
