using Predastore.Shards.Codec;
using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <content>
/// One sync for a shard within the <see cref="ReplayLimit"/>. Its row need not be synced if a durable <see cref="TailMark"/>
/// covers all its extents, because the next open finds the headers there. Each header carries a checksum of its bytes: a power
/// cut during the sync may leave the one without the others. Deletes and compaction sync the index, and with it all earlier rows.
/// </content>
public sealed partial class SegmentStore
{
    private const int ChecksumBufferBytes = 64 << 10;

    // Its place is durable. Guarded by the index lock.
    private TailMark? _tail;

    private void WriteRowsOfCommit(KvBatch batch, List<Pending> group)
    {
        bool replayable = _tail is { } covering && group.TrueForAll(p => p.IsReplayable && p.Row.Extents.All(covering.Covers));
        TailMark? tail = replayable || group.FindAll(p => p.IsReplayable) is not [_, ..] checksummed
            ? _tail
            : TailMark.Around(checksummed.Select(p => p.Row.Extents[^1]).MaxBy(extent => (extent.Segment, extent.Offset)));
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
        var replayed = new SortedDictionary<ulong, Candidate>();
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
                    {
                        replayed.TryAdd(header.CommitSequence, new Candidate(header));
                        replayed[header.CommitSequence].Add(header, extent);
                    }
                }
                catch (IOException)
                {
                    sound = false;
                }
            }
        }

        // A shard with a torn or missing extent has no row. Of two commits of one attempt, the newer one counts.
        var batch = new KvBatch();
        foreach (IndexRow row in replayed.Values.Reverse().SelectMany(shard => shard.Rows())
            .DistinctBy(row => (row.Shard.Key, row.Shard.AttemptId)))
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
        var crc = Crc.Start(CrcKind.Crc32C);
        byte[] buffer = new byte[Math.Min(header.Length, ChecksumBufferBytes)];
        for (long at = 0; at < header.Length; at += buffer.Length)
        {
            Span<byte> piece = buffer.AsSpan(0, (int)Math.Min(buffer.Length, header.Length - at));
            if (segment.File.Read(extent.Offset + ExtentHeader.Bytes + at, piece) < piece.Length)
                return false;
            crc.Append(piece);
        }

        return crc.Value == header.BytesCrc;
    }
}
