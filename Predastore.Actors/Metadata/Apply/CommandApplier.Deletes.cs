using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Deleting versions and making delete markers. Deleting what is not there succeeds, as S3 has it.</content>
internal sealed partial class CommandApplier
{
    private CommandResult Delete(DeleteVersions delete)
    {
        if (_context.PeekBucket(delete.Bucket, delete.BucketId) is not { } bucket) return Refuse(ResultCode.ResultNoSuchBucket);
        if (CheckBasis(bucket, delete.DecidedOn) is { } changed) return changed;
        if (_migration.CheckDelete(bucket, delete.Items) is { } moving) return moving;
        CommandResult result = Ok();
        foreach (DeleteItem item in delete.Items)
        {
            DeleteResult outcome = item.VersionId.Length == 0
                ? DeleteCurrent(bucket, delete, item)
                : DeleteVersion(bucket, delete, item);
            if (outcome.Code == ResultCode.ResultOk) _migration.OnDeleteSucceeded(bucket, item);
            outcome.Key = item.Key;
            result.Deletes.Add(outcome);
        }

        return result;
    }

    private CommandResult? CheckBasis(BucketRow bucket, DecidedOn? basis)
        => basis is null || (basis.BucketGeneration == bucket.Generation && basis.IdentityIndex == new Storage.IdentityTables(_rows.Now).Newest().Index)
            ? null
            : Refuse(ResultCode.ResultConflict, "the bucket or an identity has changed");

    public DeleteResult DeleteCurrent(BucketRow bucket, DeleteVersions delete, DeleteItem item)
    {
        if (!ValidKey(item.Key)) return new DeleteResult { Code = ResultCode.ResultInvalidArgument };
        VersionRow? newest = _rows.Newest(bucket, item.Key);
        if (newest is null && Preconditioning.NamesExisting(item.Preconditions)) return new DeleteResult();
        if (newest is not null && Preconditioning.ForDelete(item.Preconditions, newest) is var code and not ResultCode.ResultOk)
            return new DeleteResult { Code = code };
        if (_context.IsLifecycleExpiry && bucket.Versioning != Versioning.Enabled && _replication.BlocksExpiry(bucket, _rows.NullVersion(bucket.Id, item.Key)))
            return new DeleteResult { Code = ResultCode.ResultConflict };
        if (bucket.Versioning == Versioning.Off)
        {
            if (newest is null) return new DeleteResult();
            if (ObjectLocking.Holds(newest, _context.ExpiryTimeMs, delete.BypassGovernance))
                return new DeleteResult { Code = ResultCode.ResultObjectLocked };
            RemoveVersion(bucket, newest);
            TellRemoved(bucket, newest, delete.Origin);
            return new DeleteResult();
        }

        var marker = new VersionRow { Key = item.Key, DeleteMarker = true, Owner = delete.Owner };
        AddVersion(bucket, marker, newest);
        TellMarked(bucket, marker, delete.Origin);
        return new DeleteResult { DeleteMarker = true, MarkerVersionId = VersionId.Format(marker) };
    }

    private DeleteResult DeleteVersion(BucketRow bucket, DeleteVersions delete, DeleteItem item)
    {
        VersionRow? row = _rows.VersionById(bucket, item.Key, item.VersionId, out bool valid);
        if (!valid) return new DeleteResult { Code = ResultCode.ResultInvalidArgument, VersionId = item.VersionId };
        if (row is null) return new DeleteResult { VersionId = item.VersionId };
        ResultCode condition = Preconditioning.ForDelete(item.Preconditions, row);

        // A forged version would hide all uploads of its key for as long as its author has chosen.
        bool isVoid = delete.BypassGovernance && !row.LegalHold && _context.IsForged(row);
        if (condition == ResultCode.ResultOk && !isVoid
            && ObjectLocking.Holds(row, _context.ExpiryTimeMs, delete.BypassGovernance))
            condition = ResultCode.ResultObjectLocked;
        if (condition == ResultCode.ResultOk && _replication.BlocksExpiry(bucket, row)) condition = ResultCode.ResultConflict;
        if (condition != ResultCode.ResultOk) return new DeleteResult { Code = condition, VersionId = item.VersionId };
        RemoveVersion(bucket, row);
        TellRemoved(bucket, row, delete.Origin);
        return new DeleteResult
        {
            VersionId = item.VersionId,
            DeleteMarker = row.DeleteMarker,
            MarkerVersionId = row.DeleteMarker ? item.VersionId : "",
        };
    }
}
