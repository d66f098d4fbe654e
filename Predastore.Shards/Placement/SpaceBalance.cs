using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Placement;

/// <summary>
/// Lets new shards follow free space. A disk that is fuller than the others is passed over for a share of the objects, so that
/// all disks are full at about the same time. The object's hash decides, so every node comes to the same answer. Immutable.
/// </summary>
public sealed class SpaceBalance
{
    // A disk counts as fuller once it is this much of its size ahead of the average. Each further step halves what it gets.
    private const double Even = 0.01;
    private const double Step = 0.003;

    // Even the fullest disks take some writes, or a few new ones would have to take them all.
    private const double KeptMin = 0.05;

    // Of each fuller disk, the share of its objects that it keeps.
    private readonly Dictionary<uint, double> _kept = [];

    /// <summary>Compares the disks whose space is known.</summary>
    public SpaceBalance(IReadOnlyDictionary<uint, DiskSpace> disks)
    {
        double meanFree = disks.Values.Sum(disk => (double)disk.FreeBytes) / disks.Values.Sum(disk => (double)disk.TotalBytes);
        foreach ((uint storageId, DiskSpace disk) in disks)
        {
            if (meanFree - ((double)disk.FreeBytes / disk.TotalBytes) - Even is > 0 and double ahead)
                _kept[storageId] = Math.Max(KeptMin, Math.Pow(0.5, ahead / Step));
        }
    }

    /// <summary>
    /// Says of each storage id whether this object passes it over; null while all disks are about equally full.
    /// </summary>
    public Func<uint, bool>? AvoidedBy(ObjectHash objectHash)
        => _kept.Count == 0 ? null : storageId
            => _kept.TryGetValue(storageId, out double kept) && Draw(objectHash, storageId) >= kept;

    // From 0 to 1, by the finalizer of SplitMix64.
    private static double Draw(ObjectHash objectHash, uint storageId)
    {
        ulong mixed = objectHash.Prefix + (storageId * 0x9E3779B97F4A7C15);
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return (mixed ^ (mixed >> 31)) / (double)ulong.MaxValue;
    }
}
