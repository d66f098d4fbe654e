using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>Measures the data that waits for garbage collection. A long backlog is estimated from its oldest rows.</summary>
internal static class GarbageSample
{
    private const int PartitionRowsMax = 256;

    // After so many parts of an upload, only one in so many is looked up to see how well they are compressed.
    private const int PartsPerLookup = 16;

    public static GarbageSize Measure(IKvView view, ulong garbageRows)
    {
        var size = new GarbageSize();
        var pinned = new PinnedData(new MetadataReader(view));
        ulong seen = 0;
        for (int partition = 0; partition < KeySchema.Partitions && seen < garbageRows; partition++)
        {
            byte[] prefix = KeySchema.GarbagePartition(partition);
            using IKvCursor cursor = view.CursorBefore(KeySchema.After(prefix));
            int read = 0;
            for (cursor.Seek(prefix); read < PartitionRowsMax && cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            {
                GarbageRow row = GarbageRow.Parser.ParseFrom(cursor.Value);
                (seen, read) = (seen + 1, read + 1);
                if (row.Data is { } data)
                    AddShards(size, data, pinned.IsDownloaded(row), pinned.IsInBackup(data, row.Index));
                else
                    read += AddParts(size, view, KeySchema.Parts(row.UploadId.Span), pinned.IsDownloaded(row));
            }
        }

        double scale = (double)garbageRows / Math.Max(1, seen);
        (size.Sampled, size.UploadBytes) = (seen < garbageRows, size.UploadBytes * scale);
        size.PinnedUploadBytes *= scale;
        foreach (DiskGarbage disk in size.Disks.Values)
        {
            disk.DownloadShare /= Math.Max(1, disk.Bytes);
            disk.BackupShare /= Math.Max(1, disk.Bytes);
            (disk.Shards, disk.Bytes) = (disk.Shards * scale, disk.Bytes * scale);
        }

        return size;
    }

    private static void AddShards(GarbageSize size, DataRow data, bool isDownloaded, bool isInBackup)
    {
        double bytes = (double)data.StoredBytes / data.DataShards;
        foreach (uint id in data.Placement)
        {
            if (!size.Disks.TryGetValue(id, out DiskGarbage? disk))
                size.Disks[id] = disk = new DiskGarbage();
            disk.Shards++;
            disk.Bytes += bytes;
            if (isDownloaded)
                disk.DownloadShare += bytes;
            else if (isInBackup)
                disk.BackupShare += bytes;
        }
    }

    private static int AddParts(GarbageSize size, IKvView view, byte[] prefix, bool isDownloaded)
    {
        double before = size.UploadBytes;
        var rows = new MetadataReader(view);
        double storedShare = 1;
        int parts = 0;
        using IKvCursor cursor = view.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next(), parts++)
        {
            PartRow part = PartRow.Parser.ParseFrom(cursor.Value);
            if (parts < PartsPerLookup || parts % PartsPerLookup == 0)
                storedShare = 1 - (CompressionSaving.OfData(rows, part.DataId) / Math.Max(1.0, part.Size));
            size.UploadBytes += storedShare * part.Size;
        }

        if (isDownloaded)
            size.PinnedUploadBytes += size.UploadBytes - before;
        return parts;
    }
}
