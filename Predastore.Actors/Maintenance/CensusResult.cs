namespace Predastore.Actors.Maintenance;

/// <summary>
/// The result of a consistency check, which compares the shards on the disks with the data records. Records and disks are scanned
/// one after the other, so the numbers add up only while nothing is written, healed or deleted.
/// </summary>
public sealed record CensusResult
{
    /// <summary>The node that ran the check.</summary>
    public required uint AnsweredBy { get; init; }

    /// <summary>The first of the 64 partitions that was checked.</summary>
    public uint From { get; init; }

    /// <summary>The first partition that is not checked yet; null if there is none.</summary>
    public uint? Next { get; init; }

    /// <summary>Duration of the check.</summary>
    public required double Seconds { get; init; }

    /// <summary>Data records: one for each object or part that is stored as shards.</summary>
    public required long Rows { get; init; }

    /// <summary>Shards that the data records refer to.</summary>
    public required long Named { get; init; }

    /// <summary>Referenced shards that exist with the recorded digest, erasure coding scheme and length.</summary>
    public required long Present { get; init; }

    /// <summary>Referenced shards that are not in the index of their disk.</summary>
    public required long Missing { get; init; }

    /// <summary>Referenced shards that exist but do not match their record, or that are known to be corrupted.</summary>
    public required long Wrong { get; init; }

    /// <summary>Referenced shards whose disk did not respond.</summary>
    public required long Unreachable { get; init; }

    /// <summary>Records with fewer shards than the current scheme, which still have to be re-encoded.</summary>
    public required long Narrow { get; init; }

    /// <summary>Records with more shards in one zone, host or node than the ring allows.</summary>
    public long Crowded { get; init; }

    /// <summary>Records that are known to be lost.</summary>
    public long Lost { get; init; }

    /// <summary>Lost records that were given up, and that a lock keeps. Their shards are not checked.</summary>
    public long GivenUp { get; init; }

    /// <summary>Objects in the heal queue.</summary>
    public required long HealBacklog { get; init; }

    /// <summary>Deleted data records whose shards still have to be removed.</summary>
    public required long GarbageBacklog { get; init; }

    /// <summary>The contents of each disk, sorted by ID.</summary>
    public required IReadOnlyList<CensusOfDisk> Disks { get; init; }

    /// <summary>The first problems, one sentence each.</summary>
    public required IReadOnlyList<string> Problems { get; init; }

    /// <summary>The hashes in the problems about missing and wrong shards. <c>damage/list</c> finds their objects.</summary>
    public IReadOnlyList<string>? Hashes { get; init; }

    /// <summary>True if every shard of every record is present.</summary>
    public bool Complete => Missing == 0 && Wrong == 0 && Unreachable == 0 && Disks.All(disk => disk.Error is null);

    /// <summary>True if <c>complete</c> is true and the disks hold no orphans or other leftovers.</summary>
    public bool Exact => Complete && Disks.All(disk => disk.Listed == disk.Named);

    /// <summary>Adds the result for the following partitions to this one.</summary>
    public CensusResult Plus(CensusResult more) => more with
    {
        From = From,
        Seconds = Math.Round(Seconds + more.Seconds, 3),
        Rows = Rows + more.Rows,
        Named = Named + more.Named,
        Present = Present + more.Present,
        Missing = Missing + more.Missing,
        Wrong = Wrong + more.Wrong,
        Unreachable = Unreachable + more.Unreachable,
        Narrow = Narrow + more.Narrow,
        Crowded = Crowded + more.Crowded,
        Lost = Lost + more.Lost,
        GivenUp = GivenUp + more.GivenUp,
        Hashes = [.. (Hashes ?? []).Union(more.Hashes ?? []).Take(Census.ProblemsMax)],
        Disks = [.. Disks.Concat(more.Disks).GroupBy(disk => disk.Storage, (_, parts) => parts.Aggregate((a, b) => new CensusOfDisk(
            a.Storage, a.Listed + b.Listed, a.Named + b.Named, a.Duplicates + b.Duplicates, a.Undecided + b.Undecided,
            a.Garbage + b.Garbage, a.Orphans + b.Orphans, a.Error ?? b.Error)))],
        Problems = [.. Problems.Union(more.Problems).Take(Census.ProblemsMax)],
    };
}

/// <summary>The contents of one disk's index.</summary>
/// <param name="Storage">The disk ID.</param>
/// <param name="Listed">Shards in the index, counting every write attempt.</param>
/// <param name="Named">Listed shards that a data record places on this disk, each counted once.</param>
/// <param name="Duplicates">Listed shards that are another write attempt of a shard that was already counted.</param>
/// <param name="Undecided">Listed shards whose write may still be committed.</param>
/// <param name="Garbage">Listed shards that will be deleted once they are no longer being read.</param>
/// <param name="Orphans">Listed shards that no record refers to or ever will.</param>
/// <param name="Error">Why the disk could not be listed completely; null on success.</param>
public sealed record CensusOfDisk(
    uint Storage, long Listed, long Named, long Duplicates, long Undecided, long Garbage, long Orphans, string? Error);
