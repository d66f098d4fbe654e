using Predastore.Shards;

namespace Predastore.Actors.Migration;

/// <summary>
/// Whether the rest of the migrations fits on the disks. Sizes are bytes of large objects, before parity. Small objects and
/// metadata count as the large objects that would take the same space.
/// </summary>
/// <param name="Needed">What is left to copy. Compression can make it smaller.</param>
/// <param name="Room">What fits before the disks are low on space.</param>
public sealed record SpacePlan(long Needed, long Room)
{
    /// <summary>As <see cref="Needed"/>, if small objects are erasure-coded instead of stored as copies.</summary>
    public long NeededWithoutCopies { get; init; }

    /// <summary>What fits before only the share for clients is left.</summary>
    public long WorkingRoom { get; init; }

    /// <summary>As <see cref="WorkingRoom"/>, once the files of other programs have left the disks.</summary>
    public long FinalRoom { get; init; }

    /// <summary>How far the copy may be ahead of the deletion at the source while the disks are low on space.</summary>
    public long BatchBytes { get; init; }

    /// <summary>The size of the largest key with all its versions, which is on the disks twice for a moment.</summary>
    public long LargestKey { get; init; }

    /// <summary>The space that one version takes beyond its bytes.</summary>
    public long BytesPerVersion { get; init; }

    /// <summary>How many times its size a small object takes, compared with a large one.</summary>
    public double SmallFactor { get; init; } = 1;

    public bool Fits => Needed <= Room || Needed == 0;

    /// <summary>A clause that says why deleting at the source cannot make the rest fit, and what to do; null if it can.</summary>
    public string? WhyNotReclaimable
    {
        get
        {
            if (Fits)
                return null;
            if (NeededWithoutCopies > FinalRoom)
            {
                return $"the data needs {SizeText.Format(NeededWithoutCopies)}, and the disks have room for "
                    + $"{SizeText.Format(FinalRoom)} even without the source's files. Add disks, delete objects, or choose a "
                    + "scheme with less parity ('s3d admin erasure')";
            }

            long first = Math.Min(LargestKey, NeededWithoutCopies);
            return first < WorkingRoom ? null
                : $"the largest key needs {SizeText.Format(first)} of free space while it is converted, and the disks have room "
                    + $"for {SizeText.Format(WorkingRoom)}. Free some space, or add disks";
        }
    }

    /// <summary>Sentences for the status about a copy that does not fit; null if it does.</summary>
    /// <param name="isReclaiming">True if an administrator has agreed to delete at the source.</param>
    public string? Describe(bool isReclaiming)
    {
        if (Fits || (isReclaiming && WhyNotReclaimable is null))
            return null;
        string sizes = $"The rest of the migration does not fit: it needs up to {SizeText.Format(Needed)}, and the disks have "
            + $"room for {SizeText.Format(Room)} before they are low on space. The copy pauses, so that clients can still write.";
        return WhyNotReclaimable is { } problem
            ? $"{sizes} Deleting at the source would not help, because {problem}."
            : $"{sizes} Add disks, or let 's3d admin migrate reclaim' delete each key at the source once it is migrated.";
    }
}
