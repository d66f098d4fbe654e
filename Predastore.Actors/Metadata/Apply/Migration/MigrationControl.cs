using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// Applies <see cref="ChangeMove"/>: start, cutover, finish, cancellation and cleanup. The phase only advances, in the order of
/// <see cref="MigrationPhase"/>, so a repeated command does not undo a later one. Invariant: a bucket stops using its source only
/// when each imported version has its data, or has been removed and named in the report.
/// </summary>
internal sealed class MigrationControl(
    ApplyContext context, MigrationRecord record, ImportedVersions imported, ReplicationApplier replication)
{
    private const int SweptPerCommandMax = 1000;

    // What an ended migration may leave of a bucket, also its report.
    private static readonly byte[] LeftTables =
    [
        KeySchema.TombstoneTable, KeySchema.MigrationTable, KeySchema.ReconciledTable, KeySchema.MigrationNoteTable,
        KeySchema.VerifiedTable, KeySchema.ProofTable,
    ];

    private readonly MetadataWriter _rows = context.Rows;

    public static void OnBucketDeleted(ApplyContext context, BucketRow bucket)
        => DeleteRows(context, bucket, context.HasFeature(Feature.StoreTasks) ? SweptPerCommandMax : int.MaxValue);

    public CommandResult Apply(ChangeMove change)
    {
        if (_rows.Bucket(change.Bucket) is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (change is { Start.Length: > 0, Finish: true })
            return Refuse(ResultCode.ResultInvalidArgument, "a move cannot start and finish at once");
        if (change.Start.Length > 0 && Start(bucket, change.Start, change.CurrentOnly) is { } refusal)
            return refusal;
        if (record.Find(bucket) is not { } migration)
        {
            return Refuse(
                ResultCode.ResultNotFound, $"The bucket {bucket.Name} is in no move. Begin one with 's3d admin move start'.");
        }

        if (change.Finish && !change.Cut && migration.Move.Phase == MigrationPhase.Copying)
        {
            return InvalidState(
                $"The move of {bucket.Name} is not cut. Stop the writes to the old store, and run 's3d admin move cut'.");
        }

        if (record.IsPaused(bucket) && (change.Cut || change.Finish || change.Consent is not null))
            return InvalidState($"The migration of {bucket.Name} is paused. 's3d admin migrate status' says how to continue.");
        if (new ReclaimControl(context, record, bucket).Apply(change) is { } notApplied)
            return notApplied;
        if (change.Cut && migration.Move.Phase == MigrationPhase.Copying)
            CutOver(bucket, migration);
        if (change.Finish && migration.Move.Phase == MigrationPhase.CutOver)
            RequestFinish(bucket, migration, change);
        if (change.Cancel && migration.Move.Phase <= MigrationPhase.CutOver)
        {
            migration.Cancelled = true;
            record.Enter(bucket, MigrationPhase.Dropping);
        }

        if ((change.Resume || change.Follow) && migration.IsPaused)
            Resume(bucket, migration, change.Follow);
        UpdateStatus(bucket, migration, change);
        if (change.Sweep > 0)
            Sweep(bucket, migration.Move.Phase, (int)Math.Min(change.Sweep, SweptPerCommandMax));
        return new CommandResult { Bucket = bucket, Moves = new MigrationPage { Moves = { migration } } };
    }

    // A table with more rows than the limit is left to a task.
    private static void DeleteRows(ApplyContext context, BucketRow bucket, int limit)
    {
        // Each start sets this flag.
        if (!bucket.HasAliases)
            return;

        foreach (byte[] prefix in LeftTables.Select(table => KeySchema.OfBucket(table, bucket.Id)))
        {
            List<(byte[] Key, byte[] Value)> page = context.Rows.Page(prefix, [], limit);
            page.ForEach(row => context.Rows.Delete(row.Key));
            if (page.Count == limit)
                context.Core.StartTask(StoreTasks.Deleting(prefix));
        }
    }

    // A rewind can bring a deleted bucket back, with its id, before the task has ended.
    private bool IsDeletingRows(BucketRow bucket) => _rows.Site() is { } site
        && LeftTables.Any(table => site.Tasks.Any(task => task.Prefix.Span.SequenceEqual(KeySchema.OfBucket(table, bucket.Id))));

    private CommandResult? Start(BucketRow bucket, string remote, bool currentOnly)
    {
        if (_rows.Remote(remote) is not { } source)
            return NoRemote(remote);
        if (source.RefusalAsSource is { } untrusted)
            return InvalidState(untrusted);
        if (record.Find(bucket) is { } previous)
        {
            bool isRunning = previous.Move.Phase < MigrationPhase.Done;
            bool isRepeat = previous.Move.Remote == remote && (isRunning || !previous.Cancelled);
            if (isRepeat)
                return null;
            if (isRunning)
                return InvalidState($"The bucket {bucket.Name} is being moved in from {previous.Move.Remote}.");
        }

        if (!context.HasStamps)
            return NoStamps();
        if (!context.HasFeature(Feature.SafeMigrations)
            && context.Rewind.StateOf(bucket.Id) is { Setting.Locked: true, Rows: > 0 })
        {
            return InvalidState(
                $"The bucket {bucket.Name} has a locked rewind history, and a migration would interrupt it. "
                + "Delete the empty bucket and start again: its history stays.");
        }

        if (context.Core.HasVersions(bucket) || _rows.Page(KeySchema.OpenUploads(bucket.Id), [], 1).Count > 0)
        {
            return Refuse(
                ResultCode.ResultBucketNotEmpty,
                $"The bucket {bucket.Name} has objects or uploads here already. "
                + "A move needs an empty bucket, so empty or delete it.");
        }

        if (IsDeletingRows(bucket))
            return InvalidState($"The records of the last migration of {bucket.Name} are being deleted. Try again in a minute.");

        DeleteRows(context, bucket, int.MaxValue);
        record.Replace(new MigrationRow
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            StartedMs = context.TimeMs,
            CurrentOnly = currentOnly,
            Move = new BucketMigration { Id = context.Index, Remote = remote },
            Rate = new FillRate { SinceMs = context.TimeMs },
            Sizes = context.HasFeature(Feature.Reclaim) ? new RemoteSizes() : null,
        });
        bucket.HasAliases = true;
        replication.StreamLifecycle.PrepareForMigration(bucket, remote);
        record.Enter(bucket, MigrationPhase.Copying);
        return null;
    }

    private void CutOver(BucketRow bucket, MigrationRow migration)
    {
        (migration.CutMs, migration.Cursor) = (context.TimeMs, "");
        record.Enter(bucket, MigrationPhase.CutOver);
        if (migration.Verification is not null)
            new VerificationPass(_rows, record, bucket).Begin(isFinal: false);
    }

    // The migration ends later, after a scan without late writes and one more attempt at each failing version.
    private void RequestFinish(BucketRow bucket, MigrationRow migration, ChangeMove change)
    {
        (migration.Drop, migration.Accept) = (change.Drop, change.Accept);
        record.AskToFinish(bucket);
        if (migration is not { Verification: { } pass, Reclaim: null })
            return;

        // A running pass continues, unless it fails: its continuation token may have expired.
        bool isPassDone = pass.Stage == VerifyStage.VerifyDone;
        if (isPassDone || migration.Error.Length > 0)
            new VerificationPass(_rows, record, bucket).Begin(isFinal: pass.Final || isPassDone);
    }

    // What was checked just before the pause may have been checked against the wrong source.
    private void Resume(BucketRow bucket, MigrationRow migration, bool follows)
    {
        (migration.Error, migration.Cursor) = ("", "");

        // What an administrator has given up was meant for the former source. And the creation time of some stores drifts.
        if (follows)
        {
            (migration.Finish, migration.Drop, migration.Accept) = (false, false, false);
            (migration.FollowsSource, migration.SourceCreatedMs) = (true, 0);
        }

        if (migration.Finish)
            record.AskToFinish(bucket);
        if (migration.Verification is not null)
            new VerificationPass(_rows, record, bucket).Begin(isFinal: false);
    }

    private void UpdateStatus(BucketRow bucket, MigrationRow migration, ChangeMove change)
    {
        if (change.HasBytesPerSecond)
            migration.BytesPerSecond = change.BytesPerSecond;

        // After a consent, the source is emptied on purpose.
        bool isLatePause = migration.Reclaim is not null
            && change.Error.StartsWith(MigrationRow.SourceChanged, StringComparison.Ordinal);
        if (change.HasError && migration.Move.Phase <= MigrationPhase.CutOver && !record.IsPaused(bucket) && !isLatePause)
            migration.Error = change.Error;
        if (change.SourceCreatedMs != 0 && !migration.HasSourceCreatedMs)
            migration.SourceCreatedMs = change.SourceCreatedMs;
        if (change.Settings.Count > 0)
        {
            migration.Settings.Clear();
            migration.Settings.Add(change.Settings);
        }

        foreach (MigrationNote note in change.Notes)
            record.AddNote(bucket, note.Kind, note.Key, note.VersionId, note.Text);
    }

    // One step of the two cleanup phases. A phase ends when its tables are empty.
    private void Sweep(BucketRow bucket, MigrationPhase phase, int limit)
    {
        if (phase is not (MigrationPhase.Dropping or MigrationPhase.Sweeping))
            return;
        byte[] tables = phase == MigrationPhase.Dropping
            ? [KeySchema.PendingDataTable, KeySchema.PendingHeadersTable]
            : [KeySchema.TombstoneTable, KeySchema.ReconciledTable, KeySchema.VerifiedTable, KeySchema.ProofTable];
        foreach (byte table in tables)
        {
            List<(byte[] Key, byte[] Value)> page = _rows.Page(KeySchema.OfBucket(table, bucket.Id), [], limit);
            foreach ((byte[] key, byte[] value) in page)
            {
                if (phase == MigrationPhase.Dropping)
                    AbandonFetch(bucket, key, PendingFetch.Parser.ParseFrom(value).Error);
                else
                    _rows.Delete(key);
            }

            if (page.Count == limit)
                return;
        }

        record.Enter(bucket, phase + 1);
    }

    // A version without data is removed. One with data keeps the headers that were fetched before the cutover.
    private void AbandonFetch(BucketRow bucket, byte[] pendingKey, string error)
    {
        (string key, Position position) = KeySchema.VersionOfPendingFetch(pendingKey);
        VersionRow row = _rows.Version(bucket.Id, key, position)!;
        if (row.Remote is not null)
        {
            context.Core.EraseVersion(bucket, row);
            record.AddNote(bucket, NoteKind.NoteDropped, row, error.Length > 0 ? error : "The move was cancelled.");
            return;
        }

        imported.Update(bucket, row, () => row.Headers = HeadersRead.HeadersFinal);
        if (error.Length > 0)
            record.AddNote(bucket, NoteKind.NoteChanged, row, $"Its tags and locks are from before the cut. {error}");
    }
}
