using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// The progress and the counts of the verification of a migration. Each counted key leaves a row until the migration ends, so a
/// page that is repeated after a restart, or a key that the source lists twice, counts once.
/// </summary>
internal sealed class VerificationPass(MetadataWriter rows, MigrationRow move)
{
    /// <summary>Begins a new pass, and removes the mismatches of the last one from the report.</summary>
    public void Begin(bool isFinal)
    {
        if (move.Verification is { Mismatches: > 0 } last)
        {
            foreach ((byte[] key, byte[] value) in rows.Page(
                KeySchema.OfBucket(KeySchema.MoveNoteTable, move.BucketId), [], int.MaxValue))
            {
                if (MigrationNote.Parser.ParseFrom(value).Kind == NoteKind.NoteMismatch)
                    rows.Delete(key);
            }

            move.Notes -= last.Mismatches;
        }

        move.Verification = new Verification { Pass = (move.Verification?.Pass ?? 0) + 1, Final = isFinal };
    }

    /// <summary>False if the command is for another pass or page.</summary>
    /// <param name="verify">The command.</param>
    /// <param name="report">Adds a mismatch to the report.</param>
    public bool Apply(VerifyMove verify, Action<VerifiedKey> report)
    {
        if (move.Verification is not { } pass)
        {
            Begin(isFinal: false);
            return true;
        }

        if (verify.Pass != pass.Pass || verify.Step != pass.Step || pass.Stage == VerifyStage.VerifyDone)
            return false;
        foreach (VerifiedKey key in verify.Keys.Where(one => pass.Final && !rows.IsVerified(move, one.Key, pass.Stage)))
        {
            rows.Put(KeySchema.Verified(move.BucketId, key.Key, pass.Stage), new Verification { Pass = pass.Pass });
            Count(pass, key, report);
        }

        if (!verify.HasNext)
            return true;
        (pass.Step, pass.Cursor) = (pass.Step + 1, verify.Next);
        if (verify.Next.Length == 0)
            pass.Stage = pass is { Final: false, Stage: VerifyStage.VerifyCurrent } ? VerifyStage.VerifyDone : pass.Stage + 1;
        if (pass is { Final: false, Stage: VerifyStage.VerifyDone } && move.Finish)
            Begin(isFinal: true);
        return true;
    }

    private void Count(Verification pass, VerifiedKey key, Action<VerifiedKey> report)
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
                // Two stages may find the same version.
                long notes = move.Notes;
                report(key);
                pass.Mismatches += move.Notes - notes;
                break;
        }
    }
}
