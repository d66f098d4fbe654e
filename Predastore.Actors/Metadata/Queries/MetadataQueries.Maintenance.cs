using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Queries;

/// <content>What maintenance walks: data, heal queue, garbage, and the question whether an extent is an orphan.</content>
public sealed partial class MetadataQueries
{
    private const int PinnedRowsOfPage = 256;

    private QueryResult Answer(WalkData query)
    {
        var result = new QueryResult();
        if (query.Partition >= KeySchema.Partitions) return Refuse(ResultCode.ResultInvalidArgument, "partition");
        int limit = Limit(query.Limit, RowsMax);
        int scanned = 0;
        HashSet<uint> disks = [.. query.StorageIds];
        foreach (byte[] value in query.InLanes
            ? LaneOrder.Rows(_view, (int)query.Partition, query.After.Memory)
            : Partition(KeySchema.DataTable, (int)query.Partition, query.After))
        {
            if (result.DataRows.Count == limit || scanned++ == ScanMax)
            {
                result.Truncated = true;
                break;
            }

            DataRow row = DataRow.Parser.ParseFrom(value);
            result.NextCursor = row.DataId;
            if (disks.Count > 0 && row.Placement.Count(disks.Contains) < Math.Max(1, query.NamedMin)) continue;
            if (query.StorageId == 0 || row.Missing.Count > 0 || row.Placement.Contains(query.StorageId)) result.DataRows.Add(row);
        }

        return result;
    }

    private QueryResult Answer(GetDataRows query)
    {
        if (query.ObjectHashes.Count > RowsMax) return Refuse(ResultCode.ResultInvalidArgument, $"at most {RowsMax} rows");
        var result = new QueryResult { DataRows = { query.ObjectHashes.Select(_rows.DataByHash).OfType<DataRow>() } };
        IEnumerable<ulong> buckets = result.DataRows.SelectMany(row => row.Keys).Select(key => key.BucketId).Distinct();
        // Only the keys, because the documents of a bucket are large.
        result.Buckets.AddRange(buckets.Select(_rows.Bucket).OfType<BucketRow>()
            .Select(bucket => new BucketRow { Id = bucket.Id, Name = bucket.Name, Keys = { bucket.Keys } }));
        return result;
    }

    private QueryResult Answer(WalkHeals query)
    {
        var result = new QueryResult();
        if (query.Partition >= KeySchema.Partitions) return Refuse(ResultCode.ResultInvalidArgument, "partition");
        int limit = Limit(query.Limit, RowsMax);
        int scanned = 0;
        foreach (byte[] value in Partition(KeySchema.HealTable, (int)query.Partition, query.After))
        {
            if (result.Heals.Count == limit || scanned++ == ScanMax)
            {
                result.Truncated = true;
                break;
            }

            HealRow row = HealRow.Parser.ParseFrom(value);
            if (row.Shards.Count >= query.ShardsMin && (!query.HasLost || query.Lost == row.IsLost)) result.Heals.Add(row);
            result.NextCursor = row.DataId;
        }

        return result;
    }

    private IEnumerable<byte[]> Partition(byte table, int partition, ByteString after)
    {
        byte[] start = after.IsEmpty ? KeySchema.PartitionStart(table, partition) : [table, .. after.Span, 0];
        byte[] end = KeySchema.PartitionEnd(table, partition);
        using IKvCursor cursor = _view.CursorBefore(end);
        for (cursor.Seek(start); cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0; cursor.Next())
            yield return cursor.Value.ToArray();
    }

    private QueryResult Answer(WalkGarbage query)
    {
        var result = new QueryResult();
        if (query.Partition >= KeySchema.Partitions) return Refuse(ResultCode.ResultInvalidArgument, "partition");
        int limit = Limit(query.Limit, RowsMax);
        int skipped = 0;
        PinnedData? pinned = null;
        byte[] prefix = KeySchema.GarbagePartition((int)query.Partition);
        byte[] start = query.After.IsEmpty ? prefix : [.. prefix, .. query.After.Span, 0];
        using IKvCursor cursor = _view.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(start); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            GarbageRow row = GarbageRow.Parser.ParseFrom(cursor.Value);

            // Sessions are read only if there is garbage: their rows change all the time, and most partitions have none.
            pinned ??= new PinnedData(_rows);

            // A read at or above the index no longer sees the row's data named.
            if (row.Index >= pinned.OldestRead && !Planted.Has(PlantedBug.GarbageCollectedEarly)) break;
            if (result.Garbage.Count == limit || skipped == PinnedRowsOfPage)
            {
                result.Truncated = true;
                break;
            }

            if (pinned.Keeps(row) && !Planted.Has(PlantedBug.GarbageCollectedEarly)) skipped++;
            else result.Garbage.Add(row);
            result.NextCursor = ByteString.CopyFrom(cursor.Key[prefix.Length..]);
        }

        return result;
    }

    private QueryResult Answer(CheckExtents query)
    {
        var result = new QueryResult { Holds = HoldRows.Read(_rows), Counters = _rows.Counters() };
        if (query.Extents.Count > RowsMax) return Refuse(ResultCode.ResultInvalidArgument, $"at most {RowsMax} extents");
        var pinned = new PinnedData(_rows);
        result.Extents.AddRange(query.Extents.Select(extent => StateOf(query.StorageId, extent, pinned)));
        return result;
    }

    private ExtentState StateOf(uint storageId, ExtentName extent, PinnedData pinned)
    {
        DataRow? data = _rows.DataByHash(extent.ObjectHash);
        if (data is not null && Names(data, storageId, extent.Shard)) return ExtentState.ExtentNamed;

        // While a write may still be committed, its extents belong to it, whether or not a row names them.
        SessionRow? session = _rows.Session((uint)(extent.WriteId >> 32));
        if (session is { Closed: false } && (uint)extent.WriteId >= session.Low && !Planted.Has(PlantedBug.LiveSessionCollected))
            return ExtentState.ExtentUndecided;

        // Garbage collection deletes these extents, once no read needs them.
        data ??= _rows.GarbageByHash(extent.ObjectHash)?.Data;
        if (data is not null && Names(data, storageId, extent.Shard)) return ExtentState.ExtentGarbage;

        // A read that began before the shard moved still looks for it in the old place, even if the object was deleted since.
        return data is null || !pinned.Keeps(data, data.Placed) ? ExtentState.ExtentOrphan : ExtentState.ExtentGarbage;
    }

    private static bool Names(DataRow row, uint storageId, uint shard) =>
        shard < row.Placement.Count && row.Placement[(int)shard] == storageId;
}
