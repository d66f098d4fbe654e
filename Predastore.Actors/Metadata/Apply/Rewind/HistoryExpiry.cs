using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Frees history: by age, on request, or at feature level 4 for space. Invariants: the horizon rises before a row of its time is
/// freed, so a read fails instead of missing objects; and a locked history loses only what is older than its window.
/// </summary>
internal sealed class HistoryExpiry(ApplyContext context)
{
    private const int RowsPerCommandMax = 500;

    private readonly MetadataWriter _rows = context.Rows;
    private readonly HistoryRecorder _history = context.Rewind;
    private readonly RewindPage _page = new();

    /// <summary>The oldest history rows of a bucket. It starts after the deleted rows, which a cursor would step over.</summary>
    public static IEnumerable<PastRow> Oldest(MetadataReader rows, RewindRow state, int limit)
    {
        byte[] log = KeySchema.OfBucket(KeySchema.PastLogTable, state.BucketId);
        return rows.Page(log, KeySchema.Numbered(KeySchema.PastLogTable, state.BucketId, state.Freed), limit)
            .Select(entry => rows.Past(entry.Value)).OfType<PastRow>();
    }

    public CommandResult Apply(ExpireRewind expire)
    {
        if (_history.StateOf(expire.BucketId) is not { } state)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (expire.EvictBytes > 0 && expire.IfHorizon != state.Horizon)
            return Refuse(ResultCode.ResultConflict, "history was freed meanwhile");
        RewindCounters counters = _rows.Counters().Rewind;
        var settings = new RewindSettings(context);
        if (state.IsPendingDue(counters, context.ExpiryTimeMs))
            settings.PutInForce(state, state.Pending);

        RestoreRow? restore = _rows.RunningRestore(state.BucketId);
        long weightMax = state.Weight - (RewindSettings.IsLocked(state) ? 0 : Math.Max(expire.EvictBytes, 0));
        foreach (PastRow row in Oldest(_rows, state, RowsPerCommandMax))
        {
            bool isExpired = state.IsRowExpired(row.Until, row.Time, counters, context.ExpiryTimeMs);
            if (row.Until > restore?.Index || (!isExpired && state.Weight <= weightMax))
                break;
            if (!isExpired)
                state.EvictedMs = context.TimeMs;
            FreeOldest(state, row);
        }

        _page.More = _page.FreedRows == RowsPerCommandMax;
        if (restore is null && state.IsBucketExpired(counters, context.ExpiryTimeMs))
            RemoveBucket(state);
        settings.RemoveIfUnused(state);
        _page.Buckets.Add(new RewindBucket { Row = state });
        return new CommandResult { Rewind = _page };
    }

    public CommandResult Apply(PurgeRewind purge)
    {
        if (_history.StateOf(purge.BucketId) is not { } state)
            return _rows.Bucket(purge.BucketId) is null && purge.After.IsEmpty ? Refuse(ResultCode.ResultNoSuchBucket) : Ok();
        if (purge is { Key.Length: > 0, Prefix.Length: > 0 })
            return Refuse(ResultCode.ResultInvalidArgument, "A purge takes a key or a prefix, not both.");
        if (RewindSettings.IsLocked(state))
        {
            return Refuse(
                ResultCode.ResultObjectLocked,
                $"The rewind history of the bucket {state.Name} is locked, so it cannot be purged. It expires with its window.");
        }

        if (_rows.RunningRestore(state.BucketId) is not null)
            return RestorePlan.Busy(state.Name);
        if (purge is { Key.Length: 0, Prefix.Length: 0 })
            PurgeAll(state, isFirstPage: purge.After.IsEmpty);
        else
            new KeyPurge(context, state, _page).Apply(purge);
        return new CommandResult { Rewind = _page };
    }

    private void PurgeAll(RewindRow state, bool isFirstPage)
    {
        if (isFirstPage)
        {
            _history.Clock.Mark();
            state.Horizon = Math.Max(state.Horizon, context.Beginning);
            _history.Store(state);
        }

        foreach (PastRow row in Oldest(_rows, state, RowsPerCommandMax).TakeWhile(row => row.Until <= state.Horizon))
            FreeOldest(state, row);
        if (_page.FreedRows == RowsPerCommandMax)
            _page.Next = ByteString.CopyFrom(KeySchema.BytesOf(state.Freed));
        else if (state is { Deleted: not null, Rows: 0 })
            RemoveBucket(state);
    }

    private void FreeOldest(RewindRow state, PastRow row)
    {
        (state.Horizon, state.Freed) = (Math.Max(state.Horizon, row.Until), row.Until);
        (_page.FreedRows, _page.FreedBytes) = (_page.FreedRows + 1, _page.FreedBytes + _history.Free(state, row));
    }

    private void RemoveBucket(RewindRow state)
    {
        // A standby has yet to erase its versions, which may take as long as a retention period.
        if (_rows.Dropped(state.BucketId) is not null && state.IsOn)
        {
            state.Deleted = _history.Clock.Now();
            _history.Store(state);
            return;
        }

        if (_rows.Dropped(state.BucketId) is null && _rows.Bucket(state.BucketId) is { } hidden)
            _rows.DeleteBucket(hidden);
        _history.Remove(state);
    }
}
