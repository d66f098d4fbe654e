using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Placement;

/// <summary>
/// Lets new shards follow free space. A disk that is fuller than the others is passed over for a share of the objects, so that
/// all disks are full at about the same time. The object's hash decides, so every node comes to the same answer. Immutable.
/// </summary>
public sealed class SpaceBalance
{
    // A disk takes no writes below this share of free space.
    private const double Reserve = 0.05;

    // A disk counts as fuller once it has less than this part of the room that disks have on average.
    private const double Even = 0.9;
    private const int Steepness = 6;

    // Of each fuller disk, the share of its objects that it keeps.
    private readonly Dictionary<uint, double> _kept = [];

    /// <summary>Compares the disks whose space is known.</summary>
    public SpaceBalance(IReadOnlyDictionary<uint, DiskSpace> disks)
    {
        double mean = disks.Values.Sum(Room) / disks.Values.Sum(disk => (double)disk.TotalBytes);
        foreach ((uint storageId, DiskSpace disk) in disks)
        {
            if (Room(disk) / disk.TotalBytes / mean / Even is < 1 and double ratio)
                _kept[storageId] = Math.Pow(ratio, Steepness);
        }

        static double Room(DiskSpace disk) => Math.Max(0, disk.FreeBytes - (disk.TotalBytes * Reserve));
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
