using Predastore.Shards.Codec;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;

namespace Predastore.Shards.Segments;

/// <content>
/// One sync for a small shard. Its row need not be synced if a durable <see cref="TailMark"/> covers its extent, because the next
/// open finds the header there. The header carries a checksum of the bytes: a power cut during the sync may leave the one
/// without the others. Deletes and compaction sync the index, and with it all rows before them.
/// </content>
public sealed partial class SegmentStore
{
    /// <summary>The largest shard whose row may be replayed. Above it the checksum costs more than a sync.</summary>
    public const int ReplayedBytesMax = (1 << 20) + (16 << 10);

    // Its place is durable. Guarded by the index lock.
    private TailMark? _tail;

    private void WriteRowsOfCommit(KvBatch batch, List<Pending> group)
    {
        bool replayable = _tail is { } covering && group.TrueForAll(p => p.BytesCrc != 0 && covering.Covers(p.Row.Extents[0]));
        TailMark? tail = replayable || group.FindAll(p => p.BytesCrc != 0) is not [_, ..] small
            ? _tail
            : TailMark.Around(small.Select(p => p.Row.Extents[0]).MaxBy(extent => (extent.Segment, extent.Offset)));
        if (tail is { } mark)
            batch.Put(TailMark.Key, (mark with { CommitSequence = _commitSequence }).Value());
        _index.Write(batch, sync: !replayable && !Planted.Has(PlantedBug.IndexRowNotSynced));
        _tail = tail;
    }

    // After this the next open has nothing to replay.
    private void CloseTail()
    {
        if (_tail is null || _failure is not null)
            return;
        try
        {
            _index.Write(new KvBatch().Delete(TailMark.Key), sync: true);
        }
        catch (IOException)
        {
            // The mark may stay, and then the next open replays.
        }
    }

    /// <summary>Writes the rows that the index has lost. Returns their segment if it could not be read or synced.</summary>
    private uint? ReplayTail(SortedDictionary<uint, string> files, SegmentTotals totals)
    {
        if (_index.Get(TailMark.Key) is not { } value)
            return null;
        var mark = TailMark.Decode(value);
        var replayed = new Dictionary<(ShardKey, Guid), IndexRow>();
        bool sound = true;
        if (files.TryGetValue(mark.Segment, out string? path) && !Planted.Has(PlantedBug.TailNotReplayed))
        {
            var segment = new Segment(_disk, mark.Segment, path, _disk.Open(path, DiskOpenMode.Existing));
            try
            {
                // Keep the index if the disk fails here. A rebuild would meet the same errors, and lose older shards too.
                if (!Walk(segment, mark.Offset, mark.Offset + TailMark.WindowBytes, Replay))
                    sound = false;

                // A process that was killed may have left bytes that only the page cache holds.
                if (replayed.Count > 0 && !TrySync(segment))
                    sound = false;
            }
            finally
            {
                segment.Retire(unlink: false);
            }

            void Replay(ExtentHeader header, ExtentLocation extent)
            {
                try
                {
                    if (header.CommitSequence > mark.CommitSequence && header.BytesCrc != 0 && IsWhole(segment, header, extent))
                        replayed[(header.Shard.Key, header.Shard.AttemptId)] = new(header.Shard, header.CommitSequence, [extent]);
                }
                catch (IOException)
                {
                    sound = false;
                }
            }
        }

        var batch = new KvBatch();
        foreach (IndexRow row in replayed.Values)
        {
            // A commit that was refused as a duplicate has left its header too.
            if (_index.Get(IndexRow.Key(row.Shard.Key, row.Shard.AttemptId)) is not null)
                continue;
            PutRow(batch, row);
            totals.Add(row);
        }

        _index.Write(totals.AddTo(batch).Delete(TailMark.Key), sync: true);
        return sound ? null : mark.Segment;
    }

    private static bool IsWhole(Segment segment, ExtentHeader header, ExtentLocation extent)
    {
        if (header.Parts != 1 || header.Length > ReplayedBytesMax)
            return false;
        byte[] bytes = new byte[header.Length];
        return segment.File.Read(extent.Offset + ExtentHeader.Bytes, bytes) == bytes.Length
            && Checksums.Compute(CrcKind.Crc32C, bytes) == header.BytesCrc;
    }
}
