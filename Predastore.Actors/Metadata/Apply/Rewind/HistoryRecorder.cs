using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// The hooks by which one command records the rewind history. Invariants: while a bucket records, every state of a version that
/// ends leaves a history row in the same batch; that row owns one reference to the data; and the row of the bucket, with its
/// encryption key, outlives the history rows. A cluster that never had rewind pays one null check for each hook.
/// </summary>
internal sealed class HistoryRecorder(ApplyContext context)
{
    private readonly MetadataWriter _rows = context.Rows;

    // A command may change the state of a bucket a thousand times, so it is stored once.
    private RewindRow? _state;
    private HistoryReferences? _references;
    private bool _isStateChanged;
    private uint _number;
    private bool? _countsReferences;

    /// <summary>Who causes the changes, if the command does not say it.</summary>
    public EventOrigin? Origin { get; set; }

    public RewindClock Clock => field ??= new RewindClock(context);

    private HistoryReferences References => _references ??= new HistoryReferences(_rows);

    /// <summary>The state of a bucket. Pass it to <see cref="Store"/> after a change, before asking for another bucket.</summary>
    public RewindRow? StateOf(ulong bucketId)
    {
        if (_rows.Counters().Rewind is null || _state?.BucketId == bucketId)
            return _state;
        Flush();
        return _state = _rows.Rewind(bucketId);
    }

    public void Store(RewindRow state)
    {
        if (_state?.BucketId != state.BucketId)
            Flush();
        (_state, _isStateChanged) = (state, true);
    }

    public void Remove(RewindRow state)
    {
        Flush();
        _state = null;
        _rows.Delete(KeySchema.Rewind(state.BucketId));
    }

    /// <summary>Call it after the command has succeeded.</summary>
    public void Commit()
    {
        _references?.Settle((held, sign) =>
        {
            _rows.Counters().Rewind.Bytes += sign * held.Bytes;
            _rows.Counters().Rewind.SavedBytes += sign * held.SavedBytes;
            if (StateOf(held.BucketId) is not { } state)
                return;
            state.Count(held, sign);
            Store(state);
        });
        Flush();
    }

    /// <summary>Call it when a data row or an upload gains a reference, loses one of several, or is converted.</summary>
    public void OnSharingChanged(ByteString contentId)
    {
        if (_rows.Counters().Rewind is { Rows: > 0 })
            References.OnChanged(contentId);
    }

    /// <summary>Call it before a new version is stored. A caller that knows the key to be new saves a seek.</summary>
    public void OnVersionInserting(BucketRow bucket, VersionRow row, VersionRow? replaced, bool isNewKey)
    {
        if (BeginState(bucket, row) is not { IsRecording: true } state)
            return;

        // The source had this version at the cutover, so a restore of a later time must not take it for a new object.
        MergeListing? listing = context.Command.MergeListing;
        if (listing is { Mode: not MergeMode.MergeCheck } && state.CutoverIndex != 0)
            row.Since = state.CutoverIndex;
        if (isNewKey || listing is not null)
            return;
        if (!row.DeleteMarker && (bucket.Versioning == Versioning.Off || !context.HasFeature(Feature.RewindIncidents)))
            return;
        // Hiding a version does not end it, but users look for that change in the log. The row is visible at no index.
        if (_rows.Newest(bucket, row.Key) is not { DeleteMarker: false } hidden || !Stamp.IsBelow(hidden.Position, row.Position)
            || (replaced is not null && !Stamp.IsBelow(replaced.Position, hidden.Position)))
            return;
        VersionRow logged = row.DeleteMarker ? row.Clone() : row.WithoutContent();
        logged.Size = hidden.Size;
        Keep(state, logged, row.DeleteMarker ? PastCause.DeleteMarker : PastCause.NewVersion);
    }

    /// <summary>Call it before a version is stored with other tags, ACL, locks or storage class.</summary>
    public void OnVersionUpdating(BucketRow bucket, VersionRow row)
    {
        if (BeginState(bucket, row) is not { IsRecording: true } state)
            return;
        VersionRow before = _rows.Version(bucket.Id, row.Key, row.Position)!;
        bool isRepeat = before.Equals(new VersionRow(row) { Since = before.Since, Stamps = before.Stamps });
        if (before.Since == context.Index || isRepeat)
        {
            row.Since = before.Since;
            return;
        }

        if (Planted.Has(PlantedBug.RewindSinceKept))
            row.Since = before.Since;
        if (before.Remote is null && !Planted.Has(PlantedBug.RewindReferenceMissing))
            context.Core.AddReference(before);
        Keep(state, before, PastCause.Updated);
    }

    /// <summary>Call it before the usage drops. True if the history takes over the reference of the erased version.</summary>
    public bool TryKeep(BucketRow bucket, VersionRow row, VersionRow? overwrittenBy)
    {
        // What began in this command was never visible.
        if (StateOf(bucket.Id) is not { IsRecording: true } state || row.Since == context.Index)
            return false;

        // A migration drops a version whose data this store has never had.
        if (row.Remote is not null && context.Command is { MergeListing: not null } or { ChangeMove: not null })
            return false;
        Clock.Mark();
        PastCause deletion = context.IsLifecycleExpiry ? PastCause.Expired : PastCause.Deleted;
        if (context.Command.RenameKey?.Source == row.Key)
            (deletion, overwrittenBy) = (PastCause.Renamed, null);
        bool sharesData = !(row.DataId.IsEmpty && row.UploadId.IsEmpty)
            && overwrittenBy?.DataId == row.DataId && overwrittenBy.UploadId == row.UploadId;
        Keep(state, row, overwrittenBy is null ? deletion : PastCause.Overwritten, sharesData);
        return row.Remote is null;
    }

    /// <summary>From <see cref="Feature.SafeMigrations"/> on, a bucket records while it is being migrated.</summary>
    public void RecordMigration(BucketRow bucket)
    {
        if (bucket.Move is not null)
            OnBucketChanged(bucket);
    }

    public void OnBucketCreated(BucketRow bucket)
    {
        if (_rows.Counters().Rewind?.DefaultSetting is { KeepSeconds: > 0 } setting)
            new RewindSettings(context).Change(bucket, setting, isOwn: false, overridesLock: false).CreatedIndex = context.Index;
    }

    /// <summary>Follows the phase of a migration. Below feature level 7, a migration is a gap in the history.</summary>
    public void OnBucketChanged(BucketRow bucket)
    {
        if (StateOf(bucket.Id) is not { } state)
            return;
        bool isGap = bucket.Move is not null && !context.HasFeature(Feature.SafeMigrations);
        bool isCutOver = !isGap && bucket.Move?.Phase == MigrationPhase.CutOver;
        if (isCutOver != (state.CutoverIndex != 0))
        {
            state.CutoverIndex = isCutOver ? context.Index : 0;
            Clock.Mark();
            Store(state);
        }

        if (state.IsMigrating == isGap)
            return;
        if (isGap)
            (state.GapFrom, state.GapUntil) = (state.GapUntil > state.Horizon ? state.GapFrom : context.Index, ulong.MaxValue);
        else
            (state.GapUntil, state.Horizon) = (context.Index, state.Rows == 0 ? context.Index : state.Horizon);
        Clock.Mark();
        Store(state);
    }

    /// <summary>A standby hides a bucket that still has versions. Returns the row to store for it.</summary>
    public BucketRow OnBucketDropped(BucketRow bucket, BucketRow dropped)
        => StateOf(bucket.Id) is { } state ? Hide(bucket, state, dropped.Name) : dropped;

    /// <summary>Call it after the row of the bucket was deleted.</summary>
    public void OnBucketDeleted(BucketRow bucket)
    {
        if (StateOf(bucket.Id) is not { } state)
            return;
        string name = FormattableString.Invariant($"{KeySchema.DeletedBucketPrefix}{state.Name}/{bucket.Id}");
        if (state is { IsOn: false, Rows: 0 })
            Remove(state);
        else
            _rows.PutBucket(Hide(bucket, state, name));
    }

    private void Flush()
    {
        if (_isStateChanged)
            _rows.Put(KeySchema.Rewind(_state!.BucketId), _state);
        _isStateChanged = false;
    }

    private BucketRow Hide(BucketRow bucket, RewindRow state, string name)
    {
        // The row gets a new name, which a running master key rotation may have passed already.
        context.MasterKeys.AdmitSecrets(bucket.Keys.Select(key => key.Blob));
        Clock.Mark();
        (state.Deleted, state.DeletedIndex) = (Clock.Now(), state.DeletedIndex == 0 ? context.Index : state.DeletedIndex);
        Store(state);
        var hidden = new BucketRow(bucket) { Name = name, Dropped = true, Generation = bucket.Generation + 1 };
        (hidden.Uid, hidden.Move, hidden.Notifications, hidden.HasInboundStreams) = (null, null, null, false);
        hidden.Links.Clear();
        hidden.FormerLinks.Clear();
        return hidden;
    }

    private RewindRow? BeginState(BucketRow bucket, VersionRow row)
    {
        row.Since = 0;
        if (StateOf(bucket.Id) is not { IsOn: true } state)
            return null;
        row.Since = context.Index;
        Clock.Mark();
        return state;
    }

    private void Keep(RewindRow state, VersionRow version, PastCause cause, bool sharesData = false)
    {
        var row = new PastRow { Version = version, Until = context.Index, Number = _number++, Time = Clock.Now(), Cause = cause };
        row.SharesData = sharesData;

        // Its data is still at the source of a migration. The row lets a restore name what it cannot bring back.
        if (version.Remote is not null)
            (row.Version, row.Evicted) = (version.WithoutContent(), true);
        Command command = context.Command;
        EventOrigin? origin = Origin ?? command.PutVersion?.Origin ?? command.DeleteVersions?.Origin
            ?? command.UpdateVersion?.Origin ?? command.CompleteUpload?.Origin ?? command.RenameKey?.Origin;
        (row.Principal, row.Address) = (origin?.Principal ?? command.Importer ?? "", origin?.Address ?? "");
        if (_countsReferences ??= context.HasFeature(Feature.RewindByNeed))
            (row.IsCounted, row.ByRestore) = (!row.Version.ContentId.IsEmpty, command.ChangeRewind is not null);
        else
            RecordPeak(state, row);
        if (row.ByRestore)
            state.Displaced = row.Time;
        byte[] key = KeySchema.Past(row);
        _rows.Put(key, row);
        _rows.PutRaw(KeySchema.PastLog(row), key);
        Count(state, row, 1);
    }

    // Leaders of feature level 4 limit a history by this. Two slots of one window each cover at least the last window.
    private void RecordPeak(RewindRow state, PastRow row)
    {
        if (row.Time.AgeMs - state.PeakAgeMs > state.Setting.KeepSeconds * TimeSpan.MillisecondsPerSecond)
            (state.PreviousPeakBytes, state.PeakBytes, state.PeakAgeMs) = (state.PeakBytes, 0, row.Time.AgeMs);
        Usage used = _rows.BucketUsage(state.BucketId).Used;
        state.PeakBytes = Math.Max(state.PeakBytes, RewindRow.WeightOf(used.Bytes, used.Objects + used.DeleteMarkers));
    }

    /// <summary>Deletes a history row, and drops its reference. Returns the bytes that this frees.</summary>
    public long Free(RewindRow state, PastRow row)
    {
        long bytes = row.IsCounted ? _rows.UnsharedBytes(row.Version) : row.CountedBytes;
        _rows.Delete(KeySchema.Past(row));
        _rows.Delete(KeySchema.PastLog(row));
        context.Core.DropReference(row.Version);
        Count(state, row, -1);
        return bytes;
    }

    /// <summary>Drops the reference of a history row, and keeps the row as a record of what is missing.</summary>
    public void FreeData(RewindRow state, PastRow row)
    {
        context.Core.DropReference(row.Version);
        Count(state, row, -1);
        var evicted = new PastRow(row) { Version = row.Version.WithoutContent(), Evicted = true, IsCounted = false };
        _rows.Put(KeySchema.Past(evicted), evicted);
        Count(state, evicted, 1);
    }

    private void Count(RewindRow state, PastRow row, int sign)
    {
        if (row.IsCounted && sign > 0)
            References.Add(row);
        else if (row.IsCounted)
            References.Remove(row);
        state.Count(row, sign);
        RewindCounters total = _rows.Counters().Rewind;
        (total.Rows, total.Bytes) = (total.Rows + sign, total.Bytes + (sign * row.CountedBytes));
        Store(state);
    }
}
