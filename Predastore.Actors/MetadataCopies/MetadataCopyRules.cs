using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using RingMember = Predastore.Shards.Placement.RingMember;

namespace Predastore.Actors.MetadataCopies;

/// <summary>Decides where copies belong, and when a new snapshot replaces one. Pure.</summary>
internal static class MetadataCopyRules
{
    private const long CompactedFromBytesMin = 1 << 20, CompactedFromBytesMax = 64 << 20, LongLogBytes = 1L << 30;

    /// <summary>How many disks should have a copy.</summary>
    public static int DisksWanted(ClusterView cluster) => cluster.Geometry.M + 1;

    /// <summary>If only one disk holds the metadata, it gets two copies, so that one bad block loses nothing.</summary>
    public static int CopiesPerDisk(ClusterView cluster) => DisksWanted(cluster) == 1 ? 2 : 1;

    public static IEnumerable<ulong> KeysInUse(IEnumerable<MasterKeyRow> keys)
        => keys.Where(key => key.State != MasterKeyState.MasterKeyRetired).Select(key => key.Id);

    /// <summary>
    /// The node of each copy. Copies spread over hosts, zones and nodes, and prefer a node that has a replica, which can
    /// repair itself from its copy. With <paramref name="avoidsReplicas"/>, all but the first avoid the only disk of such a node.
    /// </summary>
    public static List<uint> Place(
        IEnumerable<RingMember> ring, int wanted, Func<uint, int> usableDisks, Func<uint, bool> hasReplica,
        bool avoidsReplicas = false)
    {
        List<RingMember> free = [.. ring.GroupBy(disk => disk.Node).SelectMany(node => node.Take(usableDisks(node.Key)))];
        Dictionary<uint, int> disksOf = free.CountBy(disk => disk.Node).ToDictionary();
        List<RingMember> placed = [];
        while (placed.Count < wanted && free.Count > 0)
        {
            placed.Add(free.MinBy(disk => (
                placed.Count(other => other.Host == disk.Host), placed.Count(other => other.Zone == disk.Zone),
                placed.Count(other => other.Node == disk.Node),
                avoidsReplicas && placed.Count > 0 && hasReplica(disk.Node) && disksOf[disk.Node] == 1,
                !hasReplica(disk.Node), disk.Node)));
            free.Remove(placed[^1]);
        }

        return placed.ConvertAll(disk => disk.Node);
    }

    /// <summary>True if a complete copy must be replaced although it is current.</summary>
    public static bool IsOutdated(MetadataCopyHandle copy, ClusterView cluster, ulong replica)
    {
        CopyManifest manifest = copy.Stored.Manifest!;
        return manifest.Origin != cluster.Counters.Origin || manifest.Replica != replica
            || (cluster.MasterKeys.Count > 0 && manifest.NeededKeys.Except(KeysInUse(cluster.MasterKeys)).Any());
    }

    /// <summary>True if a new snapshot would be much smaller than this complete copy, or much faster to restore.</summary>
    public static bool IsWorthCompacting(MetadataCopyHandle copy, ClusterView cluster)
    {
        // Each case needs changes in proportion to the snapshot, so the cost follows the rate of change. A log of new objects is
        // as compact as a snapshot, and is only replaced to bound the time of a restore.
        (ulong versions, SpaceBudget budget) = (cluster.Counters.StoredVersions, copy.Disk.Budget);
        (long rows, long log, ulong before) = (copy.Stored.RowsBytes, copy.Stored.Log.Bytes, copy.Stored.Manifest!.Versions);
        if (rows + log < Math.Clamp(budget.Space.TotalBytes / 200, CompactedFromBytesMin, CompactedFromBytesMax))
            return false;
        ulong written = WrittenTo(copy.Stored);
        bool isInTheWay = !budget.Allows(SpaceUse.Garbage) && budget.Room(SpaceUse.Shards) < 4 * (rows + log);
        if (isInTheWay && versions < (log > rows / 8 ? written : before) / 8 * 7)
            return true;
        bool isMostlyOverwritten = log > rows && written > 2 * versions;
        bool isMostlyDeleted = versions < before / 4;
        bool isSlowToReplay = log > Math.Max(LongLogBytes, 4 * rows);
        return isMostlyOverwritten || isMostlyDeleted || isSlowToReplay;
    }

    /// <summary>True if a new snapshot would probably fit on the disk once this complete copy is gone.</summary>
    public static bool MakesEnoughRoom(MetadataCopyHandle copy, ClusterView cluster)
    {
        double deadShare = 1 - Math.Min(1, cluster.Counters.StoredVersions / (WrittenTo(copy.Stored) + 1.0));
        long freedBytes = (long)(deadShare * (copy.Stored.RowsBytes + copy.Stored.Log.Bytes));
        return copy.Disk.Budget.Allows(SpaceUse.Maintenance, -freedBytes);
    }

    // An upper bound of the versions in a copy, including those that were deleted since.
    private static ulong WrittenTo(MetadataCopy copy) => copy.Manifest!.Versions + (copy.End.Index - copy.Start.Index);
}
