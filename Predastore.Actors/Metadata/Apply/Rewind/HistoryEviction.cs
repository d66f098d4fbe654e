using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Frees the history rows that the leader has chosen. Invariants: a time that can be read still has a row for each of its
/// versions; and the rows of one key are deleted oldest first, so an undelete never takes an earlier state for the last one.
/// </summary>
internal sealed class HistoryEviction(ApplyContext context)
{
    private readonly MetadataWriter _rows = context.Rows;
    private readonly HistoryRecorder _history = context.Rewind;
    private readonly RewindPage _page = new();

    public CommandResult Apply(EvictRewind evict)
    {
        if (evict.Pass is < EvictionPass.SupersededData or > EvictionPass.AllRows
            || evict.Rows.Any(key => key.Span is not [KeySchema.PastLogTable, ..]))
            return Refuse(ResultCode.ResultInvalidArgument, "An eviction names a pass, and rows of the history log.");
        if (_history.StateOf(evict.BucketId) is null)
            return Refuse(ResultCode.ResultNoSuchBucket);

        var guard = new EvictionGuard(_rows, context.ExpiryTimeMs);
        Dictionary<(ulong, string), byte[]> deleted = [];
        foreach (ByteString entry in evict.Rows)
        {
            if (_rows.View.Get(entry.Span) is not { } key || _rows.Past(key) is not { } row || !guard.Allows(row, evict.Pass))
                continue;
            (ulong, string) name = (row.Version.BucketId, row.Version.Key);
            if (!evict.Pass.DeletesRows() && !row.Version.ContentId.IsEmpty)
            {
                Evict(row, deletesRow: false);
            }
            else if (evict.Pass.DeletesRows() && _rows.IsNextOfKey(row, deleted.GetValueOrDefault(name)))
            {
                Evict(row, deletesRow: true);
                deleted[name] = key;
            }
        }

        RewindRow state = _history.StateOf(evict.BucketId)!;
        while (state.EvictedUntil.Count <= (int)evict.Pass)
            state.EvictedUntil.Add(0);
        state.EvictedUntil[(int)evict.Pass] = evict.Next;
        state.Freed = HistoryExpiry.Oldest(_rows, state, 1).FirstOrDefault()?.Until ?? context.Index;
        _history.Store(state);
        return new CommandResult { Rewind = _page };
    }

    private void Evict(PastRow row, bool deletesRow)
    {
        RewindRow state = _history.StateOf(row.Version.BucketId)!;
        (state.EvictedMs, state.EvictedChangeMs) = (context.TimeMs, Math.Max(state.EvictedChangeMs, row.Time.WallMs));
        _page.FreedRows++;
        long bytes = Math.Max(_rows.UnsharedBytes(row.Version), row.Version.Inline is null ? row.CountedBytes : 0);
        _page.FreedBytes += bytes;
        _page.FreedSavedBytes += bytes > 0 ? CompressionSaving.Of(_rows, row.Version) : 0;
        if (!deletesRow)
        {
            _history.FreeData(state, row);
            return;
        }

        state.CompleteFrom = Math.Max(state.CompleteFrom, row.Until);
        _page.FreedMetadataBytes += row.MetadataBytes;
        _history.Free(state, row);
    }
}
