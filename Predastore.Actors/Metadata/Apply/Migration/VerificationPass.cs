using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// The progress and the counts of the verification, which compares a migrated bucket with second listings of its source.
/// Invariant: a key counts once in each stage of a pass, even if a page is repeated after a restart or the source lists the key
/// twice. For that, each counted key leaves a row until the migration ends.
/// </summary>
internal sealed class VerificationPass(MetadataWriter rows, MigrationRecord record, BucketRow bucket)
{
    private readonly MigrationRow _migration = record.Of(bucket);

    /// <summary>Begins a new pass, and removes the mismatches of the last one from the report.</summary>
    public void Begin(bool isFinal)
    {
        record.RemoveNotes(bucket, NoteKind.NoteMismatch, _migration.Verification?.Mismatches ?? 0);
        _migration.Verification = new Verification { Pass = (_migration.Verification?.Pass ?? 0) + 1, Final = isFinal };
    }

    /// <summary>False if the command is for another pass or page.</summary>
    public bool TryApply(VerifyMove verify)
    {
        if (_migration.Verification is not { } pass)
        {
            Begin(isFinal: false);
            return true;
        }

        if (verify.Pass != pass.Pass || verify.Step != pass.Step || pass.Stage == VerifyStage.VerifyDone)
            return false;
        foreach (VerifiedKey key in verify.Keys.Where(key => pass.Final && !rows.IsVerified(_migration, key.Key, pass.Stage)))
        {
            rows.Put(KeySchema.Verified(bucket.Id, key.Key, pass.Stage), new Verification { Pass = pass.Pass });
            Count(pass, key);
        }

        if (verify.HasNext)
            Advance(pass, verify.Next);
        return true;
    }

    private void Advance(Verification pass, string cursor)
    {
        (pass.Step, pass.Cursor) = (pass.Step + 1, cursor);

        // Only the final pass has the last stage.
        if (cursor.Length == 0)
            pass.Stage = pass is { Final: false, Stage: VerifyStage.VerifyCurrent } ? VerifyStage.VerifyDone : pass.Stage + 1;
        if (pass is { Final: false, Stage: VerifyStage.VerifyDone } && _migration.Finish)
            Begin(isFinal: true);
    }

    private void Count(Verification pass, VerifiedKey key)
    {
        if (pass.Stage == VerifyStage.VerifyCurrent)
            (pass.Objects, pass.Bytes) = (pass.Objects + 1, pass.Bytes + (long)key.Size);
        switch (key.Match)
        {
            case MatchKind.MatchSame:
                (pass.Same, pass.SameBytes) = (pass.Same + 1, pass.SameBytes + (long)key.Size);
                break;
            case MatchKind.MatchSuperseded:
                pass.Superseded++;
                break;
            case MatchKind.MatchUnreadable:
                pass.Unreadable++;
                break;
            case MatchKind.MatchUnlisted:
                pass.Unlisted++;
                break;
            default:
                // Two stages may find the same version, so only a new line of the report counts.
                long notesBefore = _migration.Notes;
                record.AddNote(bucket, NoteKind.NoteMismatch, key.Key, key.VersionId, key.Text);
                pass.Mismatches += _migration.Notes - notesBefore;
                break;
        }
    }
}
