using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// The migration row that one command works on, with its phase and its report. A command changes the migration of one bucket at
/// most, but may do so for each of a thousand versions. So the row is changed in place and stored once, if the command succeeds.
/// Invariant: the bucket's row has a copy of the phase for exactly as long as the bucket needs the source.
/// </summary>
internal sealed class MigrationRecord(ApplyContext context)
{
    private const int NotesMax = 100_000;

    private MigrationRow? _migration;

    /// <summary>The last migration of a bucket, to be changed in place; null if it had none.</summary>
    public MigrationRow? Find(BucketRow bucket) => _migration ??= context.Rows.Migration(bucket.Id);

    /// <summary>The same, for a bucket that has one.</summary>
    public MigrationRow Of(BucketRow bucket) => Find(bucket)!;

    /// <summary>True if nothing that was read from the source counts now.</summary>
    public bool IsPaused(BucketRow bucket) => context.HasFeature(Feature.SafeMigrations) && Of(bucket).IsPaused;

    public void Replace(MigrationRow migration) => _migration = migration;

    /// <summary>Changes the phase, and stores the bucket.</summary>
    public void Enter(BucketRow bucket, MigrationPhase phase)
    {
        MigrationRow migration = Of(bucket);
        (migration.Move.Phase, migration.Error) = (phase, "");
        migration.EndedMs = phase == MigrationPhase.Done ? context.TimeMs : 0;
        bucket.Move = phase < MigrationPhase.Sweeping ? migration.Move.Clone() : null;
        context.Core.StoreBucket(bucket);
    }

    /// <summary>What was checked before does not count for this request, and all failing versions are tried again.</summary>
    public void AskToFinish(BucketRow bucket)
    {
        MigrationRow migration = Of(bucket);
        (migration.Finish, migration.CleanChecks, migration.FailedSince) = (true, 0, 0);
        migration.Asks++;
        migration.Reclaim?.ClearKept();
    }

    /// <summary>Begins the cleanup if the administrator has asked to finish, and nothing stands in the way.</summary>
    public void EndIfComplete(BucketRow bucket)
    {
        if (Of(bucket).CanEnd)
            Enter(bucket, MigrationPhase.Dropping);
    }

    /// <summary>Adds a line to the report, or replaces it. Lines beyond the limit are only counted.</summary>
    public void AddNote(BucketRow bucket, NoteKind kind, string key, string versionId, string text)
    {
        byte[] noteKey = KeySchema.MigrationNote(bucket.Id, kind, key, versionId);
        if (context.Rows.View.Get(noteKey) is not null || ++Of(bucket).Notes <= NotesMax)
            context.Rows.Put(noteKey, new MigrationNote { Kind = kind, Key = key, VersionId = versionId, Text = text });
    }

    public void AddNote(BucketRow bucket, NoteKind kind, VersionRow row, string text)
        => AddNote(bucket, kind, row.Key, VersionId.Format(row), text);

    /// <summary>Removes all lines of one kind from the report.</summary>
    /// <param name="bucket">The bucket.</param>
    /// <param name="kind">The kind.</param>
    /// <param name="counted">How many of them were counted, including those that were too many to keep.</param>
    public void RemoveNotes(BucketRow bucket, NoteKind kind, long counted)
    {
        if (counted == 0)
            return;
        byte[] notes = KeySchema.OfBucket(KeySchema.MigrationNoteTable, bucket.Id);
        foreach ((byte[] key, byte[] value) in context.Rows.Page(notes, [], int.MaxValue))
        {
            if (MigrationNote.Parser.ParseFrom(value).Kind == kind)
                context.Rows.Delete(key);
        }

        Of(bucket).Notes -= counted;
    }

    public void Flush()
    {
        if (_migration is not null)
            context.Rows.PutMigration(_migration);
    }
}
