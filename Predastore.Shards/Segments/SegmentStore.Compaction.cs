using System.Buffers;
using Predastore.Shards.Disk;
using Predastore.Shards.Protocol;

namespace Predastore.Shards.Segments;

/// <content>
/// Compaction: copy live extents verbatim to the end of the store, sync, swap the rows that still point at the source, unlink
/// the source, which its readers keep open. Sealed bytes are moved, never opened, except out of a fenced segment. The source gives
/// nothing back before it is empty: one is begun only if all that lives in it fits on the disk, above a floor that is left to the index
/// and to the Raft journal beside it, without which nobody could delete.
/// </content>
public sealed partial class SegmentStore
{
    private const int CopyBufferBytes = 1 << 20;

    private readonly Lock _compactLock = new();
    private Segment? _source;
    private long _sourceOffset;
    private bool _isTrial;

    /// <summary>
    /// Moves about <paramref name="maxBytes"/> out of the segment that gives back the most, at least one extent. Fenced segments
    /// are emptied first, and only if a verifier is given. It is also asked about extents that cannot be read.
    /// </summary>
    /// <exception cref="StoreFailedException">The store has failed.</exception>
    /// <exception cref="IOException">A target cannot be written, or the index not be read.</exception>
    public CompactionStep CompactStep(long maxBytes, IExtentVerifier? verifier = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxBytes, 1);
        lock (_compactLock)
        {
            ThrowIfFailed();
            StoreTotals();
            RecordSequence();
            foreach (var segment in _segments.Values.OrderBy(s => s.Number))
                segment.PunchPostponed();
            _meter.Settle(_space);
            var damaged = new List<ShardRow>();
            var noRoom = false;
            if (_source is null || (_source.Fence is not null && verifier is null) || !Fits(_source))
            {
                _source = PickSource(verifier is not null, out noRoom);
                _isTrial = _source is null && (_source = PickTrial()) is not null;
                _sourceOffset = 0;
            }
            if (_source is not { } source)
                return new CompactionStep(0, false, noRoom, damaged);
            // All its extents may be deleted at any moment, and the file with them.
            if (!source.TryAcquire(Segment.AllExtents))
            {
                _source = null;
                return new CompactionStep(0, true, false, damaged);
            }
            var moves = new List<Move>();
            try
            {
                var end = Gather(source, maxBytes, verifier, moves, damaged);
                var copied = Copy(source, moves, out var full);
                Swap(moves);
                var judged = JudgeUnreadable(moves, verifier, damaged);
                // Start again later, because extents that this step had listed and not moved are still in the source.
                if (full || !judged || moves.Any(m => m.Slot?.Segment.Fence is not null))
                    _source = null;
                else if (end == GatherEnd.Source)
                    EndSource(source);
                var more = !full && judged && end != GatherEnd.Unknown
                    && (PickSource(verifier is not null, out _) is not null || _source is not null);
                return new CompactionStep(copied, more, full, damaged);
            }
            catch
            {
                _source = null;
                throw;
            }
            finally
            {
                foreach (var move in moves)
                    EndMove(move);
                _meter.Release(source, _isTrial);
            }
        }
    }

    private Segment? PickSource(bool fencedToo, out bool noRoom)
    {
        lock (_lock)
        {
            // Close an active segment that is mostly dead, because nothing else would. Shards that are being written count as live.
            if (_active is { Reservations: 0 } active && LastPolicy().IsWorthCompacting(active)
                && (active.Tail >= _options.SegmentBytesMax / 4 || _space == SpaceState.Full))
                SealActive();
            var candidates = LastPolicy().Candidates(_segments.Values, fencedToo);
            var source = candidates.Count == 0 ? null : MeasuredPolicy().Choose(candidates);
            noRoom = source is null && candidates.Count > 0;
            return source;
        }
    }

    private Segment? PickTrial()
    {
        lock (_lock)
        {
            if ((_space == SpaceState.Normal && !_meter.IsLate) || !_meter.Holes.CountIdleStep())
                return null;
            var trial = MeasuredPolicy().ChooseTrial(_segments.Values);
            if (trial is not null)
                _meter.Holes.BeginTrial();
            return trial;
        }
    }

    private bool Fits(Segment source)
    {
        lock (_lock)
            return MeasuredPolicy().Fits(source);
    }

    private CompactionPolicy LastPolicy() => new(_options, _meter.Holes, _lastSpace, _segments.Count);

    private CompactionPolicy MeasuredPolicy()
    {
        RefreshSpace();
        return LastPolicy();
    }

    private enum GatherEnd
    {
        Budget,
        Source,
        Unknown,
    }

    /// <summary>Lists the next extents to move, and says why it stopped.</summary>
    private GatherEnd Gather(Segment source, long maxBytes, IExtentVerifier? verifier, List<Move> moves, List<ShardRow> damaged)
    {
        long bytes = 0;
        using var view = _index.View();
        using var at = view.CursorBefore(IndexRow.ExtentKey(source.Number + 1, 0));
        var first = IndexRow.ExtentKey(source.Number, _sourceOffset);
        var prefix = first[..^8];
        for (at.Seek(first); at.Valid && at.Key.StartsWith(prefix); at.Next())
        {
            if (bytes >= maxBytes)
                return GatherEnd.Budget;
            var (offset, shardKey) = IndexRow.DecodeExtent(at.Key, at.Value);
            _sourceOffset = offset;
            if (view.Get(shardKey) is not { } value)
                continue;
            var row = IndexRow.Decode(shardKey, value);
            if (row.Extents.All(e => e.Segment != source.Number || e.Offset != offset))
                continue;
            var extent = row.Extents.First(e => e.Segment == source.Number && e.Offset == offset);
            var verdict = source.Fence is null ? ExtentVerdict.Whole : Verify(row.Shard, verifier!);
            // Keep the source for the next step. If it were given up, it would not be compacted until something in it is deleted.
            if (verdict == ExtentVerdict.Unknown)
                return GatherEnd.Unknown;
            _sourceOffset = offset + 1;
            bytes += extent.Footprint;
            if (verdict == ExtentVerdict.Damaged)
                damaged.Add(row.Shard);
            else
                moves.Add(new Move(shardKey, row.Shard, extent, source));
        }
        return GatherEnd.Source;
    }

    /// <summary>Asks about a committed shard as it stands; one that is gone, or cannot be opened, is damaged.</summary>
    public ExtentVerdict Verify(ShardRow shard, IExtentVerifier verifier)
    {
        try
        {
            using var reader = TryOpenRead(shard.Key, shard.AttemptId);
            return reader is null ? ExtentVerdict.Damaged : verifier.Verify(shard, reader);
        }
        catch (IOException)
        {
            return ExtentVerdict.Damaged;
        }
    }

    /// <summary>
    /// Copies until the end, or until the disk is <paramref name="full"/>: the copies made by then count, or all of them would be dead
    /// room on a disk that has none.
    /// </summary>
    private long Copy(Segment source, List<Move> moves, out bool full)
    {
        full = false;
        if (moves.Count == 0)
            return 0;
        long copied = 0;
        var buffer = ArrayPool<byte>.Shared.Rent(CopyBufferBytes);
        try
        {
            foreach (var move in moves)
            {
                lock (_lock)
                {
                    move.Slot = Allocate(move.Extent.Length);
                    move.Slot.Segment.Reservations++;
                }
                move.Copied = TryCopyExtent(source, move, buffer);
                move.Unreadable = !move.Copied;
                if (move.Copied)
                    copied += move.Extent.Footprint;
            }
        }
        catch (IOException e) when (e is DiskFullException or StoreFullException)
        {
            full = true;
            // Stop at once, because the rows of the copies need space as well.
            foreach (var move in moves.Where(m => !m.Copied))
                EndMove(move);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
        // Sync first, because no row may name a copy that a power cut could remove.
        foreach (var target in moves.Where(m => m.Copied).Select(m => m.Slot!.Segment).Distinct())
        {
            if (!Planted.Has(PlantedBug.CompactedNotSynced))
                TrySync(target);
        }
        return copied;
    }

    /// <summary>False if the source cannot be read; a target that cannot be written throws.</summary>
    private static bool TryCopyExtent(Segment source, Move move, byte[] buffer)
    {
        var length = ExtentHeader.Bytes + move.Extent.Length;
        for (long at = 0; at < length;)
        {
            var count = (int)Math.Min(length - at, buffer.Length);
            try
            {
                if (source.File.Read(move.Extent.Offset + at, buffer.AsSpan(0, count)) != count)
                    return false;
            }
            catch (IOException)
            {
                return false;
            }
            move.Slot!.Segment.File.Write(move.Slot.Offset + at, buffer.AsSpan(0, count));
            at += count;
        }
        return true;
    }

    /// <summary>
    /// Asks about extents that could not be read, which queues their heal. False if one is to be tried again: nobody could tell, or it can
    /// be read by now.
    /// </summary>
    private bool JudgeUnreadable(List<Move> moves, IExtentVerifier? verifier, List<ShardRow> damaged)
    {
        var judged = true;
        foreach (var move in moves.Where(m => m.Unreadable))
        {
            if (verifier is null || Verify(move.Shard, verifier) == ExtentVerdict.Damaged)
                damaged.Add(move.Shard);
            else
                judged = false;
        }
        return judged;
    }

    private void Swap(List<Move> moves)
    {
        lock (_indexLock)
        {
            var batch = new KvBatch();
            // Several extents of one shard may move together: each change starts from the one before.
            var rows = new Dictionary<string, IndexRow>(StringComparer.Ordinal);
            foreach (var move in moves)
            {
                var name = Convert.ToHexString(move.ShardKey);
                if (!move.Copied || move.Slot!.Segment.Fence is not null)
                    continue;
                if (!rows.TryGetValue(name, out var row))
                {
                    if (_index.Get(move.ShardKey) is not { } value)
                        continue;
                    row = IndexRow.Decode(move.ShardKey, value);
                }
                var part = row.Extents.ToList().IndexOf(move.Extent);
                if (part < 0)
                    continue;
                var extents = row.Extents.ToArray();
                extents[part] = new ExtentLocation(move.Slot.Segment.Number, move.Slot.Offset, move.Extent.Length);
                row = rows[name] = row with { Extents = extents };
                batch.Delete(IndexRow.ExtentKey(move.Extent.Segment, move.Extent.Offset));
                batch.Put(IndexRow.ExtentKey(extents[part].Segment, extents[part].Offset), row.ExtentValue(part));
                batch.Put(move.ShardKey, row.Value());
                move.Swapped = true;
            }
            if (batch.Count == 0)
                return;
            foreach (var move in moves.Where(m => m.Swapped))
                _totals.Move(move.Extent, move.Extent with { Segment = move.Slot!.Segment.Number, Offset = move.Slot.Offset });
            try
            {
                _index.Write(_totals.AddTo(batch), sync: true);
            }
            catch (IOException e)
            {
                foreach (var move in moves)
                    move.Swapped = false;
                throw Fail("swap of compacted extents", e);
            }
            foreach (var move in moves.Where(m => m.Swapped))
            {
                lock (_lock)
                {
                    move.Slot!.Segment.LiveBytes += move.Extent.Footprint;
                    move.Source.LiveBytes -= move.Extent.Footprint;
                }
            }
        }
    }

    private void EndMove(Move move)
    {
        if (move.Slot is not { } slot)
            return;
        move.Slot = null;
        lock (_lock)
            slot.Segment.Reservations--;
        if (!move.Swapped)
            Punch(slot.Segment, slot.Offset, slot.End);
        RemoveIfEmpty(slot.Segment);
    }

    private void EndSource(Segment source)
    {
        _source = null;
        lock (_lock)
            source.Stuck = source.LiveBytes != 0;
        RemoveIfEmpty(source);
    }

    private sealed class Move(byte[] shardKey, ShardRow shard, ExtentLocation extent, Segment source)
    {
        public ShardRow Shard { get; } = shard;

        public bool Copied { get; set; }

        /// <summary>The source could not be read.</summary>
        public bool Unreadable { get; set; }

        public byte[] ShardKey { get; } = shardKey;

        public ExtentLocation Extent { get; } = extent;

        public Segment Source { get; } = source;

        /// <summary>Room of the copy; null before there is any, and once it is accounted for.</summary>
        public ExtentWriter.Slot? Slot { get; set; }

        public bool Swapped { get; set; }
    }
}
