using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <content>
/// When do the stored <see cref="SegmentTotals"/> count? Older programs change rows and leave the totals as they are. But when
/// they open a store, they delete every segment file that no row names. So the empty file of segment 0 stands beside the
/// totals, and without it the store counts the rows again.
/// </content>
public sealed partial class SegmentStore
{
    private const uint TotalsMark = 0;

    // Guarded by the index lock.
    private SegmentTotals _totals = new();

    // Returns the totals, and the segment whose tail could not be read or synced.
    private (SegmentTotals Totals, uint? Doubtful) RecoverTotals(SortedDictionary<uint, string> files)
    {
        SegmentTotals? stored = _disk.Exists(SegmentPath(TotalsMark)) ? SegmentTotals.TryRead(_index) : null;
        uint? doubtful = ReplayTail(files, stored ?? new SegmentTotals());
        if (stored is not null && files.All(file => Covers(stored, file.Key, file.Value)))
            return (stored, doubtful);

        // Delete the old sums before a new mark can vouch for them.
        if (_index.Get(SegmentTotals.SumKey) is not null)
            _index.Write(new KvBatch().Delete(SegmentTotals.SumKey), sync: true);
        var counted = new SegmentTotals();
        foreach (IndexRow row in Rows())
            counted.Add(row);
        return (counted, doubtful);
    }

    // The store deletes what lies behind the end of a segment. So it asks the extent rows first, and wrong totals cost no shard.
    private bool Covers(SegmentTotals totals, uint segment, string path)
    {
        long end = totals.Segments.GetValueOrDefault(segment).End;
        using IDiskFile file = _disk.Open(path, DiskOpenMode.ReadOnly);
        return file.Length <= end || !RowsIn(segment, end).Any();
    }

    /// <summary>The shards that have an extent in a segment, from an offset on; each once.</summary>
    private IEnumerable<IndexRow> RowsIn(uint segment, long from)
    {
        byte[] last = IndexRow.ExtentKey(segment, long.MaxValue);
        using IKvView view = _index.View();
        using IKvCursor at = view.CursorBefore(last);
        for (at.Seek(IndexRow.ExtentKey(segment, from)); at.Valid && at.Key.SequenceCompareTo(last) < 0; at.Next())
        {
            (long offset, byte[] key) = IndexRow.DecodeExtent(at.Key, at.Value);
            if (view.Get(key) is not { } value)
                continue;
            var row = IndexRow.Decode(key, value);
            var here = row.Extents.Where(extent => extent.Segment == segment && extent.Offset >= from);
            if (here.Min(extent => (long?)extent.Offset) == offset)
                yield return row;
        }
    }

    // The level of the cluster may rise while the store is open, so this is tried again and again.
    private void StoreTotals()
    {
        if (_totals.IsStored || !_options.MayStoreTotals())
            return;
        lock (_indexLock)
        {
            if (_totals.IsStored || _failure is not null || !TryMarkTotals())
                return;
            KvBatch batch = _totals.FirstBatch(_index);
            try
            {
                _index.Write(batch, sync: true);
            }
            catch (IOException e)
            {
                throw Fail("write of the totals", e);
            }
        }
    }

    private void RecordSequence()
    {
        lock (_indexLock)
        {
            // The directory may hold another disk by now. That check reads, so an idle disk must not get to it.
            if (_totals.IsStored && _failure is null && !_sequenceFile.Holds(_totals.CommitSequence)
                && _options.MayRecordSequence() && LookFor([]) is null)
                _sequenceFile.Write(_totals.CommitSequence);
        }
    }

    private bool TryMarkTotals()
    {
        try
        {
            if (!_disk.Exists(SegmentPath(TotalsMark)))
                _disk.Open(SegmentPath(TotalsMark), DiskOpenMode.CreateNew).Dispose();
            _disk.SyncDirectory(_segmentsPath);
            return true;
        }
        catch (IOException)
        {
            // The disk may be full. The store works without totals, and only opens more slowly.
            return false;
        }
    }

    // Otherwise the next open would have to read the whole log of the index.
    private void FlushIndex()
    {
        if (!_totals.IsStored || _failure is not null)
            return;
        try
        {
            _index.Flush();
        }
        catch (IOException)
        {
            // The log still has every row.
        }
    }
}
