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
/// <param name="writer">Null for a dry run.</param>
internal sealed class RestoreStep(MetadataReader rows, ulong index, RestorePlan plan, RestoreWriter? writer)
{
    private const int KeysMax = 200, RowsMax = 1000, SkippedNamesMax = 20;

    private readonly RestoreRow _job = plan.Job;
    private readonly BucketSnapshot _source = plan.Source;
    private readonly BucketRow _target = plan.Target;
    private readonly RestoreAdmission _admission = new(rows, plan, isDryRun: writer is null);
    private long _rowsLeft = RowsMax;

    private bool IsUndelete => _job.Request.Mode == RestoreMode.Undelete;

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
            if (!Restore(key, new KeyProgress { Index = _job.Id, Current = current }))
                return;
        }

        if (keys.Count < KeysMax)
            _job.State = RestoreState.Done;
    }

    // False if the step has to end.
    private bool Restore(string key, KeyProgress progress)
    {
        (_job.Cursor.Key, _job.Cursor.Open) = (key, null);
        bool isChanged = rows.Newest(_target, key)?.Since > progress.Index || HasHistoryAfter(_target, key, progress.Index);
        if (isChanged && !plan.IsClone)
        {
            Skip(key);
        }
        else if (ReadHistory(key, progress))
        {
            MakeCurrent(key, progress, isChanged);
        }
        else
        {
            // A clone writes a key only once, at the end.
            (_job.Cursor.Open, progress.Index) = (progress, plan.IsClone ? progress.Index : index);
            return false;
        }

        return _job.State == RestoreState.Running;
    }

    private bool HasHistoryAfter(BucketRow bucket, string key, ulong after)
        => after < index && rows.Page(KeySchema.PastOf(bucket.Id, key), KeySchema.PastAfter(bucket.Id, key, after), 1).Count > 0;

    private bool ReadHistory(string key, KeyProgress progress)
    {
        bool needsOneRow = _source.IsUnversioned && !IsUndelete;
        int limit = needsOneRow ? 1 : (int)_rowsLeft;
        byte[] from = progress.After.IsEmpty
            ? KeySchema.PastAfter(_source.Bucket.Id, key, _source.Index)
            : [.. progress.After.Span, 0];
        List<(byte[] Key, byte[] Value)> page = rows.Page(KeySchema.PastOf(_source.Bucket.Id, key), from, limit);
        _rowsLeft -= page.Count;
        List<PastRow> wanted = [.. page.Select(row => PastRow.Parser.ParseFrom(row.Value))
            .Where(row => IsWanted(row.Version) && !(IsUndelete && row.Cause == PastCause.Updated))];
        _admission.ExtendRetentions(wanted);
        progress.Best = wanted.Aggregate((PastRow?)progress.Best, BucketSnapshot.Higher);

        // Highest first, so that a restore that fails halfway has not made an outdated version current.
        foreach (PastRow row in wanted
            .OrderByDescending(row => (row.Version.Position.Index, row.Version.Position.Place, row.Until))
            .DistinctBy(row => row.Version.Slot))
        {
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

    private bool CanReinsert(PastRow past, KeyProgress progress)
    {
        VersionRow row = past.Version;
        if (plan.IsClone || _source.IsUnversioned || IsOnlyRenamed(past) || _target.RefusalOfKey(row.Key) is not null)
            return false;
        if ((IsUndelete && past.Cause == PastCause.Overwritten) || (row.IsNull && progress.NullVersion is not null))
            return false;
        bool hidesObject = row.DeleteMarker && progress.Current is not null && Stamp.IsBelow(progress.Current, row.Position)
            && (progress.Top is null || Stamp.IsBelow(progress.Top.Position, row.Position));
        return (!hidesObject || _job.Request.Mode == RestoreMode.Exact) && rows.InSlot(_target.Id, row.Key, row.Slot) is null
            && rows.ForeignPosition(_target, row.Key, row.ForeignId) is null;
    }

    private bool Reinsert(PastRow past, KeyProgress progress)
    {
        VersionRow row = _admission.Prepare(past, CurrentBefore(past.Version.Key, progress));
        if (!_admission.TryAdmit(past, row, replaced: null))
            return false;
        _job.Counts.Versions++;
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
        // A dry run has not stored the versions that came back.
        VersionRow? current = rows.Newest(_target, key);
        bool cameBack = progress.Top is not null && (current is null || !Stamp.IsBelow(progress.Top.Position, current.Position));
        current = cameBack ? progress.Top : current;
        PastRow? wanted = FindLive(key) is { } live && !live.Version.Position.Equals(progress.Top?.Position)
            ? BucketSnapshot.Higher(progress.Best, live)
            : progress.Best;
        bool hadObject = progress.Current is not null;

        if (wanted is not { Version.DeleteMarker: false } || IsOnlyRenamed(wanted))
        {
            bool removes = hadObject ? _job.Request.Mode == RestoreMode.Exact && !plan.IsClone : cameBack;
            if (removes && IsNewerThanPlan(key, progress))
                Skip(key);
            else if (removes)
                Remove(current!, progress);
            else if (cameBack)
                KeepCurrent(key, progress);
            return;
        }

        VersionRow row = _admission.Prepare(wanted, CurrentBefore(key, progress));
        bool isUntouched = !plan.IsClone && wanted.Until == 0 && wanted.Version.Position.Equals(current?.Position);
        bool isKept = IsUndelete && !plan.IsClone && (hadObject || wanted.Version.Position.Equals(current?.Position));
        if (isUntouched || isKept || RestoreAdmission.IsSameObject(current, row))
        {
            if (cameBack)
                CountRestored(current!, hadObject);
        }
        else if (_target.RefusalOfKey(key) is not null || (plan.IsClone && (isChanged || current is not null))
            || IsNewerThanPlan(key, progress))
        {
            Skip(key);
        }
        else if (TryAdd(wanted, row, progress))
        {
            _rowsLeft -= plan.IsClone ? row.Parts : 0;
            CountRestored(row, hadObject);
        }
    }

    // The key had no object at that time, so a version that came back must not displace the one that it has today.
    private void KeepCurrent(string key, KeyProgress progress)
    {
        if (CurrentBefore(key, progress) is { } row)
            TryAdd(new PastRow { Version = row }, row, progress);
    }

    // The administrator has confirmed a plan that did not replace or delete this object.
    private bool IsNewerThanPlan(string key, KeyProgress progress)
        => _job.Request.PlannedIndex != 0 && CurrentBefore(key, progress)?.Since > _job.Request.PlannedIndex;

    private bool TryAdd(PastRow past, VersionRow row, KeyProgress progress)
    {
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
        _job.Counts.Deleted += progress.Current is null ? 0 : 1;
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

    private void CountRestored(VersionRow row, bool hadObject)
    {
        _job.Counts.Restored++;
        _job.Counts.RestoredBytes += (long)row.Size;
        _job.Counts.Overwritten += hadObject ? 1 : 0;
        writer?.Announce(row);
    }

    private void Skip(string key)
    {
        if (++_job.Counts.Skipped <= SkippedNamesMax)
            _job.Counts.SkippedKeys.Add(key);
    }
}
