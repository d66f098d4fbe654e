using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The phases of a move, its report, and what it lets clients do.</content>
internal sealed partial class CommandApplier
{
    private const int MoveNeedsMax = 32;
    private const int MoveNotesMax = 100_000;
    private const int MoveRowsSweptMax = 1000;

    // The move that this command changes. It is stored once, if the command succeeds.
    private MigrationRow? _move;

    private MigrationRow MoveOf(BucketRow bucket) => _move ??= _rows.Move(bucket.Id)!;

    private CommandResult Change(ChangeMove change)
    {
        if (_rows.Bucket(change.Bucket) is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (change is { Start.Length: > 0, Finish: true })
            return Refuse(ResultCode.ResultInvalidArgument, "a move cannot start and finish at once");
        _move = _rows.Move(bucket.Id);
        if (change.Start.Length > 0 && Start(bucket, change.Start, change.CurrentOnly) is { } refused)
            return refused;
        if (_move is not { } move)
            return Refuse(
                ResultCode.ResultNotFound, $"The bucket {bucket.Name} is in no move. Begin one with 's3d admin move start'.");
        if (change.Finish && !change.Cut && move.Move.Phase == MigrationPhase.Copying)
        {
            return Refuse(
                ResultCode.ResultInvalidState,
                $"The move of {bucket.Name} is not cut. Stop the writes to the old store, and run 's3d admin move cut'.");
        }

        if (change.Cut && move.Move.Phase == MigrationPhase.Copying)
        {
            (move.CutMs, move.Cursor) = (TimeMs, "");
            Enter(bucket, MigrationPhase.CutOver);
            if (move.Verification is not null)
                new VerificationPass(_rows, move).Begin(isFinal: false);
        }

        if (change.Finish && move.Move.Phase == MigrationPhase.CutOver)
        {
            (move.Finish, move.Drop, move.CleanChecks, move.Asks, move.FailedSince) = (true, change.Drop, 0, move.Asks + 1, 0);
            move.Accept = change.Accept;

            // A pass that is under way continues, unless it fails: its continuation token may have expired.
            if (move.Verification is { } pass && (pass.Stage == VerifyStage.VerifyDone || move.Error.Length > 0))
                new VerificationPass(_rows, move).Begin(pass.Final || pass.Stage == VerifyStage.VerifyDone);
        }

        if (change.Cancel && move.Move.Phase <= MigrationPhase.CutOver)
        {
            move.Cancelled = true;
            Enter(bucket, MigrationPhase.Dropping);
        }

        move.BytesPerSecond = change.HasBytesPerSecond ? change.BytesPerSecond : move.BytesPerSecond;
        move.Error = change.HasError && move.Move.Phase <= MigrationPhase.CutOver ? change.Error : move.Error;
        foreach (MigrationNote note in change.Notes)
            Note(bucket, note.Kind, note.Key, note.VersionId, note.Text);
        if (change.Sweep > 0)
            Sweep(bucket, (int)Math.Min(change.Sweep, MoveRowsSweptMax));
        return new CommandResult { Bucket = bucket, Moves = new MigrationPage { Moves = { move } } };
    }

    private CommandResult? Start(BucketRow bucket, string remote, bool currentOnly)
    {
        if (_rows.Remote(remote) is null)
            return NoRemote(remote);
        if (_move is { Move.Phase: < MigrationPhase.Done } or { Cancelled: false } && _move.Move.Remote == remote)
            return null;
        if (_move is { Move.Phase: < MigrationPhase.Done })
            return Refuse(ResultCode.ResultInvalidState, $"The bucket {bucket.Name} is being moved in from {_move.Move.Remote}.");
        if (_rows.Counters().Origin == 0)
            return NoStamps();
        if (HasVersions(bucket) || _rows.Page(KeySchema.OpenUploads(bucket.Id), [], 1).Count > 0)
        {
            return Refuse(
                ResultCode.ResultBucketNotEmpty,
                $"The bucket {bucket.Name} has objects or uploads here already. "
                + "A move needs an empty bucket, so empty or delete it.");
        }

        ForgetMove(bucket);
        _move = new MigrationRow
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            StartedMs = TimeMs,
            CurrentOnly = currentOnly,
            Move = new BucketMigration { Id = _index, Remote = remote },
            Rate = new FillRate { SinceMs = TimeMs },
        };
        bucket.HasAliases = true;
        AwaitMove(bucket, remote);
        Enter(bucket, MigrationPhase.Copying);
        return null;
    }

    private CommandResult Verify(VerifyMove verify)
    {
        if (_rows.Bucket(verify.Bucket) is not { Move: { Phase: <= MigrationPhase.CutOver } state } bucket || state.Id != verify.Move)
            return Refuse(ResultCode.ResultConflict, "the migration has ended");
        if (!verify.Keys.All(one => ValidKey(one.Key)))
            return Refuse(ResultCode.ResultInvalidArgument, "a verified key is not valid");
        if (!new VerificationPass(_rows, MoveOf(bucket)).Apply(
            verify, one => Note(bucket, NoteKind.NoteMismatch, one.Key, one.VersionId, one.Text)))
            return Refuse(ResultCode.ResultConflict, "the verification is at another page");
        if (MoveOf(bucket).CanEnd)
            Enter(bucket, MigrationPhase.Dropping);
        return Ok();
    }

    private void Enter(BucketRow bucket, MigrationPhase phase)
    {
        MigrationRow move = MoveOf(bucket);
        (move.Move.Phase, move.Error) = (phase, "");
        move.EndedMs = phase == MigrationPhase.Done ? TimeMs : 0;
        ChangeBucket(bucket, () => bucket.Move = phase < MigrationPhase.Sweeping ? move.Move.Clone() : null);
    }

    private void Sweep(BucketRow bucket, int limit)
    {
        MigrationPhase phase = MoveOf(bucket).Move.Phase;
        if (phase is not (MigrationPhase.Dropping or MigrationPhase.Sweeping))
            return;
        byte[] tables = phase == MigrationPhase.Dropping
            ? [KeySchema.OwedBytesTable, KeySchema.OwedHeadersTable]
            : [KeySchema.TombstoneTable, KeySchema.SettledTable, KeySchema.VerifiedTable];
        foreach (byte table in tables)
        {
            List<(byte[] Key, byte[] Value)> rows = _rows.Page(KeySchema.OfBucket(table, bucket.Id), [], limit);
            foreach ((byte[] key, byte[] value) in rows)
            {
                if (phase == MigrationPhase.Dropping)
                    GiveUp(bucket, KeySchema.VersionOfOwed(key), PendingFetch.Parser.ParseFrom(value).Error);
                else
                    _rows.Delete(key);
            }

            if (rows.Count == limit)
                return;
        }

        Enter(bucket, phase + 1);
    }

    private void GiveUp(BucketRow bucket, (string Key, Position Position) at, string error)
    {
        VersionRow row = _rows.Version(bucket.Id, at.Key, at.Position)!;
        if (row.Remote is not null)
        {
            EraseVersion(bucket, row);
            string why = error.Length > 0 ? error : "The move was cancelled.";
            Note(bucket, NoteKind.NoteDropped, row.Key, VersionId.Format(row), why);
            return;
        }

        Rewrite(bucket, row, () => row.Headers = HeadersRead.HeadersFinal);
        if (error.Length > 0)
            Note(bucket, NoteKind.NoteChanged, row.Key, VersionId.Format(row),
                $"Its tags and locks are from before the cut. {error}");
    }

    private void ForgetMove(BucketRow bucket)
    {
        if (!bucket.HasAliases)
            return;
        byte[] tables =
        [
            KeySchema.TombstoneTable, KeySchema.MoveTable, KeySchema.SettledTable, KeySchema.MoveNoteTable,
            KeySchema.VerifiedTable,
        ];
        foreach (byte table in tables)
        {
            foreach ((byte[] key, _) in _rows.Page(KeySchema.OfBucket(table, bucket.Id), [], int.MaxValue))
                _rows.Delete(key);
        }
    }

    private void Note(BucketRow bucket, NoteKind kind, string key, string id, string text)
    {
        byte[] at = KeySchema.MigrationNote(bucket.Id, kind, key, id);
        if (_rows.View.Get(at) is not null || ++MoveOf(bucket).Notes <= MoveNotesMax)
            _rows.Put(at, new MigrationNote { Kind = kind, Key = key, VersionId = id, Text = text });
    }

    // Without it, the check at the end would take a version that was deleted here for a late write.
    private void Bury(BucketRow bucket, VersionRow row)
    {
        if (bucket.Move is not null && Stamp.IsImported(row.Position) && !Planted.Has(PlantedBug.MoveTombstoneDropped))
            _rows.Put(KeySchema.Tombstone(bucket.Id, row.Key, VersionId.Format(row)), ListedVersion.Of(row));
    }

    // The listing may have omitted what a client deletes. A tombstone without a stamp keeps the verification from fetching it.
    private void BuryUnseen(BucketRow bucket, DeleteItem item)
    {
        if (bucket.Move is null || _rows.Cluster()!.FeatureLevel < Feature.VerifiedMoves || !ValidKey(item.Key))
            return;
        string id = item.VersionId.Length == 0 && bucket.Versioning == Versioning.Off ? VersionId.Null : item.VersionId;
        byte[] tombstone = KeySchema.Tombstone(bucket.Id, item.Key, id);
        if (id.Length > 0 && _rows.View.Get(tombstone) is null)
            _rows.Put(tombstone, new ListedVersion { Id = id });
    }

    // Null if a client may change the bucket now.
    private CommandResult? CheckMove(BucketRow bucket, Func<MigrationNeeds, IEnumerable<MigrationNeed?>> needsOf)
    {
        if (MigrationNeeds.Of(_rows, bucket) is not { } needs)
            return null;
        var result = new CommandResult { Code = ResultCode.ResultMoving, Moves = new MigrationPage() };
        if (bucket.Move.Phase == MigrationPhase.Copying)
            return result;
        result.Moves.Needs.AddRange(needsOf(needs).OfType<MigrationNeed>().Distinct().Take(MoveNeedsMax));
        return result.Moves.Needs.Count > 0 ? result : null;
    }

    // A plain write need not wait, because it lies above all that may still come.
    private CommandResult? CheckMove(BucketRow bucket, string key, Preconditions? wanted, VersionRow? newest)
        => bucket.Move is null ? null : CheckMove(bucket, needs => wanted is null ? [] : [needs.OfKey(key, newest)]);

    private MigrationNeed? NeedOf(MigrationNeeds needs, BucketRow bucket, DeleteItem item)
    {
        if (!ValidKey(item.Key))
            return null;
        bool mayBeLocked = bucket.ObjectLock && item.VersionId.Length > 0 && !Planted.Has(PlantedBug.UnknownLockIgnored);
        return needs.OfKey(item.Key)
            ?? (mayBeLocked ? needs.OfHeaders(_rows.VersionById(bucket, item.Key, item.VersionId, out _)) : null);
    }
}
