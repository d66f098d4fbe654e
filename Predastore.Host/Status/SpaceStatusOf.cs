using Predastore.Actors.Space;
using Predastore.Host.Client;
using Predastore.Http.Admin;

namespace Predastore.Host.Status;

/// <summary>What the status says about disk space. Pure.</summary>
internal static class SpaceStatusOf
{
    // Garbage and history are cheaper to free than objects, so they are named even if they are not the largest use.
    private const double NotableShare = 0.1;

    public static SpaceStatus? Make(SpaceUsage? usage) => usage is null ? null : new(
        usage.UsableBytes, usage.IsComplete, Sum(usage.Volumes),
        [.. usage.Volumes.Select(volume => new FileSystemSpace(volume.Disks, volume.Replicas, Sum([volume])))]);

    /// <summary>Why a file system is short of space, and what to do. The text follows a colon.</summary>
    public static string Cause(SpaceUsage? usage, Func<VolumeUsage, bool> which)
    {
        if (usage?.Volumes.FirstOrDefault(which) is not { IsMeasured: true } volume)
            return "free some space or add disks.";
        if (volume.LacksInodes)
            return "its file system has run out of inodes. Delete other files from it.";
        (long Bytes, bool IsCheap, string Use, string Advice)[] uses =
        [
            (volume.Objects, false, "objects take", "Delete objects or add disks."),
            (volume.History, true, "rewind history takes", "Rewind history is evicted unless it is locked."),
            (volume.GarbageBacklog, true, "uncollected garbage takes", "Check for offline nodes, long backups and paused jobs."),
            (volume.Garbage - volume.GarbageBacklog, true, "deleted data takes", "Compaction frees deleted data."),
            (volume.Metadata, false, "metadata takes", "Delete small objects, or use a larger disk."),
            (volume.Other, false, "other files take",
                "Remove files of other programs or snapshots from the file system, but never those of MinIO while a migration "
                + "needs them. If there are none, this is its own overhead."),
            (volume.Reserve, false, "the reserve takes", "Lower the disk reserve, or use a larger disk."),
        ];
        var named = uses.OrderByDescending(use => use.Bytes)
            .Where((use, rank) => rank == 0 || (use.IsCheap && use.Bytes >= volume.Total * NotableShare)).ToList();
        return $"{string.Join(" and ", named.Select(use => $"{use.Use} {StatusTable.Bytes(use.Bytes)}"))} "
            + $"of {StatusTable.Bytes(volume.Total)}. {string.Join(' ', named.Select(use => use.Advice))}";
    }

    private static SpaceBytes Sum(IReadOnlyList<VolumeUsage> all) => new(
        all.Sum(one => one.Total), all.Sum(one => one.Objects), all.Sum(one => one.History), all.Sum(one => one.Garbage),
        all.Sum(one => one.Metadata), all.Sum(one => one.Other), all.Sum(one => one.Reserve), all.Sum(one => one.Free),
        all.Sum(one => one.GarbageBacklog), all.Sum(one => one.MetadataCopies), all.Sum(one => one.RaftHistory));
}
