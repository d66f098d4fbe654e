using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Rewind;

namespace Predastore.Actors.Space;

/// <summary>
/// Says where the space of a cluster went. Directories are measured, and counters of the metadata divide the shards into objects,
/// history and garbage, so no rows are scanned. Each file system counts once. Pure.
/// </summary>
/// <param name="Volumes">The file systems of the working disks and replicas.</param>
/// <param name="UsableBytes">See <see cref="UsableSpace"/>.</param>
/// <param name="IsComplete">False if a disk of the ring is left out, or something on the disks was not measured.</param>
public sealed record SpaceUsage(IReadOnlyList<VolumeUsage> Volumes, long UsableBytes, bool IsComplete)
{
    /// <summary>Sums up what the nodes report.</summary>
    /// <param name="rows">The response to <see cref="GetCluster"/>.</param>
    /// <param name="cluster">The view of the same rows.</param>
    /// <param name="nodes">The nodes that responded.</param>
    /// <param name="surveys">By node. Nodes of older versions have none.</param>
    public static SpaceUsage Of(
        QueryResult rows, ClusterView cluster, IReadOnlyList<NodeReport> nodes, IReadOnlyDictionary<uint, SpaceReport> surveys)
    {
        GarbageSize? garbage = surveys.Values.Select(survey => survey.Garbage).FirstOrDefault(size => size is not null);
        double stored = rows.Counters is null ? 1 : Math.Max(1, Footprint.Stored(rows).DataBytes);
        double abortedShare = Math.Min(1, (garbage?.UploadBytes ?? 0) / stored);
        RewindCounters rewind = cluster.Counters.Rewind ?? new();
        double historyShare = Math.Clamp((rewind.Bytes - rewind.SavedBytes) / stored, 0, 1 - abortedShare);
        VolumeUsage[] volumes = [.. nodes.OrderBy(node => node.Node)
            .SelectMany(node => PartsOf(node, surveys.GetValueOrDefault(node.Node) ?? new()))
            .GroupBy(part => Volume.KeyOf(part.Node, part.Use.FileSystem, part.Use.BytesTotal)).Select(Sum)];

        // Every upload needs room for its metadata on most replicas.
        bool isMetadataFull = nodes.Count(node => node.Replica?.Full == true) * 2 > nodes.Count(node => node.Replica is not null);
        bool isComplete = volumes.All(volume => volume.IsMeasured) && (garbage is not null || cluster.Counters.GarbageRows == 0)
            && !cluster.Ring.Nodes.Keys.Except(volumes.SelectMany(volume => volume.Disks)).Any();
        return new(volumes, isMetadataFull ? 0 : UsableSpace.Of(cluster, volumes), isComplete);

        VolumeUsage Sum(IEnumerable<Part> group)
        {
            Part[] parts = [.. group];
            DirectoryReport[] uses = [.. parts.Select(part => part.Use)];
            long live = uses.Sum(use => use.BytesLive), free = uses.Min(use => use.BytesFree);
            long reserved = Math.Min(free, uses.Max(use => use.BytesReserved));
            long referenced = live - Math.Min(live, (long)parts.Select(part => part.Disk).OfType<StorageReport>()
                .Sum(disk => Volume.GarbageOn(disk, cluster.Use, garbage ?? new())));
            long backlog = live - referenced + (long)(referenced * abortedShare), history = (long)(referenced * historyShare);
            return new(
                [.. parts.Where(part => part.Disk is not null).Select(part => part.Disk!.Id)],
                [.. parts.Where(part => part.Use.IsReplica).Select(part => part.Node)])
            {
                Total = uses[0].BytesTotal,
                Objects = live - backlog - history,
                History = history,
                Garbage = backlog + uses.Sum(use => use.BytesDead),
                GarbageBacklog = backlog,
                Metadata = uses.Sum(use => use.BytesMetadata),
                MetadataCopies = uses.Sum(use => use.BytesCopies),
                RaftHistory = uses.Sum(use => use.BytesRaftHistory),
                Reserve = reserved + uses.Sum(use => use.BytesPreallocated),
                Free = free - reserved,
                LacksInodes = uses.Any(use => use.LacksInodes),
                IsMeasured = parts.All(part => part.IsMeasured),
            };
        }
    }

    private static IEnumerable<Part> PartsOf(NodeReport node, SpaceReport survey)
    {
        foreach (StorageReport disk in node.Storages.Where(disk => disk is { BytesTotal: > 0, Failure.Length: 0 }))
        {
            DirectoryReport? measured = survey.Directories.FirstOrDefault(use => use.HasStorageId && use.StorageId == disk.Id);
            yield return new(node.Node, disk, measured is not null, measured ?? new()
            {
                FileSystem = disk.FileSystem,
                BytesTotal = disk.BytesTotal,
                BytesFree = disk.BytesFree,
                BytesReserved = Volume.ReservedBy(node, disk.BytesReserved, disk.BytesTotal),
                BytesLive = disk.BytesLive,
                BytesDead = disk.BytesReclaimable,
            });
        }

        foreach (DirectoryReport use in survey.Directories.Where(use => !use.HasStorageId))
            yield return new(node.Node, null, true, use);
        if (node.Replica is { BytesTotal: > 0 } replica && !survey.Directories.Any(use => use.IsReplica))
        {
            yield return new(node.Node, null, false, new()
            {
                IsReplica = true,
                FileSystem = replica.FileSystem,
                BytesTotal = replica.BytesTotal,
                BytesFree = replica.BytesFree,
                BytesReserved = Volume.ReservedBy(node, replica.BytesReserved, replica.BytesTotal),
            });
        }
    }

    private sealed record Part(uint Node, StorageReport? Disk, bool IsMeasured, DirectoryReport Use);
}
