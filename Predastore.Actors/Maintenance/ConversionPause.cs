using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Maintenance;

/// <summary>When a conversion must wait. Its old shards are freed only later, so at first it takes space. Pure.</summary>
public static class ConversionPause
{
    // Compression frees space in the end, so it may go closer to the reserve: to this part of a disk above it.
    private const int MarginDivisor = 50;

    /// <summary>A clause that says why, and what to do; null if the conversion can run.</summary>
    public static string? ReasonOf(ClusterView cluster, Conversion conversion, Func<uint, bool> takesWrites)
    {
        if (cluster.Holds.PausesDeletions)
            return "a recovery hold is in force; see 's3d admin recovery status'";
        if (cluster.Storages.Values.FirstOrDefault(IsNearlyFull) is { } full)
            return $"disk {full.Id} is nearly full; free some space, or add disks";
        return UploadPlan.IsFullWidth(cluster, takesWrites) ? null : "too many disks are offline or full; see 's3d status'";

        bool IsNearlyFull(StorageRow disk) => disk.Space is { BytesTotal: > 0 } space && cluster.Ring.Nodes.ContainsKey(disk.Id)
            && !new SpaceBudget(new((long)space.BytesTotal, (long)space.BytesFree))
                .Allows(conversion.Decompresses ? SpaceUse.Garbage : SpaceUse.Shards, (long)space.BytesTotal / MarginDivisor);
    }
}
