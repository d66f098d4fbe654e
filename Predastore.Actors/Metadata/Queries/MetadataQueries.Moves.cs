using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>Moves, their reports, and the versions that they still owe.</content>
public sealed partial class MetadataQueries
{
    // A listing keeps the entries that it has found so far.
    private static QueryResult Moving(QueryResult result, MigrationNeed need)
    {
        (result.Code, result.Moves) = (ResultCode.ResultMoving, new MigrationPage { Needs = { need } });
        return result;
    }

    // A paused migration that has listed its whole source once serves that state, and does not ask the source.
    private bool ServesLastListing(BucketRow bucket)
        => bucket.Move is not null && HoldRows.Read(_rows).PausesJobs && _rows.Move(bucket.Id) is { Scans: > 0 };

    private QueryResult Answer(ListMoves query)
    {
        var result = new QueryResult { Moves = new MigrationPage { Remotes = { _rows.Remotes() } } };
        if (result.Moves.Remotes.Count > 0)
            result.Holds = HoldRows.Read(_rows);
        if (query.Bucket.Length == 0)
        {
            IEnumerable<MigrationRow> rows = PageOf(result, [KeySchema.MoveTable], query.After, RowsMax)
                .Select(one => MigrationRow.Parser.ParseFrom(one.Value));
            result.Moves.Moves.AddRange(rows.Where(row => !query.Running || row.Move.Phase != MigrationPhase.Done));
            return result;
        }

        if ((result.Bucket = _rows.Bucket(query.Bucket)) is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (_rows.Move(bucket.Id) is { } move)
            result.Moves.Moves.Add(move);
        if (bucket.Move?.Phase == MigrationPhase.CutOver
            && MigrationNeeds.Of(_rows, bucket)!.OfRange("", [], KeyRange.BehindAll("")) is { } gap)
            result.Moves.Needs.Add(gap);
        return result;
    }

    private QueryResult Answer(ListMoveNotes query)
    {
        QueryResult result = Answer(new ListMoves { Bucket = query.Bucket });
        if (result.Bucket is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        byte[] notes = KeySchema.OfBucket(KeySchema.MoveNoteTable, bucket.Id);
        result.Moves.Notes.AddRange(
            PageOf(result, notes, query.After, Limit(query.Limit, RowsMax)).Select(one => MigrationNote.Parser.ParseFrom(one.Value)));
        return result;
    }

    private QueryResult Answer(MatchListing query)
    {
        if (_rows.Bucket(query.Bucket) is not { Move: not null } bucket
            || _rows.Move(bucket.Id) is not { Verification: not null } move)
            return Refuse(ResultCode.ResultNotFound);
        var match = new ListingMatch(_rows, bucket, move);
        IEnumerable<MatchKind> matches = query.Versions.Take(RowsMax).Select(listed => match.Of(query.Stage, listed));
        return new QueryResult { Moves = new MigrationPage { Matches = { matches } } };
    }

    // Bytes come first. Headers are read again only after the cut.
    private QueryResult Answer(ListPendingFetches query)
    {
        QueryResult result = Answer(new ListMoves { Bucket = query.Bucket });
        if (result.Bucket is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        byte table = query.After.IsEmpty ? KeySchema.OwedBytesTable : query.After[0];
        if (table is not (KeySchema.OwedBytesTable or KeySchema.OwedHeadersTable))
            return Refuse(ResultCode.ResultInvalidArgument, "cursor");
        foreach ((byte[] key, byte[] value) in PageOf(
            result, KeySchema.OfBucket(table, bucket.Id), query.After, Limit(query.Limit, RowsMax)))
        {
            (string name, Position position) = KeySchema.VersionOfOwed(key);
            VersionRow row = _rows.Version(bucket.Id, name, position)!;
            if (row.Remote is null)
                row.ClearData();
            result.Entries.Add(new ListEntry { Version = row });
            result.Moves.PendingFetches.Add(PendingFetch.Parser.ParseFrom(value));
        }

        if (!result.Truncated && table == KeySchema.OwedBytesTable && bucket.Move?.Phase == MigrationPhase.CutOver)
            (result.Truncated, result.NextCursor) = (true, ByteString.CopyFrom(KeySchema.OwedHeadersTable));
        return result;
    }

    private List<(byte[] Key, byte[] Value)> PageOf(QueryResult result, byte[] prefix, ByteString after, int limit)
    {
        List<(byte[] Key, byte[] Value)> rows = _rows.Page(prefix, [.. after.Span, 0], limit + 1);
        if (rows.Count <= limit)
            return rows;
        rows.RemoveAt(limit);
        (result.Truncated, result.NextCursor) = (true, ByteString.CopyFrom(rows[^1].Key));
        return rows;
    }
}
