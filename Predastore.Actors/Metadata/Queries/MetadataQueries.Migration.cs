using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>Migrations, their reports, and their pending fetches.</content>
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
        => bucket.Move is not null && _rows.Migration(bucket.Id) is { Scans: > 0 } migration
            && (migration.IsPaused || HoldRows.Read(_rows).PausesJobs);

    private QueryResult Answer(ListMoves query)
    {
        var result = new QueryResult { Moves = new MigrationPage { Remotes = { _rows.Remotes() } } };
        if (result.Moves.Remotes.Count > 0)
            result.Holds = HoldRows.Read(_rows);
        if (query.Bucket.Length == 0)
        {
            IEnumerable<MigrationRow> rows = PageOf(result, [KeySchema.MigrationTable], query.After, RowsMax)
                .Select(one => MigrationRow.Parser.ParseFrom(one.Value));
            result.Moves.Moves.AddRange(rows.Where(row => !query.Running || row.Move.Phase != MigrationPhase.Done));
            return result;
        }

        if ((result.Bucket = _rows.Bucket(query.Bucket)) is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (_rows.Migration(bucket.Id) is { } migration)
            result.Moves.Moves.Add(migration);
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
        byte[] notes = KeySchema.OfBucket(KeySchema.MigrationNoteTable, bucket.Id);
        result.Moves.Notes.AddRange(PageOf(result, notes, query.After, Limit(query.Limit, RowsMax))
            .Select(row => MigrationNote.Parser.ParseFrom(row.Value)));
        return result;
    }

    private QueryResult Answer(MatchListing query)
    {
        if (_rows.Bucket(query.Bucket) is not { Move: not null } bucket
            || _rows.Migration(bucket.Id) is not { Verification: not null } migration)
            return Refuse(ResultCode.ResultNotFound);
        var match = new ListingMatch(_rows, bucket, migration);
        IEnumerable<MatchKind> matches = query.Versions.Take(RowsMax).Select(listed => match.Of(query.Stage, listed));
        return new QueryResult { Moves = new MigrationPage { Matches = { matches } } };
    }

    private QueryResult Answer(MatchLeftovers query)
    {
        QueryResult result = Answer(new ListMoves { Bucket = query.Bucket });
        if (result is not { Bucket.Move.Phase: MigrationPhase.CutOver, Moves.Moves: [{ Reconciled: true } migration] })
            return Refuse(ResultCode.ResultNotFound);
        var match = new LeftoverMatch(_rows, result.Bucket, migration, query.HasStaleDrives);
        result.Moves.Copies.AddRange(query.Versions.Take(RowsMax).Select(match.Of));
        return result;
    }

    // Versions without data come first. Headers are fetched again only after the cutover.
    private QueryResult Answer(ListPendingFetches query)
    {
        QueryResult result = Answer(new ListMoves { Bucket = query.Bucket });
        if (result.Bucket is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        byte table = query.After.IsEmpty ? KeySchema.PendingDataTable : query.After[0];
        if (table is not (KeySchema.PendingDataTable or KeySchema.PendingHeadersTable))
            return Refuse(ResultCode.ResultInvalidArgument, "cursor");
        foreach ((byte[] key, byte[] value) in PageOf(
            result, KeySchema.OfBucket(table, bucket.Id), query.After, Limit(query.Limit, RowsMax)))
        {
            (string name, Position position) = KeySchema.VersionOfPendingFetch(key);
            VersionRow row = _rows.Version(bucket.Id, name, position)!;
            if (row.Remote is null)
                row.ClearData();
            result.Entries.Add(new ListEntry { Version = row });
            result.Moves.PendingFetches.Add(PendingFetch.Parser.ParseFrom(value));
        }

        if (!result.Truncated && table == KeySchema.PendingDataTable && bucket.Move?.Phase == MigrationPhase.CutOver)
            (result.Truncated, result.NextCursor) = (true, ByteString.CopyFrom(KeySchema.PendingHeadersTable));
        return result;
    }

    private List<(byte[] Key, byte[] Value)> PageOf(QueryResult result, byte[] prefix, ByteString after, int limit)
        => result.TakePage(_rows.Walk(prefix, [.. after.Span, 0]), limit);
}
