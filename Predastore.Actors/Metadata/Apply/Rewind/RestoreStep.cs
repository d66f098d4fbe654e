using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// One bounded step of a restore, which decides what happens to each key. It reads the key's history rows, puts permanently
/// deleted versions back, and then makes the wanted version current. A long history takes several steps. A row that a client ends
/// meanwhile is appended to that history, and the live rows are read last, so no version is missed.
/// </summary>
/// <param name="rows">The rows.</param>
/// <param name="index">The log index that they stand at.</param>
/// <param name="plan">Its job is changed.</param>
/// <param name="tally">Gets the result of each key.</param>
/// <param name="writer">Null for a dry run.</param>
internal sealed class RestoreStep(MetadataReader rows, ulong index, RestorePlan plan, RestoreTally tally, RestoreWriter? writer)
{
    private const int KeysMax = 200, RowsMax = 1000, MarkersMax = 100;

    private readonly RestoreRow _job = plan.Job;
    private readonly BucketRow _target = plan.Target;
    private readonly RestoreAdmission _admission = new(rows, plan, isDryRun: writer is null);
    private readonly KeyHistory _history = new(rows, plan.Source);
    private readonly bool _isLevel5 = rows.Cluster()!.FeatureLevel >= Feature.UndoableRestores;

    // In an incident each key goes back to its own time.
    private BucketSnapshot _source = plan.Source;
    private long _rowsLeft = RowsMax;

    private bool IsUndelete => _job.Request.Mode == RestoreMode.Undelete;

    private NullVersions Nulls => field ??= new NullVersions(rows, plan, _history);

    private IncidentKeys Incident => field ??= new IncidentKeys(rows, plan, _admission);

    public void Run()
    {
        if (_job.Cursor.Open is { } open && !Restore(_job.Cursor.Key, open))
            return;
        List<string> keys = RestoreKeys.Next(rows, plan, KeysMax);
        foreach (string key in keys)
        {
            if (_rowsLeft <= 0)
                return;
            _job.Counts.Keys++;
            Position? current = rows.Newest(_target, key) is { DeleteMarker: false } row ? row.Position : null;
            if (!Restore(key, new KeyProgress { Index = _job.Ticket == 0 ? _job.Id : _job.Ticket, Current = current }))
                return;
        }

        if (keys.Count < KeysMax)
            _job.State = RestoreState.Done;
    }

    // False if the step has to end.
    private bool Restore(string key, KeyProgress progress)
    {
        (_job.Cursor.Key, _job.Cursor.Open) = (key, null);
        if (_job.Request.Incident is not null && !TryEnterIncident(key, progress))
            return _job.Cursor.Open is null;
        bool isChanged = rows.Newest(_target, key)?.Since > progress.Index || HasHistoryAfter(_target, key, progress.Index);
        if (isChanged && !plan.IsClone)
        {
            tally.LeftOut(key, KeyResult.Changed);
        }
        else if (ReadHistory(key, progress))
        {
            MakeCurrent(key, progress, isChanged);
            tally.Finished(key, progress);
        }
        else
        {
            // A clone writes a key only once, at the end.
            (_job.Cursor.Open, progress.Index) = (progress, plan.IsClone ? progress.Index : index);
            return false;
        }

        return _job.State == RestoreState.Running;
    }

    // False if the key stays as it is, or if the next step has to search on.
    private bool TryEnterIncident(string key, KeyProgress progress)
    {
        IncidentProgress found = progress.Incident ??= new IncidentProgress();
        if (!found.IsComplete)
        {
            _rowsLeft -= Incident.Search(key, found, (int)_rowsLeft);
            _job.Cursor.Open = found.IsComplete ? null : progress;
            if (!found.IsComplete || found.FirstChange == 0)
                return false;
            if (Incident.Obstacle(key, found) is { } why)
            {
                tally.LeftOut(key, why);
                return false;
            }
        }

        _source = _history.At(found.FirstChange - 1);
        return true;
    }

    private bool HasHistoryAfter(BucketRow bucket, string key, ulong after)
        => after < index && rows.Page(KeySchema.PastOf(bucket.Id, key), KeySchema.PastAfter(bucket.Id, key, after), 1).Count > 0;

    private bool ReadHistory(string key, KeyProgress progress)
    {
        bool needsOneRow = _source.IsUnversioned && !IsUndelete;
        int limit = needsOneRow ? 1 : (int)Math.Max(_rowsLeft, 1);
        byte[] from = progress.After.IsEmpty
            ? KeySchema.PastAfter(_source.Bucket.Id, key, _source.Index)
            : [.. progress.After.Span, 0];
        List<(byte[] Key, byte[] Value)> page = rows.Page(KeySchema.PastOf(_source.Bucket.Id, key), from, limit);
        _rowsLeft -= page.Count;
        List<PastRow> read = page.ConvertAll(row => PastRow.Parser.ParseFrom(row.Value));
        if (_isLevel5 || writer is null)
            progress.Deletion = read.Aggregate((PastRow?)progress.Deletion, _history.LastDeletion);
        List<PastRow> wanted =
            read.FindAll(row => !row.IsLogOnly && IsWanted(row.Version) && !(IsUndelete && row.Cause == PastCause.Updated));
        // An undelete wants the last state of each version, which may lie in a later step.
        HashSet<Position> later = _isLevel5 && IsUndelete && !_source.IsUnversioned && !plan.IsClone && page.Count == limit
            ? _history.EndedAgain(key, page[^1].Key, wanted)
            : [];
        _admission.ExtendRetentions(wanted);
        progress.Best = wanted.Aggregate((PastRow?)progress.Best, BucketSnapshot.Higher);

        // Highest first, so that a restore that fails halfway has not made an outdated version current.
        foreach (PastRow row in wanted
            .OrderByDescending(row => (row.Version.Position.Index, row.Version.Position.Place, row.Until))
            .DistinctBy(row => row.Version.Slot))
        {
            if (later.Contains(row.Version.Position) || row.Until > progress.Incident?.LastChange || !IsForReinsertion(row)
                || Nulls.Defers(row, read, isAll: progress.After.IsEmpty && page.Count < limit, progress))
                continue;
            if (CanReinsert(row, progress) && !Reinsert(row, progress))
                return false;
        }

        if (needsOneRow || page.Count < limit)
            return true;
        progress.After = ByteString.CopyFrom(page[^1].Key);
        return false;
    }

    // An undelete takes back the delete markers that were set since, and wants every object.
    private bool IsWanted(VersionRow row) => row.Since <= _source.Index || (IsUndelete && !row.DeleteMarker);

    // The object still exists under its new key.
    private bool IsOnlyRenamed(PastRow row) => IsUndelete && row.Cause == PastCause.Renamed && _job.Request.Keys.Count == 0;

    private bool IsForReinsertion(PastRow past) => !plan.IsClone && !_source.IsUnversioned && !IsOnlyRenamed(past)
        && _target.RefusalOfKey(past.Version.Key) is null && !(IsUndelete && past.Cause == PastCause.Overwritten);

    private bool CanReinsert(PastRow past, KeyProgress progress)
    {
        VersionRow row = past.Version;
        if (row.IsNull && progress.NullVersion is not null)
            return false;
        bool hidesObject = row.DeleteMarker && progress.Current is not null && Stamp.IsBelow(progress.Current, row.Position)
            && (progress.Top is null || Stamp.IsBelow(progress.Top.Position, row.Position));
        return (!hidesObject || _job.Request.Mode == RestoreMode.Exact) && rows.InSlot(_target.Id, row.Key, row.Slot) is null
            && rows.ForeignPosition(_target, row.Key, row.ForeignId) is null;
    }

    // False if the restore has failed.
    private bool Reinsert(PastRow past, KeyProgress progress)
    {
        if (past.Evicted)
            progress.HasEvicted = true;
        else if (!_admission.MayReinsert(past))
            progress.HasDenied = true;
        else if (_admission.IsLost(past.Version))
            progress.HasLost = true;
        else
            return TryInsert(past, progress);
        return true;
    }

    private bool TryInsert(PastRow past, KeyProgress progress)
    {
        VersionRow row = _admission.Prepare(past, CurrentBefore(past.Version.Key, progress));
        if (!_admission.TryAdmit(past, row, replaced: null))
            return false;
        tally.Reinserted(row);
        if (progress.Top is null || Stamp.IsBelow(progress.Top.Position, row.Position))
            progress.Top = row;
        if (row.IsNull)
            progress.NullVersion = RowRules.WithoutData(row);
        writer?.Reinsert(row);
        return true;
    }

    private VersionRow? CurrentBefore(string key, KeyProgress progress)
        => progress.Current is null ? null : rows.Version(_target.Id, key, progress.Current);

    private void MakeCurrent(string key, KeyProgress progress, bool isChanged)
    {
        PastRow? wanted = FindLive(key) is { } live && !live.Version.Position.Equals(progress.Top?.Position)
            ? BucketSnapshot.Higher(progress.Best, live)
            : progress.Best;
        if (Nulls.WithVersionId(progress, wanted) is { } renamed && !Reinsert(renamed, progress))
            return;

        // A dry run has not stored the versions that came back.
        VersionRow? current = rows.Newest(_target, key);
        bool cameBack = progress.Top is not null && (current is null || !Stamp.IsBelow(progress.Top.Position, current.Position));
        current = cameBack ? progress.Top : current;
        bool hadObject = progress.Current is not null;

        if (_isLevel5 && IsUndelete && !plan.IsClone && hadObject && !cameBack && current is not null
            && _history.IsRecreated(current, progress.Deletion) && !progress.HasEvicted)
            tally.LeftOut(key, KeyResult.Recreated);

        // The limits are no reason to touch, or to name, an object that already is as wanted.
        bool isAsWanted = _job.Request.Limits is not null && wanted is not null
            && RestoreAdmission.IsSameObject(current, wanted.Version);
        bool isDenied = wanted is not null && !isAsWanted && !_admission.MayCopy(wanted.Version);
        bool isLost = wanted is { Evicted: false } && wanted.Version.ContentId != current?.ContentId
            && _admission.IsLost(wanted.Version);
        if (wanted is not { Version.DeleteMarker: false, Evicted: false } || IsOnlyRenamed(wanted) || isDenied || isLost)
        {
            bool isLeftOut = wanted is { Version.DeleteMarker: false };
            KeyResult obstacle = isDenied ? KeyResult.Denied : isLost ? KeyResult.Lost : KeyResult.Evicted;
            if (_isLevel5 && isLeftOut && !(IsUndelete && hadObject))
                tally.LeftOut(key, IsOnlyRenamed(wanted!) ? KeyResult.Renamed : obstacle);
            bool removes = hadObject ? _job.Request.Mode == RestoreMode.Exact && !plan.IsClone && !isLeftOut : cameBack;
            if (removes && IsNewerThanPlan(key, progress))
                tally.LeftOut(key, KeyResult.Changed);
            else if (removes)
                Remove(current!, progress);
            else if (cameBack)
                KeepCurrent(key, progress);
            return;
        }

        VersionRow row = _admission.Prepare(wanted, CurrentBefore(key, progress));
        bool isUntouched = !plan.IsClone && wanted.Until == 0 && wanted.Version.Position.Equals(current?.Position);
        bool isKept = IsUndelete && !plan.IsClone && (hadObject || wanted.Version.Position.Equals(current?.Position));
        if (isUntouched || isKept || isAsWanted || RestoreAdmission.IsSameObject(current, row))
        {
            if (cameBack)
                CountRestored(current!, progress);
        }
        else if (_target.RefusalOfKey(key) is not null)
        {
            tally.LeftOut(key, KeyResult.Refused);
        }
        else if ((plan.IsClone && (isChanged || current is not null)) || IsNewerThanPlan(key, progress))
        {
            tally.LeftOut(key, KeyResult.Changed);
        }
        else if (!hadObject && TryUncover(wanted.Until == 0 ? wanted.Version : progress.Top, row))
        {
            CountRestored(row, progress);
        }
        else if (TryAdd(wanted, row, progress))
        {
            _rowsLeft -= plan.IsClone ? row.Parts : 0;
            tally.Copied(row, current);
            CountRestored(row, progress);
        }
    }

    // A copy above the delete markers would count against a quota a second time, so the markers are removed instead.
    // So they are above a version whose data a migration has not fetched yet, which cannot be copied.
    // Not with bucket replication, whose other end may keep them, and not for the null marker, which a copy replaces.
    private bool TryUncover(VersionRow? hidden, VersionRow wanted)
    {
        if (!_isLevel5 || plan.IsClone || _target.Links.Count > 0 || _target.HasInboundStreams
            || !wanted.Position.Equals(hidden?.Position) || !RestoreAdmission.IsSameObject(hidden, wanted)
            || !(Quotas.Bind(rows, _target) || wanted.Remote is not null) || _job.Request.Limits is { MayRemoveMarkers: false })
            return false;
        List<VersionRow> above = [.. rows.Page(KeySchema.VersionsOf(_target.Id, wanted.Key), [], MarkersMax)
            .Select(row => VersionRow.Parser.ParseFrom(row.Value))
            .TakeWhile(row => Stamp.IsBelow(wanted.Position, row.Position))];
        if (above.Count is 0 or MarkersMax || !above.TrueForAll(row => row is { DeleteMarker: true, IsNull: false }))
            return false;
        _rowsLeft -= above.Count;
        tally.Uncovered(above);
        above.ForEach(marker => writer?.Remove(marker));
        return true;
    }

    // The key had no object at that time, so a version that came back must not displace the one that it has today.
    private void KeepCurrent(string key, KeyProgress progress)
    {
        if (CurrentBefore(key, progress) is { } row)
            TryAdd(new PastRow { Version = row }, row, progress);
    }

    // The administrator has confirmed a plan that did not replace or delete this object. Or a migration has not fetched it yet,
    // so that no undo could bring it back.
    private bool IsNewerThanPlan(string key, KeyProgress progress)
        => (_job.Request.PlannedIndex != 0 && CurrentBefore(key, progress)?.Since > _job.Request.PlannedIndex)
            || (_target.Move is not null && CurrentBefore(key, progress)?.Remote is not null);

    private bool TryAdd(PastRow past, VersionRow row, KeyProgress progress)
    {
        if (row.Remote is not null)
        {
            tally.LeftOut(row.Key, KeyResult.Evicted);
            return false;
        }

        (VersionRow? replaced, bool needsVersionId) = SlotFor(row.Key, progress);
        if (!_admission.TryAdmit(past, row, replaced))
            return false;
        writer?.Add(row, needsVersionId);
        return true;
    }

    private PastRow? FindLive(string key)
    {
        if (!IsUndelete)
            return _source.FindLive(rows, key);
        byte[] prefix = KeySchema.VersionsOf(_source.Bucket.Id, key);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (VersionRow.Parser.ParseFrom(cursor.Value) is var row && IsWanted(row))
                return new PastRow { Version = row };
        }

        return null;
    }

    // With suspended versioning, a write or a deletion erases the null version. If that is a noncurrent object, no plan would
    // show its loss, and no undo could bring it back.
    private (VersionRow? Replaced, bool NeedsVersionId) SlotFor(string key, KeyProgress progress)
    {
        if (_target.Versioning == Versioning.Enabled)
            return (null, false);
        VersionRow? old = progress.NullVersion ?? rows.NullVersion(_target.Id, key);
        bool isNoncurrentObject = old is { DeleteMarker: false } && !old.Position.Equals(progress.Current);
        return _target.Versioning == Versioning.Suspended && isNoncurrentObject ? (null, true) : (old, false);
    }

    // A bucket with Object Lock has versioning, so this only adds a delete marker there.
    private void Remove(VersionRow current, KeyProgress progress)
    {
        if (progress.Current is not null)
            tally.Deleted(current);
        if (!current.DeleteMarker)
        {
            (VersionRow? replaced, bool needsVersionId) = SlotFor(current.Key, progress);
            _admission.CountUsage(null, replaced);
            writer?.Delete(current.Key, needsVersionId);
        }
        else if (progress.Current is not null)
        {
            writer?.Announce(current);
        }
    }

    private void CountRestored(VersionRow row, KeyProgress progress)
    {
        tally.Restored(row, progress);
        writer?.Announce(row);
    }
}
