using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Versions from outside that bring their bytes and keep their stamps, and the stamps of a version's fields.</content>
internal sealed partial class CommandApplier
{
    private const int ForeignIdBytesMax = 1024;

    private CommandResult Merge(BucketRow bucket, PutVersion put)
    {
        VersionRow row = put.Version;
        if (CheckMerge(bucket, put.Link, row.Key, row) is { } unfit)
            return unfit;
        if (row.DeleteMarker && (put.Data is not null || put.Source is not null || row.Inline is not null))
            return Refuse(ResultCode.ResultInvalidArgument, "a delete marker has no bytes");
        if (!row.DeleteMarker && Intake.Route.CountsQuota && CheckQuota(bucket, put) is { } full)
            return full;
        if (TakeData(bucket, put, row) is { } wrong)
            return wrong;
        AddMerged(bucket, row);
        return new CommandResult { Version = WithoutData(row) };
    }

    private CommandResult? CheckMerge(BucketRow bucket, ReplicationHeader? head, string key, VersionRow row)
        => head is null ? CheckMerge(bucket, key, row) : CheckLinked(bucket, head, key, row);

    private CommandResult? CheckMerge(BucketRow bucket, string key, VersionRow row)
    {
        if (row.Position is null || row.Key != key || row.Remote is not null || !ValidForeignId(row.ForeignId))
            return Refuse(ResultCode.ResultInvalidArgument, "a merged version needs its key, its position and its bytes");
        if (bucket.Move is not null)
            return Refuse(ResultCode.ResultInvalidState, "The bucket is being moved in. Finish the move first.");
        if (_rows.Counters().Origin == 0)
            return NoStamps();
        if (_head is not { Site: true } && bucket.RefusalOfKey(key) is { } why)
            return Refuse(ResultCode.ResultInvalidState, why);
        if (!row.IsNull && bucket.Versioning == Versioning.Off)
            return Refuse(
                ResultCode.ResultInvalidState, "The version has an id, but the bucket has no versioning. Enable it first.");
        if ((row.LegalHold || row.Retention is not null) && !bucket.ObjectLock)
            return NoLock();
        if (_rows.Version(bucket.Id, key, row.Position) is not null
            || _rows.ForeignPosition(bucket, key, row.ForeignId) is not null)
            return Refuse(ResultCode.ResultTaken, "The bucket has this version already.");
        if (!row.IsNull || _rows.NullVersion(bucket.Id, key) is not { } holder)
            return null;
        if (Stamp.IsBelow(row.Position, holder.Position))
            return Refuse(ResultCode.ResultConflict, "A newer null version has taken its place.");
        return ObjectLocking.Holds(holder, ExpiryTimeMs, bypassGovernance: false) ? Refuse(ResultCode.ResultObjectLocked) : null;
    }

    private void AddMerged(BucketRow bucket, VersionRow row)
    {
        (row.BucketId, row.Headers) = (bucket.Id, HeadersRead.HeadersFinal);
        if (_head is not null)
            Adopt(bucket, row);
        Intake.Admit(bucket, row);
        if (row.ForeignId.Length > 0 && !bucket.HasAliases)
            ChangeBucket(bucket, () => bucket.HasAliases = true);
        MeetStamps(row);
        InsertVersion(bucket, row, row.IsNull ? _rows.NullVersion(bucket.Id, row.Key) : null);
        SendBackClosed(bucket, row);
        if (_head is not null)
            TellMerged(bucket, row);
    }

    private void MeetStamps(VersionRow row)
    {
        foreach (Position seen in VersionMerge.StampsOf(row).Where(_ => !Planted.Has(PlantedBug.ClockNotRaised)))
            StampClock.Meet(_rows.Counters(), seen);
    }

    private void StampFields(BucketRow bucket, VersionRow row, UpdateVersion update, Retention? before, bool isReplica)
    {
        bool isClass = update.HasStorageClass && bucket.Links.Count > 0;
        bool isAcl = update.HasAcl || update.Grants is not null;

        // The target's own retention of a replica reaches a standby only with a stamp.
        bool isShorter = ObjectLocking.IsShorter(row.Retention, before) || (isReplica && update.SetRetention is not null);
        if (!(update.SetTags || isAcl || update.HasLegalHold || isShorter || isClass) || NextStamp() is not { } stamp)
            return;
        FieldStamps stamps = row.Stamps ??= new FieldStamps();
        stamps.Tags = update.SetTags ? stamp : stamps.Tags;
        stamps.Acl = isAcl ? stamp : stamps.Acl;
        stamps.LegalHold = update.HasLegalHold ? stamp : stamps.LegalHold;
        stamps.Retention = isShorter ? stamp : stamps.Retention;
        stamps.StorageClass = isClass ? stamp : stamps.StorageClass;
    }

    // Gates decide on rows that they have cached, and notice a change by the generation.
    private void ChangeBucket(BucketRow bucket, Action change)
    {
        change();
        bucket.Generation++;
        NoteSetting(Setting.OfBucket(bucket.Name));
        _rows.PutBucket(bucket);
    }

    private static CommandResult NoStamps()
        => Refuse(ResultCode.ResultUnsupported, "This cluster gives its versions no stamps, so it takes none from outside.");

    private static bool ValidForeignId(string id) => System.Text.Encoding.UTF8.GetByteCount(id) <= ForeignIdBytesMax;
}
