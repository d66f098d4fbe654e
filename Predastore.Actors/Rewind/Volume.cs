using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Rewind;

/// <summary>A file system with data disks, metadata replicas or both.</summary>
/// <param name="TotalBytes">Its size.</param>
/// <param name="FreeBytes">Free now.</param>
/// <param name="ReservedBytes">What shards must leave free.</param>
internal sealed record Volume(long TotalBytes, long FreeBytes, long ReservedBytes)
{
    /// <summary>Measures a history as its size limit does.</summary>
    public static Volume OfSizeLimit { get; } = new(0, 0, 0) { DataShare = 1, Replicas = 1, IsLogical = true };

    /// <summary>True if data counts with its size before compression.</summary>
    public bool IsLogical { get; init; }

    /// <summary>See <see cref="KeyOf"/>.</summary>
    public string Key { get; init; } = "";

    /// <summary>What can be written before history may have to give way; negative if it may already.</summary>
    public double Slack
        => FreeBytes - new SpaceBudget(new(TotalBytes, FreeBytes) { ReserveBytes = ReservedBytes }).Floor(SpaceUse.Rewind);

    /// <summary>What can be written before the first write is refused; negative if it is full.</summary>
    public double Room => ShardRoom ?? MetadataRoom ?? 0;

    /// <summary>The same for shards; null without a data disk.</summary>
    public double? ShardRoom { get; init; }

    /// <summary>The same for metadata; null without a replica.</summary>
    public double? MetadataRoom { get; init; }

    /// <summary>The room that the smallest of the lately refused writes needs; null if its disks have refused none.</summary>
    public double? SmallestRefusedBytes { get; init; }

    /// <summary>The same for the largest.</summary>
    public double? LargestRefusedBytes { get; init; }

    /// <summary>What garbage collection and compaction will free without any further eviction.</summary>
    public double PendingBytes { get; init; }

    /// <summary>The bytes that it holds for each stored object byte of the cluster.</summary>
    public double DataShare { get; init; }

    public int Replicas { get; init; }

    /// <summary>The storage IDs of its data disks.</summary>
    public IReadOnlyList<uint> Disks { get; init; } = [];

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
                Add(report.Node, disk.FileSystem, OfDisk(report, disk));
            if (report.Replica is { BytesTotal: > 0 } replica)
            {
                long reserved = ReservedBy(report, replica.BytesReserved, replica.BytesTotal);
                Add(report.Node, replica.FileSystem, new Volume(replica.BytesTotal, replica.BytesFree, reserved)
                {
                    Replicas = 1,
                    PendingBytes = evicted.MetadataBytes,
                    MetadataRoom = replica.BytesFree - ReservedBy(report, replica.MetadataFloor, replica.BytesTotal),
                });
            }
        }

        return [.. volumes.Values];

        Volume OfDisk(NodeReport node, StorageReport disk)
        {
            double garbageBytes = GarbageOn(disk, used, garbage);
            double share = (disk.BytesLive - garbageBytes) / storedBytes;
            long reserved = ReservedBy(node, disk.BytesReserved, disk.BytesTotal);

            // Older versions do not report refusals, so a write may always be waiting.
            double? unreported = node.LevelMax >= Feature.RewindByNeed ? null : 0;
            var volume = new Volume(disk.BytesTotal, disk.BytesFree, reserved)
            {
                Disks = [disk.Id],
                DataShare = share,
                ShardRoom = disk.BytesFree - reserved,
                SmallestRefusedBytes = disk.SmallestRefused > 0 ? disk.SmallestRefused : unreported,
                LargestRefusedBytes = disk.LargestRefused > 0 ? disk.LargestRefused : unreported,
            };

            // Pinned garbage is not about to be freed. But a backup also pins the oldest history, so all of that must be
            // evicted before any space returns. That is worth it only shortly before uploads would stop.
            bool isNearlyFull = disk.BytesFree < 2 * reserved;
            if (garbage.Disks.TryGetValue(disk.Id, out DiskGarbage? listed))
                garbageBytes *= 1 - listed.DownloadShare - (isNearlyFull ? listed.BackupShare : 0);
            garbageBytes += share * (garbage.UploadBytes - garbage.PinnedUploadBytes);
            double pending = disk.BytesReclaimable + Math.Max(garbageBytes, garbage.Sampled ? share * evicted.DataBytes : 0);
            return volume with { PendingBytes = pending };
        }

        void Add(uint node, string fileSystem, Volume part)
        {
            string key = KeyOf(node, fileSystem, part.TotalBytes);
            volumes[key] = !volumes.TryGetValue(key, out Volume? other) ? part with { Key = key } : other with
            {
                FreeBytes = Math.Min(part.FreeBytes, other.FreeBytes),
                ReservedBytes = Math.Max(part.ReservedBytes, other.ReservedBytes),
                PendingBytes = part.PendingBytes + other.PendingBytes,
                DataShare = part.DataShare + other.DataShare,
                Replicas = part.Replicas + other.Replicas,
                Disks = [.. other.Disks, .. part.Disks],
                ShardRoom = new[] { part.ShardRoom, other.ShardRoom }.Min(),
                MetadataRoom = new[] { part.MetadataRoom, other.MetadataRoom }.Min(),
                SmallestRefusedBytes = new[] { part.SmallestRefusedBytes, other.SmallestRefusedBytes }.Max(),
                LargestRefusedBytes = new[] { part.LargestRefusedBytes, other.LargestRefusedBytes }.Max(),
            };
        }
    }

    /// <summary>The reserve that a node has reported. Older versions report none, and keep 5 % free.</summary>
    public static long ReservedBy(NodeReport node, long reported, long totalBytes)
        => node.LevelMax >= Feature.SpaceReports ? reported : totalBytes / 20;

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
    public double BytesOf(Footprint history) => (DataShare * DataOf(history)) + (Replicas * history.MetadataBytes);

    public double DataOf(Footprint history) => IsLogical ? history.LogicalBytes : history.DataBytes;
}
