using Predastore.Actors.Client;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Space;

/// <summary>Measures what a node keeps in its directories. Every call blocks on the disk.</summary>
internal sealed class DirectorySurvey(IDisk disk)
{
    public DirectoryReport OfDisk(uint storageId, string directory, StoreStats stats)
    {
        DirectoryReport use = Begin(directory);
        string mirror = MirrorSettings.CopyOn(directory);
        long segments = Used(directory, SegmentStore.SegmentsFolder), mirrorReserve = Used(mirror, SpaceReserve.FileName);
        (use.StorageId, use.BytesLive) = (storageId, stats.LiveBytes);
        use.BytesDead = stats.KeptHoleBytes
            + Math.Max(0, Math.Min(stats.DeadBytes - stats.KeptHoleBytes, segments - stats.LiveBytes));
        use.BytesPreallocated += mirrorReserve + Math.Max(0, segments - stats.LiveBytes - use.BytesDead);
        use.BytesRaftHistory = Used(mirror, HistorySettings.FolderName);
        use.BytesCopies = Used(directory, MetadataCopy.RootName)
            + Math.Max(0, disk.PolledBytes(mirror) - mirrorReserve - use.BytesRaftHistory);
        use.BytesMetadata = Used(directory, SegmentStore.IndexFolder) + use.BytesCopies + use.BytesRaftHistory;
        return use;
    }

    /// <summary>The directory of the metadata replica, or of an index that is not on its data disk.</summary>
    public DirectoryReport OfMetadata(string directory, bool isReplica)
    {
        DirectoryReport use = Begin(directory);
        use.IsReplica = isReplica;
        use.BytesRaftHistory = Used(directory, HistorySettings.FolderName);
        use.BytesMetadata = Math.Max(0, disk.PolledBytes(directory) - use.BytesPreallocated);
        return use;
    }

    private DirectoryReport Begin(string directory)
    {
        var budget = SpaceBudget.Of(disk, directory);
        return new()
        {
            FileSystem = MountTable.Read().FileSystemOf(directory),
            BytesTotal = budget.Space.TotalBytes,
            BytesFree = budget.Space.FreeBytes,
            BytesReserved = budget.Floor(SpaceUse.Shards),
            BytesPreallocated = Used(directory, SpaceReserve.FileName),
            LacksInodes = budget.Shortage(SpaceUse.Shards) == SpaceShortage.Inodes,
        };
    }

    private long Used(string directory, string name) => disk.PolledBytes(Path.Combine(directory, name));
}
