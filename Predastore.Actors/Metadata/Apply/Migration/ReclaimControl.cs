using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// Records the consent to delete migrated keys at the source, and the progress of that deletion. Invariant: a consent exists only
/// for a bucket whose keys are all reconciled and verified, so nothing that the source lacks afterwards is removed from it. The
/// record of a consent stays when the deletion is stopped, because the source is no longer complete.
/// </summary>
internal sealed class ReclaimControl(ApplyContext context, MigrationRecord record, BucketRow bucket)
{
    private readonly MigrationRow _migration = record.Of(bucket);

    /// <summary>Null, or the refusal with nothing changed.</summary>
    public CommandResult? Apply(ChangeMove change)
    {
        if (change.Consent is { } consent)
            return Agree(consent);
        if (change.Progress is { } progress)
            return Report(progress);
        if (change.StopReclaim && _migration.Reclaim is { } reclaim)
            (reclaim.Consent, reclaim.Waits) = (null, "");
        return null;
    }

    private CommandResult? Agree(Consent consent)
    {
        if (_migration.WhyNotReclaimable is { } problem)
            return InvalidState($"The bucket {bucket.Name} cannot be reclaimed: {problem}.");
        _migration.Reclaim ??= new Reclaim { ConsentMs = context.TimeMs };
        (_migration.Reclaim.Consent, _migration.Reclaim.Waits) = (consent, "");
        record.AskToFinish(bucket);
        return null;
    }

    private CommandResult? Report(ReclaimProgress progress)
    {
        if (_migration is not { Move.Phase: MigrationPhase.CutOver, Reclaim: { Consent: not null } reclaim }
            || _migration.Move.Id != progress.Move)
            return Refuse(ResultCode.ResultConflict, "the deletion at the source has been stopped");
        (reclaim.Keys, reclaim.Bytes) = (reclaim.Keys + progress.Keys, reclaim.Bytes + progress.Bytes);
        (reclaim.Waits, reclaim.Batch) = (progress.Waits, reclaim.Batch + (progress.BeginsBatch ? 1u : 0));

        // A version that no longer fails has left its key at the source, and only the next pass deletes it.
        if (progress.End is not { } end || end.Asks != _migration.Asks || end.Failing > _migration.Failing)
            return null;
        record.RemoveNotes(bucket, NoteKind.NoteKept, reclaim.Notes);
        long before = _migration.Notes;
        foreach (MigrationNote note in end.Notes)
            record.AddNote(bucket, NoteKind.NoteKept, note.Key, "", note.Text);
        (reclaim.Kept, reclaim.Notes) = (end.Kept, _migration.Notes - before);
        record.EndIfComplete(bucket);
        return null;
    }
}
