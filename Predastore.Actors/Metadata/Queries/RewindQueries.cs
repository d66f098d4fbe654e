using Google.Protobuf;
using Predastore.Actors.Metadata.Apply.Rewind;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using Predastore.Shards.Disk;
using What = Predastore.Actors.Metadata.QueryRewind.WhatOneofCase;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>Answers the queries about the rewind history, and reads at a point in time.</summary>
internal sealed class RewindQueries(MetadataReader rows)
{
    private const int LogScanMax = 10_000;

    private readonly RewindWindow _window = new(rows, rows.Applied().Index);

    public QueryResult Answer(QueryRewind query)
    {
        RewindCounters counters =
            rows.Counters().Rewind ?? new RewindCounters { DefaultSetting = new RewindSetting(), Clock = new RewindTime() };
        var result = new QueryResult { Rewind = new RewindPage { Counters = counters } };
        switch (query.WhatCase)
        {
            case What.Buckets:
                AddBuckets(result.Rewind, query.Buckets);
                break;
            case What.Log when rows.Bucket(query.Log.BucketId) is { } bucket:
                AddLog(result.Rewind, bucket, query.Log);
                break;
            case What.Log:
                result.Code = ResultCode.ResultNoSuchBucket;
                break;
            case What.Resolve:
                Resolve(query.Resolve, result);
                break;
            case What.Plan:
                RestoreQueries.AddPlan(rows, result, query.Plan);
                break;
            case What.LeftOut:
                RestoreQueries.AddLeftOut(rows, result, query.LeftOut);
                break;
            case What.Evictable:
                new EvictionSearch(rows, query.Evictable).Fill(result.Rewind);
                break;
            case What.Restores:
                result.Rewind.Restores.AddRange(rows.Restores());
                break;
            default:
                result.Rewind.OldestMark = rows.TimeMarkFrom(counters.ExpiredSecond + 1);
                break;
        }

        return result;
    }

    /// <summary>The version, without its data rows.</summary>
    public QueryResult Answer(GetVersion query)
    {
        var result = new QueryResult();
        if (Resolve(query.At, result) is not { } snapshot)
            return result;
        PastRow? found = snapshot.Find(rows, query.Key);
        if (found is { Version.Remote: not null })
        {
            result.Code = ResultCode.ResultOutsideWindow;
            result.Message = "A migration has not copied that version yet. Read it from the bucket itself.";
            return result;
        }

        if (found is { Evicted: true })
        {
            result.Code = ResultCode.ResultOutsideWindow;
            result.Message = "The object existed at that time, but that version was evicted from the rewind history for space, "
                + "or was deleted before a migration had copied it.";
            return result;
        }

        // Some clients repeat a read with the version id of their first response.
        if (found is { Version.DeleteMarker: false }
            && (query.VersionId.Length == 0 || query.VersionId == VersionId.Format(found.Version)))
            (result.Version, result.IsLatest, result.Rewind) =
                (found.Version, true, new RewindPage { Until = found.Until, Cause = found.Cause });
        else
            result.Code = query.VersionId.Length == 0 ? ResultCode.ResultNoSuchKey : ResultCode.ResultNoSuchVersion;
        return result;
    }

    public QueryResult Answer(ListVersions query)
    {
        var result = new QueryResult();
        if (query.AllVersions)
        {
            (result.Code, result.Message) = (ResultCode.ResultInvalidArgument, "Rewind lists only current objects.");
        }
        else if (Resolve(query.At, result) is { } snapshot && query.Limit > 0)
        {
            using var listing = new RewindListing(rows.View, snapshot, query);
            listing.Fill(result, (int)Math.Min(query.Limit, MetadataQueries.RowsMax), query.Brief);
        }

        return result;
    }

    private BucketSnapshot? Resolve(RewindPoint point, QueryResult result)
    {
        result.Bucket = _window.FindBucket(point);
        if (result.Bucket is null)
            result.Code = ResultCode.ResultNoSuchBucket;
        else if (_window.Resolve(result.Bucket, point, out CommandResult refusal) is { } snapshot)
            return snapshot;
        else
            (result.Code, result.Message) = (refusal.Code, refusal.Message);
        return null;
    }

    private void AddBuckets(RewindPage page, ListRewind query)
    {
        foreach (ulong id in BucketIds(page, query))
        {
            if (_window.FindBucket(new RewindPoint { BucketId = id }) is not { } bucket)
                continue;
            RewindRow state = rows.Rewind(id) ?? new RewindRow { BucketId = id, Name = bucket.Name, Setting = new() };
            var one = new RewindBucket { Row = state, Owner = bucket.Owner, CreatedMs = bucket.CreatedMs };
            if (query.WithEarliest && state.IsOn && (state.Rows > 0 || !state.IsMigrating))
                one.EarliestSecond = _window.FirstSecondAfter(state.EarliestIndex);
            if (state.Rows > 0 && HistoryExpiry.Oldest(rows, state, 1).FirstOrDefault() is { } oldest)
                (one.Oldest, one.OldestUntil) = (oldest.Time, oldest.Until);
            page.Buckets.Add(one);
        }
    }

    private IEnumerable<ulong> BucketIds(RewindPage page, ListRewind query)
    {
        if (query.BucketId != 0)
            return [query.BucketId];
        if (query.Name.Length > 0)
        {
            IEnumerable<ulong> deleted = rows.Page([KeySchema.DroppedTable], [], int.MaxValue)
                .Select(row => DroppedRow.Parser.ParseFrom(row.Value))
                .Where(dropped => dropped.Name == query.Name).Select(dropped => dropped.BucketId)
                .Concat(rows.StoredBuckets($"{KeySchema.DeletedBucketPrefix}{query.Name}/").Select(bucket => bucket.Id))
                .OrderByDescending(id => rows.Rewind(id)?.DeletedIndex).Take(MetadataQueries.RowsMax);
            return rows.Bucket(query.Name) is { } live ? deleted.Prepend(live.Id) : deleted;
        }

        bool isSummary = query.SummaryAtMs > 0 && rows.Index.Serves(query.After.Span);
        byte[] from = [.. query.After.Span, 0];
        var stored = isSummary ? Noticed(query.SummaryAtMs, from) : rows.Walk([KeySchema.RewindTable], from);
        List<(byte[] Key, byte[] Value)> found = [.. stored.Take(MetadataQueries.RowsMax)];
        if (found.Count == MetadataQueries.RowsMax)
            page.Next = ByteString.CopyFrom(found[^1].Key);
        IEnumerable<RewindRow> states = found.Select(row => RewindRow.Parser.ParseFrom(row.Value));
        if (isSummary)
            page.Sums = rows.Index.RewindSums;
        if (isSummary && query.After.IsEmpty)
        {
            // If the bucket with the shortest window has a notice, one of the pages has it anyway.
            states = states.Concat(rows.Index.Walk(IndexEntries.KeyOf(IndexKind.RewindByWindow)).Take(1)
                .Select(row => RewindRow.Parser.ParseFrom(row.Value))
                .Where(state => state.NoticeUntilMs < query.SummaryAtMs));
        }

        return states.Select(state => state.BucketId);
    }

    private IEnumerable<(byte[] Key, byte[] Value)> Noticed(long nowMs, byte[] from)
    {
        byte[] prefix = IndexEntries.KeyOf(IndexKind.RewindByNotice), first = [.. prefix, .. KeySchema.BytesOf((ulong)nowMs)];
        return rows.Index.Walk(prefix, from.AsSpan().SequenceCompareTo(first) > 0 ? from : first);
    }

    private void AddLog(RewindPage page, BucketRow bucket, ListPast query)
    {
        if (rows.Rewind(bucket.Id) is not { Rows: > 0 } state)
            return;
        long limit = query.Limit is 0 or > MetadataQueries.RowsMax ? MetadataQueries.RowsMax : query.Limit;
        byte[] log = KeySchema.OfBucket(KeySchema.PastLogTable, bucket.Id);
        byte[] wanted = KeySchema.KeysFrom(KeySchema.PastTable, bucket.Id, KeySchema.Escape(query.Prefix));
        using IKvCursor cursor = rows.View.Cursor();
        cursor.SeekForPrev(query.After.IsEmpty ? KeySchema.After(log) : [.. log, .. query.After.Span]);
        for (int read = 0; cursor.Valid && cursor.Key.StartsWith(log) && KeySchema.NumberIn(cursor.Key) > state.Horizon; read++)
        {
            if (page.Log.Count == limit || read == LogScanMax)
            {
                page.Next = ByteString.CopyFrom(cursor.Key[log.Length..]);
                return;
            }

            if (cursor.Value.StartsWith(wanted) && rows.Past(cursor.Value) is { } row
                && (!query.StillDeleted || IsStillDeleted(bucket, state, row)))
            {
                row.Version.ClearData();
                page.Log.Add(row);
            }

            cursor.Prev();
        }
    }

    private bool IsStillDeleted(BucketRow bucket, RewindRow state, PastRow row)
        => row.Cause != PastCause.Renamed
            && (rows.Newest(bucket, row.Version.Key) is not { } newest || (newest.DeleteMarker && newest.Since > state.Horizon))
            && rows.Page(KeySchema.PastOf(bucket.Id, row.Version.Key), [.. KeySchema.Past(row), 0], 1).Count == 0;
}
