using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Maintenance;

/// <summary>When a conversion must wait. Its old shards are freed only later, so at first it takes space. Pure.</summary>
public static class ConversionPause
{
    private const int Percent = 100;

    /// <summary>The bytes that a conversion may take on a disk. A decompression must not evict rewind history.</summary>
    internal static long RoomOf(Conversion conversion, long totalBytes, long freeBytes)
        => new SpaceBudget(new(totalBytes, freeBytes)).Room(conversion.Decompresses ? SpaceUse.Rewind : SpaceUse.Shards)
            - (totalBytes / Percent);

    /// <summary>A clause that says why, and what to do; null if the conversion can run.</summary>
    public static string? ReasonOf(ClusterView cluster, Conversion conversion, Func<uint, bool> takesWrites)
    {
        if (cluster.Holds.PausesDeletions)
            return "a recovery hold is in force; see 's3d admin recovery status'";
        if (cluster.Storages.Values.FirstOrDefault(IsNearlyFull) is { } full)
            return $"disk {full.Id} is nearly full; free some space, or add disks";
        return UploadPlan.IsFullWidth(cluster, takesWrites) ? null : "too many disks are offline or full; see 's3d status'";

        bool IsNearlyFull(StorageRow disk) => disk.Space is { BytesTotal: > 0 } space && cluster.Ring.Nodes.ContainsKey(disk.Id)
            && RoomOf(conversion, (long)space.BytesTotal, (long)space.BytesFree) < (long)space.BytesTotal / Percent;
    }
}
