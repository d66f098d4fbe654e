using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// Merges what a listing of the old store shows. Repeats change nothing. After the cut the first listing of a key settles it:
/// from then on clients change its rows, and a listing only adds what was written late.
/// </content>
internal sealed partial class CommandApplier
{
    private CommandResult Merge(MergeListing merge)
    {
        if (_rows.Bucket(merge.Bucket) is not { Move: { } state } bucket || state.Id != merge.Move || !Fits(merge, state.Phase))
            return Refuse(ResultCode.ResultConflict, "the move is in another phase by now");
        if (merge.Found.Any(
            one => !ValidKey(one.Key) || one.Id.Length == 0 || !ValidForeignId(one.Id) || !Stamp.IsImported(one.Stamp)))
            return Refuse(ResultCode.ResultInvalidArgument, "a listed version needs a key, an id and an imported stamp");

        MigrationNeeds needs = MigrationNeeds.Of(_rows, bucket)!;
        bool IsOpen(ListedVersion one) => merge.Mode switch
        {
            MergeMode.MergeSettle => !needs.Knows(one.Key),
            MergeMode.MergeProbe => _rows.View.Get(KeySchema.Tombstone(bucket.Id, one.Key)) is null,
            _ => true,
        };

        foreach (ListedVersion gone in merge.Gone.Where(one => !merge.OnlyAdds && IsOpen(one)))
        {
            if (Imported(bucket, gone) is { } row)
                EraseVersion(bucket, row);
        }

        // A version that finds no place leaves its range open, so that somebody compares it again.
        bool isWhole = true;
        foreach (ListedVersion found in merge.Found.Where(IsOpen))
            isWhole &= Import(bucket, found, merge.Mode);
        if (!isWhole)
            return new CommandResult { Moves = new MigrationPage { Again = true } };
        if (merge.Probed.Length > 0)
            _rows.PutRaw(KeySchema.Tombstone(bucket.Id, merge.Probed), []);
        if (merge is { Mode: MergeMode.MergeSettle, Settles: { } range })
            Settle(bucket, range);
        if (merge.Step is { } step)
            Step(bucket, step, merge.Mode);
        return Ok();
    }

    private static bool Fits(MergeListing merge, MigrationPhase phase)
    {
        if (merge.Mode == MergeMode.MergeFollow || merge is { Mode: MergeMode.MergeProbe, Probed: "" })
            return phase == MigrationPhase.Copying || Planted.Has(PlantedBug.StaleListingMerged);
        return phase == MigrationPhase.CutOver;
    }

    private VersionRow? Imported(BucketRow bucket, ListedVersion listed)
        => Stamp.IsImported(listed.Stamp) && _rows.Version(bucket.Id, listed.Key, Stamp.At(listed.Stamp)) is { } row
            && ListedVersion.Of(row).IsSame(listed)
            ? row
            : null;

    // False if the rows are no longer those that the walk has read.
    private bool Import(BucketRow bucket, ListedVersion found, MergeMode mode)
    {
        byte[] tombstone = KeySchema.Tombstone(bucket.Id, found.Key, found.Id);
        ListedVersion? buried = _rows.View.Get(tombstone) is { } value ? ListedVersion.Parser.ParseFrom(value) : null;
        if (buried is { Stamp: not 0 } && buried.IsSame(found))
            return true;
        bool isVerify = mode == MergeMode.MergeVerify;
        bool isLate = mode == MergeMode.MergeCheck || (isVerify && found.ModifiedMs > MoveOf(bucket).CutMs);
        if (buried is { Stamp: 0 })
        {
            _rows.Put(tombstone, found);
            if (isLate)
                NoteLate(bucket, found, NoteKind.NoteLateWriteLost, "A client has deleted it here, so it did not move.");
            return true;
        }

        VersionRow? holder = found.IsNull
            ? _rows.NullVersion(bucket.Id, found.Key)
            : _rows.ForeignPosition(bucket, found.Key, found.Id) is { } at ? _rows.Version(bucket.Id, found.Key, at) : null;
        if (holder is not null
            && (!Stamp.IsImported(holder.Position) || ((isLate || isVerify) && ObjectLocking.Holds(holder, ExpiryTimeMs, false))))
        {
            if (Stamp.IsImported(holder.Position) && ListedVersion.Of(holder).IsSame(found))
                return true;
            _rows.Put(tombstone, found);
            if (isLate)
                NoteLate(bucket, found, NoteKind.NoteLateWriteLost, "The version that is here stays, so it did not move.");
            return true;
        }

        if (holder is not null && holder.Position.Index != found.Replaces)
            return ListedVersion.Of(holder).IsSame(found);
        if (_rows.Version(bucket.Id, found.Key, Stamp.At(found.Stamp)) is not null)
            return false;
        if (holder is not null)
            EraseVersion(bucket, holder);
        if (!found.IsNull && bucket.Versioning == Versioning.Off)
            ChangeBucket(bucket, () => bucket.Versioning = Versioning.Enabled);
        InsertVersion(bucket, RowOf(bucket, found, mode));
        if (isLate)
            NoteLate(bucket, found, NoteKind.NoteLateWrite, "It has moved too, and lies below all that was written here.");
        else if (isVerify)
            MoveOf(bucket).Recovered++;
        return true;
    }

    private static VersionRow RowOf(BucketRow bucket, ListedVersion found, MergeMode mode)
    {
        var row = new VersionRow
        {
            BucketId = bucket.Id,
            Key = found.Key,
            Position = Stamp.At(found.Stamp),
            IsNull = found.IsNull,
            ForeignId = found.IsNull ? "" : found.Id,
            DeleteMarker = found.DeleteMarker,
            Size = found.Size,
            Etag = found.Etag,
            ModifiedMs = found.ModifiedMs,
            Owner = bucket.Owner,
            Unlisted = mode == MergeMode.MergeProbe,
        };
        if (found.DeleteMarker)
            return row;
        (row.Remote, row.Headers, row.Parts) = (new RemoteData(), HeadersRead.HeadersUnread, found.PartsByEtag());
        row.Attributes = new Attributes { StorageClass = found.StorageClass };
        return row;
    }

    private void NoteLate(BucketRow bucket, ListedVersion found, NoteKind kind, string outcome)
    {
        MoveOf(bucket).Differs = true;
        string what = found.DeleteMarker ? "deleted the key in the old store after the cut, with this delete marker"
            : "wrote it to the old store after the cut";
        Note(bucket, kind, found.Key, found.Id, $"A client {what}. {outcome}");
    }

    // Ranges that touch become one.
    private void Settle(BucketRow bucket, KeyRange range)
    {
        while (_rows.SettledFrom(bucket.Id, range.From.Span) is { } other
            && KeyRange.Compare(other.From.Span, range.To.Span) <= 0)
        {
            _rows.Delete(KeySchema.Settled(bucket.Id, other.To.Span));
            range.From = KeyRange.Compare(other.From.Span, range.From.Span) < 0 ? other.From : range.From;
            range.To = KeyRange.Compare(other.To.Span, range.To.Span) > 0 ? other.To : range.To;
        }

        _rows.PutRaw(KeySchema.Settled(bucket.Id, range.To.Span), range.From.ToByteArray());
        MigrationRow move = MoveOf(bucket);
        if (move.Reconciled || !range.Equals(KeyRange.Of([], KeyRange.BehindAll(""))))
            return;
        (move.Reconciled, move.ScannedMs) = (true, TimeMs);
        move.Scans++;
    }

    private void Step(BucketRow bucket, ScanStep step, MergeMode mode)
    {
        MigrationRow move = MoveOf(bucket);
        if (step.From != move.Cursor || (mode == MergeMode.MergeCheck && !move.Reconciled))
            return;
        move.Cursor = step.To;
        if (step.To.Length > 0)
            return;
        move.Scans++;
        move.ScannedMs = TimeMs;
        if (mode != MergeMode.MergeCheck)
            return;
        (move.CleanChecks, move.Differs) = (move.Differs ? 0 : move.CleanChecks + 1, false);
        if (move.CanEnd)
            Enter(bucket, MigrationPhase.Dropping);
    }
}
