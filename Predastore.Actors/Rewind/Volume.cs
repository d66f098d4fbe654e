using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Rewind;

/// <summary>A file system with data disks, metadata replicas or both.</summary>
/// <param name="TotalBytes">Its size.</param>
/// <param name="FreeBytes">Free now.</param>
/// <param name="ReservedBytes">What shards must leave free; 0 from a node that does not report it, and reserves 5 %.</param>
internal sealed record Volume(long TotalBytes, long FreeBytes, long ReservedBytes)
{
    public SpaceBudget Budget
        => new(new DiskSpace(TotalBytes, FreeBytes) { ReserveBytes = ReservedBytes > 0 ? ReservedBytes : TotalBytes / 20 });

    /// <summary>What garbage collection and compaction will free without any further eviction.</summary>
    public double PendingBytes { get; init; }

    /// <summary>The bytes that it holds for each object byte of the cluster.</summary>
    public double DataShare { get; init; }

    public int Replicas { get; init; }

    /// <summary>The file systems of all nodes that responded.</summary>
    /// <param name="reports">Of the nodes.</param>
    /// <param name="cluster">The response to <see cref="GetCluster"/>.</param>
    /// <param name="garbage">Measured before the reports were made, so that shards deleted in between are not missed.</param>
    /// <param name="evicted">Was evicted lately, and may still take space that nobody can measure.</param>
    public static Volume[] Of(IEnumerable<NodeReport> reports, QueryResult cluster, GarbageSize garbage, Footprint evicted)
    {
        double storedBytes = Math.Max(1, Footprint.Stored(cluster).DataBytes);
        HashSet<uint> ring = [.. cluster.Rings.Take(1).SelectMany(row => row.Members).Select(member => member.StorageId)];
        Dictionary<uint, ulong> used = cluster.StorageUse.ToDictionary(use => use.StorageId, use => use.DataRows);
        Dictionary<string, Volume> volumes = [];
        foreach (NodeReport report in reports)
        {
            // A disk outside the ring takes no uploads, so it may be full.
            foreach (StorageReport disk in report.Storages.Where(disk => disk.BytesTotal > 0 && ring.Contains(disk.Id)))
                Add(report.Node, disk.FileSystem, OfDisk(disk));
            if (report.Replica is { BytesTotal: > 0 } replica)
            {
                var volume = new Volume(replica.BytesTotal, replica.BytesFree, replica.BytesReserved);
                Add(report.Node, replica.FileSystem, volume with { Replicas = 1, PendingBytes = evicted.MetadataBytes });
            }
        }

        return [.. volumes.Values];

        Volume OfDisk(StorageReport disk)
        {
            double garbageBytes = GarbageOn(disk, used, garbage);
            double share = (disk.BytesLive - garbageBytes) / storedBytes;
            var volume = new Volume(disk.BytesTotal, disk.BytesFree, disk.BytesReserved) { DataShare = share };

            // Pinned garbage is not about to be freed. But a backup also pins the oldest history, so all of that must be
            // evicted before any space returns. That is worth it only shortly before uploads would stop.
            bool isNearlyFull = disk.BytesFree < 2 * volume.Budget.Floor(SpaceUse.Shards);
            if (garbage.Disks.TryGetValue(disk.Id, out DiskGarbage? listed))
                garbageBytes *= 1 - listed.DownloadShare - (isNearlyFull ? listed.BackupShare : 0);
            garbageBytes += share * (garbage.UploadBytes - garbage.PinnedUploadBytes);
            double pending = disk.BytesReclaimable + Math.Max(garbageBytes, garbage.Sampled ? share * evicted.DataBytes : 0);
            return volume with { PendingBytes = pending };
        }

        void Add(uint node, string fileSystem, Volume part)
        {
            string key = KeyOf(node, fileSystem, part.TotalBytes);
            volumes[key] = !volumes.TryGetValue(key, out Volume? other) ? part : part with
            {
                FreeBytes = Math.Min(part.FreeBytes, other.FreeBytes),
                ReservedBytes = Math.Max(part.ReservedBytes, other.ReservedBytes),
                PendingBytes = part.PendingBytes + other.PendingBytes,
                DataShare = part.DataShare + other.DataShare,
                Replicas = part.Replicas + other.Replicas,
            };
        }
    }

    /// <summary>Directories of one file system may have quotas of their own. Only Linux names its file systems.</summary>
    public static string KeyOf(uint node, string fileSystem, long totalBytes)
        => $"{(fileSystem.Length > 0 ? fileSystem : node)} {totalBytes}";

    /// <summary>The bytes of a disk that wait for garbage collection.</summary>
    public static double GarbageOn(StorageReport disk, IReadOnlyDictionary<uint, ulong> dataRows, GarbageSize garbage)
    {
        // While one disk is offline, garbage rows stay although the other disks have deleted their shards.
        double unreferenced = Math.Max(0, disk.Shards - (long)dataRows.GetValueOrDefault(disk.Id));
        return garbage.Disks.TryGetValue(disk.Id, out DiskGarbage? listed)
            ? Math.Min(disk.BytesLive, listed.Bytes * Math.Min(1, unreferenced / listed.Shards))
            : 0;
    }

    /// <summary>The part of a history that is stored on this file system.</summary>
    public double BytesOf(Footprint history) => (DataShare * history.DataBytes) + (Replicas * history.MetadataBytes);
}
