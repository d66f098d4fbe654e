using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Making versions: PutVersion, UpdateVersion and what they share with Complete.</content>
internal sealed partial class CommandApplier
{
    private const int InlineBytesMax = 64 << 10;

    private CommandResult Put(PutVersion put)
    {
        BucketRow? bucket = put is { Merge: false, Fill: null }
            ? _context.PeekBucket(put.Bucket, put.BucketId)
            : _context.FindBucket(put.Bucket, put.BucketId);
        if (bucket is null) return Refuse(ResultCode.ResultNoSuchBucket);
        if (CheckBasis(bucket, put.DecidedOn) is { } changed) return changed;
        if (put.Version is not { } row || !ValidKey(row.Key)) return Refuse(ResultCode.ResultInvalidArgument, "key");
        if (put.Fill is not null) return _migration.StoreFetched(bucket, put);
        if (put.Merge) return _replication.MergeVersion(bucket, put);
        VersionRow? newest = _rows.Newest(bucket, row.Key);
        if (_migration.CheckWrite(bucket, row.Key, put.Preconditions, newest) is { } moving) return moving;
        ResultCode condition = Preconditioning.ForWrite(put.Preconditions, newest);
        if (condition != ResultCode.ResultOk && !Planted.Has(PlantedBug.PreconditionsIgnored)) return Refuse(condition);
        if (CheckLock(bucket, row.Retention, row.LegalHold) is { } locked) return locked;
        if (CheckQuota(bucket, put) is { } full) return full;
        if (StoreLimits.AdmitVersion(_context, bucket, row.Key) is { } tooMany) return tooMany;
        row.DeleteMarker = false;
        if (AttachData(bucket, put, row) is { } wrong) return wrong;
        AddVersion(bucket, row, newest);
        TellCreated(bucket, row, put.Origin);
        return new CommandResult { Version = WithoutData(row) };
    }

    // Gives the row the bytes that the command brings or names. Null, or the refusal with nothing written.
    public CommandResult? AttachData(BucketRow bucket, PutVersion put, VersionRow row)
    {
        InlineData? inline = row.Inline;
        row.ClearData();
        row.Parts = 0;
        if (put.Source is not null)
        {
            if (CopyFrom(put.Source, bucket, row) is { } lost) return lost;
        }
        else if (put.Data is not null)
        {
            if (CheckNewData(put.Data) is { } wrong) return wrong;
            if (put.Data.Keys.All(k => k.BucketId != bucket.Id))
                return Refuse(ResultCode.ResultInvalidArgument, "the data key is not wrapped for the bucket");
            AddData(put.Data, put.Missing, put.Narrow);
            row.Size = PlainSize(put.Data.Size, row.InnerSeal is not null);
            row.DataId = put.Data.DataId;
        }
        else if (inline is not null)
        {
            if (inline.Sealed.Length > InlineBytesMax) return Refuse(ResultCode.ResultEntityTooLarge, "inline data");
            row.Inline = inline;
            row.Size = PlainSize(inline.Size, row.InnerSeal is not null);
            _rows.Counters().Bytes += inline.Size;
        }
        else if (row.Size != 0)
        {
            return Refuse(ResultCode.ResultInvalidArgument, "a version with bytes needs data");
        }

        return null;
    }

    private CommandResult Update(UpdateVersion update)
    {
        if (_context.FindBucket(update.Bucket, update.BucketId) is not { } bucket) return Refuse(ResultCode.ResultNoSuchBucket);
        bool valid = true;
        VersionRow? row = update.VersionId.Length == 0
            ? _rows.Newest(bucket, update.Key)
            : _rows.VersionById(bucket, update.Key, update.VersionId, out valid);
        if (_migration.CheckUpdate(bucket, update.Key, row) is { } moving) return moving;
        Retention? before = row?.Retention;
        VersionRow? unchanged = bucket.Links.Count > 0 ? row?.Clone() : null;
        if (!valid) return Refuse(ResultCode.ResultInvalidArgument, "version id");
        if (row is null)
            return Refuse(update.VersionId.Length == 0 ? ResultCode.ResultNoSuchKey : ResultCode.ResultNoSuchVersion);
        if (row.DeleteMarker) return Refuse(ResultCode.ResultMethodNotAllowed);
        if (update.Position is not null && !update.Position.Equals(row.Position))
            return Refuse(ResultCode.ResultConflict, "the version is another one by now");
        bool isReplica = _context.Intake.BeginUpdate(row);
        if (update.SetRetention is { } wanted)
        {
            Retention? next = wanted.Mode == LockMode.LockNone ? null : wanted;
            if (CheckLock(bucket, wanted, false) is { } wrong) return wrong;
            if (!ObjectLocking.MayChange(row.Retention, next, _context.ExpiryTimeMs, update.BypassGovernance))
                return Refuse(ResultCode.ResultObjectLocked, "the retention may only be extended");
            row.Retention = next;
        }

        if (update.HasLegalHold)
        {
            if (!bucket.ObjectLock) return NoLock();
            row.LegalHold = update.LegalHold;
            row.LegalHoldKnown = true;
        }

        if (update.SetTags) Assign(row.Tags, update.Tags);
        if (update.HasStorageClass)
        {
            row.Attributes ??= new Attributes();
            row.Attributes.StorageClass = update.StorageClass;
        }

        if (update.HasAcl || update.Grants is not null)
        {
            row.Attributes ??= new Attributes();
            (row.Attributes.Acl, row.Attributes.Grants) = (update.HasAcl ? update.Acl : "", update.Grants);
        }

        if (isReplica && !Planted.Has(PlantedBug.OwnProtectionForgotten)) ReplicaMerge.NoteLocal(row, update);
        FieldStamping.AfterUpdate(_context, bucket, row, before, isReplica);
        _context.Rewind.OnVersionUpdating(bucket, row);
        _rows.PutVersion(row);
        if (unchanged is not null) _replication.OnVersionUpdated(bucket, unchanged, row);
        TellUpdated(bucket, row, update);
        return new CommandResult { Version = WithoutData(row) };
    }

    private CommandResult? CheckLock(BucketRow bucket, Retention? retention, bool legalHold)
    {
        if (!legalHold && retention is null) return null;
        if (!bucket.ObjectLock) return NoLock();
        return retention is { Mode: not LockMode.LockNone } && retention.UntilMs <= TimeMs
            ? Refuse(ResultCode.ResultInvalidArgument, "The retain until date must be in the future!")
            : null;
    }

    /// <summary>
    /// Stores a version whose data is referenced already: position, null flag, times and default retention by the bucket's state. The
    /// null version that it replaces loses its data afterwards.
    /// </summary>
    public void AddVersion(BucketRow bucket, VersionRow row, VersionRow? newest)
    {
        row.BucketId = bucket.Id;
        _made = NextPosition();
        row.Position = _context.NextStamp() ?? _made;
        (row.ForeignId, row.Headers, row.Unlisted, row.Stamps) = ("", HeadersRead.HeadersFinal, false, null);
        (row.Replica, row.Local, row.Expired) = (false, null, _context.IsLifecycleExpiry && bucket.Links.Count > 0);
        row.IsNull = bucket.Versioning != Versioning.Enabled;

        // With an impossible time from a version that an older release admitted, the new one could not be replicated or restored.
        bool isImpossible = newest?.ModifiedMs > VersionRules.TimeMaxMs && _context.HasFeature(Feature.VersionRules);
        long previousMs = isImpossible ? 0 : newest?.ModifiedMs ?? 0;
        row.ModifiedMs = Planted.Has(PlantedBug.ModifiedGoesBack) ? TimeMs : Math.Max(_context.CreationTimeMs, previousMs);
        if (row.Retention is { Mode: LockMode.LockNone }) row.Retention = null;
        _context.Intake.Admit(bucket, row);

        // The null version is read only if it can lie behind a newer one.
        VersionRow? replaced = !row.IsNull ? null : newest is { IsNull: false } ? _rows.NullVersion(bucket.Id, row.Key) : newest;
        bool isFirst = newest is null || (bucket.Versioning == Versioning.Off && replaced == newest);
        InsertVersion(bucket, row, replaced, isNewKey: newest is null, isFirst);
    }

    // For links, a null version that takes the place of another is one change, and no deletion.
    private void InsertVersion(
        BucketRow bucket, VersionRow row, VersionRow? replaced = null, bool isNewKey = false, bool isFirst = false)
    {
        if (replaced is not null)
        {
            _migration.OnVersionRemoved(bucket, replaced);
            EraseVersion(bucket, replaced, overwrittenBy: row.DeleteMarker ? null : row);
        }

        _context.Rewind.OnVersionInserting(bucket, row, replaced, isNewKey);
        _rows.PutVersion(row, isFirst ? bucket : null);
        _rows.Counters().Versions++;
        CountVersion(bucket, row, 1);
        _migration.OnVersionInserted(bucket, row);
        _replication.OnVersionAdded(bucket, row, replaced);
        _context.Changes?.Added(bucket, row);
    }

    public void RemoveVersion(BucketRow bucket, VersionRow row)
    {
        _migration.OnVersionRemoved(bucket, row);
        EraseVersion(bucket, row);
        _replication.OnVersionRemoved(bucket, row);
    }

    private void EraseVersion(BucketRow bucket, VersionRow row, VersionRow? overwrittenBy = null)
    {
        _migration.OnVersionErased(bucket, row);
        _rows.DeleteVersion(row);
        _context.Changes?.Erased(bucket.Dropped ? _rows.Dropped(bucket.Id)!.Name : bucket.Name, row);
        _rows.Counters().Versions--;
        if (!_context.Rewind.TryKeep(bucket, row, overwrittenBy)) DropReference(row);
        CountVersion(bucket, row, -1);
    }

    public void AddReference(VersionRow row)
    {
        _rows.Counters().Bytes += row.Inline?.Size ?? 0;
        if (!row.DataId.IsEmpty && _rows.Data(row.DataId) is { } data) Reference(data);
        if (!row.UploadId.IsEmpty && _rows.Upload(row.UploadId) is { } upload)
        {
            upload.References++;
            _rows.NoteReferencesOfUpload(upload.UploadId);
            _context.Rewind.OnSharingChanged(upload.UploadId);
            _rows.PutUpload(upload);
        }
    }

    public void DropReference(VersionRow row)
    {
        switch (row.DataCase)
        {
            case VersionRow.DataOneofCase.DataId:
                Dereference(row.DataId);
                break;
            case VersionRow.DataOneofCase.UploadId:
                DereferenceUpload(row.UploadId);
                break;
            case VersionRow.DataOneofCase.Remote when !row.Remote.UploadId.IsEmpty:
                DereferenceUpload(row.Remote.UploadId);
                break;
            case VersionRow.DataOneofCase.Inline:
                _rows.Counters().Bytes -= row.Inline.Size;
                break;
            default:
                break;
        }
    }
}
