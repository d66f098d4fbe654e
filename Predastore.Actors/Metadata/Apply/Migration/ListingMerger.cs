using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// Merges a page of the source's listing into the bucket. A repeated page changes nothing. Before the cutover the rows follow
/// the source. After it, clients write too, and a listing must not undo that. Invariant: the first listing of a key after the
/// cutover <b>reconciles</b> it. From then on only clients remove its versions, and a listing only adds late writes.
/// </summary>
internal sealed class ListingMerger(ApplyContext context, MigrationRecord record, ImportedVersions imported)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Apply(MergeListing merge)
    {
        if (_rows.Bucket(merge.Bucket) is not { Move: { } state } bucket
            || state.Id != merge.Move || !IsForPhase(merge, state.Phase))
            return Refuse(ResultCode.ResultConflict, "the move is in another phase by now");
        if (record.IsPaused(bucket))
            return Refuse(ResultCode.ResultConflict, "the migration is paused");
        if (!merge.Found.All(IsValid))
            return Refuse(ResultCode.ResultInvalidArgument, "a listed version needs a key, an id and an imported stamp");
        if (context.HasFeature(Feature.VersionRules)
            && merge.Found.FirstOrDefault(listed => VersionRules.DefectOf(listed) is not null) is { } invalid)
            return Refuse(ResultCode.ResultInvalidArgument, $"the key {invalid.Key} {VersionRules.DefectOf(invalid)}");

        // The range of a version that could not be imported stays unreconciled, so that it is listed again.
        if (!TryMergeVersions(bucket, merge))
            return new CommandResult { Moves = new MigrationPage { Again = true } };
        if (merge.Probed.Length > 0)
            _rows.PutRaw(KeySchema.Tombstone(bucket.Id, merge.Probed), []);
        if (merge is { Mode: MergeMode.MergeSettle, Settles: { } range })
            MarkReconciled(bucket, range);
        if (merge.Step is { } step)
            AdvanceScan(bucket, step, isFinalScan: merge.Mode == MergeMode.MergeCheck);
        return Ok();
    }

    // A listing that was read before the cutover may lack the last writes to the source.
    private static bool IsForPhase(MergeListing merge, MigrationPhase phase)
    {
        bool wasReadBeforeCutover = merge.Mode == MergeMode.MergeFollow || merge is { Mode: MergeMode.MergeProbe, Probed: "" };
        if (Planted.Has(PlantedBug.StaleListingMerged) && wasReadBeforeCutover)
            return true;
        return phase == (wasReadBeforeCutover ? MigrationPhase.Copying : MigrationPhase.CutOver);
    }

    private static bool IsValid(ListedVersion listed)
        => ValidKey(listed.Key) && listed.Id.Length > 0 && ValidForeignId(listed.Id) && Stamp.IsImported(listed.Stamp);

    private bool TryMergeVersions(BucketRow bucket, MergeListing merge)
    {
        MigrationNeeds needs = MigrationNeeds.Of(_rows, bucket)!;
        MigrationRow migration = record.Of(bucket);

        // After the consent, the source lacks a version because it was deleted there.
        bool followsSource = !merge.OnlyAdds && (migration.Reclaim is null || Planted.Has(PlantedBug.ReclaimedKeyFollowed));
        foreach (ListedVersion gone in merge.Gone.Where(IsUndecided))
        {
            if (imported.Find(bucket, gone) is { } row && (followsSource || row.Remote is { IsDoubtful: true }))
                context.Core.EraseVersion(bucket, row);
        }

        if (migration.Sizes is { } sizes)
        {
            sizes.LargestKey = merge.Found.GroupBy(found => found.Key, found => (decimal)found.Size)
                .Select(key => (long)Math.Min(key.Sum(), long.MaxValue)).Append(sizes.LargestKey).Max();
        }

        bool isComplete = true;
        foreach (ListedVersion found in merge.Found.Where(IsUndecided))
            isComplete &= TryImport(bucket, found, merge);
        return isComplete;

        // A key is reconciled, or probed, only once.
        bool IsUndecided(ListedVersion listed) => merge.Mode switch
        {
            MergeMode.MergeSettle => !needs.Knows(listed.Key),
            MergeMode.MergeProbe => _rows.View.Get(KeySchema.Tombstone(bucket.Id, listed.Key)) is null,
            _ => true,
        };
    }

    // False if the rows have changed since the scan read them.
    private bool TryImport(BucketRow bucket, ListedVersion found, MergeListing merge)
    {
        ListedVersion? tombstone = _rows.MigrationTombstone(bucket.Id, found);
        bool isReclaimed = record.Of(bucket).Reclaim is not null;
        if (tombstone is { Stamp: not 0 }
            && (isReclaimed || tombstone.IsDoubtful ? tombstone.Covers(found) : tombstone.IsSame(found)))
            return true;
        bool isVerification = merge.Mode == MergeMode.MergeVerify;
        bool isLateWrite = merge.Mode == MergeMode.MergeCheck || (isVerification && found.ModifiedMs > record.Of(bucket).CutMs);

        // The deletion at the source uncovers hidden keys, whose last write before the cutover no listing has shown.
        if (tombstone is { Stamp: 0 }
            || (isReclaimed && tombstone is not null && found.IsNull && found.ModifiedMs <= record.Of(bucket).CutMs))
        {
            Reject(bucket, found, isLateWrite, "A client has deleted it here, so it did not move.");
            return true;
        }

        VersionRow? existing = WithSameId(bucket, found);
        if (existing is not null && IsProtected(existing, found, merge, isReclaimed))
        {
            if (!Stamp.IsImported(existing.Position) || !ListedVersion.Of(existing).IsSame(found))
                Reject(bucket, found, isLateWrite, "The version that is here stays, so it did not move.");
            return true;
        }

        if (existing is not null && existing.Position.Index != found.Replaces)
            return ListedVersion.Of(existing).IsSame(found);

        // A version whose doubt is resolved keeps its place, because its neighbours may still be in doubt.
        bool resolvesDoubt = existing is { Remote.IsDoubtful: true };
        if (!(resolvesDoubt && found.Stamp == found.Replaces)
            && _rows.Version(bucket.Id, found.Key, Stamp.At(found.Stamp)) is not null)
            return false;
        VersionRow row = RowOf(bucket, found, isUnlisted: merge.Mode == MergeMode.MergeProbe);
        Insert(bucket, row, existing);
        if (row.Remote is { IsDoubtful: true })
            imported.RecordFailure(bucket, row, new PendingFetch { Error = found.Doubt });
        if (isLateWrite)
            ReportLateWrite(bucket, found, NoteKind.NoteLateWrite, "It has moved too, and lies below all that was written here.");
        else if (isVerification && !resolvesDoubt)
            record.Of(bucket).Recovered++;
        return true;
    }

    private VersionRow? WithSameId(BucketRow bucket, ListedVersion found)
    {
        if (found.IsNull)
            return _rows.NullVersion(bucket.Id, found.Key);
        return _rows.ForeignPosition(bucket, found.Key, found.Id) is { } position
            ? _rows.Version(bucket.Id, found.Key, position)
            : null;
    }

    // A listing never replaces what a client wrote, nor a locked version of a reconciled key. After the consent, a row may be the
    // only copy. And a version whose doubt has just been cleared may have tags or locks from a client.
    private bool IsProtected(VersionRow existing, ListedVersion found, MergeListing merge, bool isReclaimed)
    {
        if (!Stamp.IsImported(existing.Position))
            return true;
        if (existing.Remote is { IsDoubtful: true })
            return false;
        bool mayBeOnlyCopy = isReclaimed && (existing.Remote is null || found.ModifiedMs <= existing.ModifiedMs);
        return mayBeOnlyCopy || (merge.OnlyAdds && (ObjectLocking.Holds(existing, context.ExpiryTimeMs, bypassGovernance: false)
            || (context.HasFeature(Feature.Reclaim) && ListedVersion.Of(existing).IsSame(found))));
    }

    // The tombstone keeps later listings from reporting the version again.
    private void Reject(BucketRow bucket, ListedVersion found, bool isLateWrite, string why)
    {
        _rows.Put(KeySchema.Tombstone(bucket.Id, found.Key, found.Id), found);
        if (isLateWrite)
            ReportLateWrite(bucket, found, NoteKind.NoteLateWriteLost, why);
    }

    private void Insert(BucketRow bucket, VersionRow row, VersionRow? outdated)
    {
        if (outdated is not null)
            context.Core.EraseVersion(bucket, outdated);
        if (!row.IsNull && bucket.Versioning == Versioning.Off)
        {
            bucket.Versioning = Versioning.Enabled;
            context.Core.StoreBucket(bucket);
        }

        context.Core.InsertVersion(bucket, row);
    }

    private static VersionRow RowOf(BucketRow bucket, ListedVersion found, bool isUnlisted)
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
            Unlisted = isUnlisted,
        };
        if (found.DeleteMarker)
            return row;
        row.Remote = new RemoteData { StoredSize = Math.Min(found.StoredSize, found.Size), IsDoubtful = found.IsDoubtful };
        (row.Headers, row.Parts) = (HeadersRead.HeadersUnread, found.PartsByEtag());
        row.Attributes = new Attributes { StorageClass = found.StorageClass };
        return row;
    }

    private void ReportLateWrite(BucketRow bucket, ListedVersion found, NoteKind kind, string outcome)
    {
        record.Of(bucket).Differs = true;
        string action = found.DeleteMarker
            ? "deleted the key in the old store after the cut, with this delete marker"
            : "wrote it to the old store after the cut";
        record.AddNote(bucket, kind, found.Key, found.Id, $"A client {action}. {outcome}");
    }

    // Ranges that touch are joined, so the whole bucket is reconciled when one range spans all keys.
    private void MarkReconciled(BucketRow bucket, KeyRange range)
    {
        while (_rows.ReconciledFrom(bucket.Id, range.From.Span) is { } other
            && KeyRange.Compare(other.From.Span, range.To.Span) <= 0)
        {
            _rows.Delete(KeySchema.Reconciled(bucket.Id, other.To.Span));
            range.From = KeyRange.Compare(other.From.Span, range.From.Span) < 0 ? other.From : range.From;
            range.To = KeyRange.Compare(other.To.Span, range.To.Span) > 0 ? other.To : range.To;
        }

        _rows.PutRaw(KeySchema.Reconciled(bucket.Id, range.To.Span), range.From.ToByteArray());
        MigrationRow migration = record.Of(bucket);
        if (migration.Reconciled || !range.Equals(KeyRange.Of([], KeyRange.BehindAll(""))))
            return;
        (migration.Reconciled, migration.FollowsSource) = (true, false);
        CountScan(migration);
    }

    private void AdvanceScan(BucketRow bucket, ScanStep step, bool isFinalScan)
    {
        MigrationRow migration = record.Of(bucket);
        if (step.From != migration.Cursor || (isFinalScan && !migration.Reconciled))
            return;
        migration.Cursor = step.To;
        if (step.To.Length > 0)
            return;
        CountScan(migration);
        migration.FollowsSource &= isFinalScan;
        if (!isFinalScan)
            return;
        migration.CleanChecks = migration.Differs ? 0 : migration.CleanChecks + 1;
        migration.Differs = false;
        record.EndIfComplete(bucket);
    }

    private void CountScan(MigrationRow migration)
        => (migration.Scans, migration.ScannedMs) = (migration.Scans + 1, context.TimeMs);
}
