using Predastore.Actors.Metadata.Apply.Migration;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Renames an object: a copy that shares its data and a deletion, in one log entry. Versioning, replication and events see
/// exactly those two changes. Invariant: everything that could refuse either change is checked before the first write.
/// </summary>
internal sealed class RenameApplier(ApplyContext context, MigrationApplier migration)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult Apply(RenameKey rename)
    {
        if (context.FindBucket(rename.Bucket, rename.BucketId) is not { } bucket)
            return Refuse(ResultCode.ResultNoSuchBucket);
        if (rename.Token is not null && RenameTokens.Find(_rows, rename.Token) is { Code: not ResultCode.ResultNotFound } earlier)
            return new CommandResult { Code = earlier.Code, Version = earlier.Version };
        if (!ValidKey(rename.Source) || !ValidKey(rename.Destination))
            return Refuse(ResultCode.ResultInvalidArgument, "key");
        if (rename.Source == rename.Destination)
            return Refuse(ResultCode.ResultInvalidRequest, "The source and the destination of a rename must be different keys.");

        VersionRow? source = _rows.Newest(bucket, rename.Source);
        VersionRow? replaced = _rows.Newest(bucket, rename.Destination);
        if (CheckMigration(bucket, rename, source, replaced) is { } migrating)
            return migrating;
        if (source is not { DeleteMarker: false })
            return Refuse(ResultCode.ResultNoSuchKey);
        return Check(bucket, rename, source, replaced) ?? Rename(bucket, rename, source, replaced);
    }

    private static bool Holds(RenameConditions? wanted, VersionRow? newest)
    {
        if (wanted is null)
            return true;
        if (newest is not { DeleteMarker: false })
            return wanted is { IfMatch.Count: 0, HasIfModifiedSince: false };
        long modified = newest.ModifiedMs / 1000;
        return (wanted.IfMatch.Count == 0 || wanted.IfMatch.Any(Matches)) && !wanted.IfNoneMatch.Any(Matches)
            && (!wanted.HasIfModifiedSince || modified > wanted.IfModifiedSince)
            && (!wanted.HasIfUnmodifiedSince || modified <= wanted.IfUnmodifiedSince);

        bool Matches(string etag) => etag == "*" || Preconditioning.SameEtag(etag, newest.Etag);
    }

    private CommandResult? CheckMigration(BucketRow bucket, RenameKey rename, VersionRow? source, VersionRow? replaced)
        => migration.CheckDelete(bucket, [new DeleteItem { Key = rename.Source }])
            ?? migration.CheckUpdate(bucket, rename.Source, source)
            ?? migration.CheckWrite(bucket, rename.Destination, rename.DestinationConditions is null ? null : new(), replaced);

    private CommandResult? Check(BucketRow bucket, RenameKey rename, VersionRow source, VersionRow? replaced)
    {
        if (rename.IfPosition is not null && !(rename.IfPosition.Equals(source.Position) && rename.IfTags.Equals(source.Tags)))
            return Refuse(ResultCode.ResultConflict, "the source has changed");
        if (!Holds(rename.SourceConditions, source) || !Holds(rename.DestinationConditions, replaced))
            return Refuse(ResultCode.ResultPreconditionFailed);

        // The object would lose its lock under the new key.
        if (ObjectLocking.Holds(source, context.ExpiryTimeMs, bypassGovernance: false))
            return Refuse(ResultCode.ResultObjectLocked, "An object under a retention or a legal hold cannot be renamed.");
        bool keepsSource = bucket.Versioning == Versioning.Enabled || !source.IsNull;
        if (keepsSource && Quotas.Refusal(_rows, bucket, rename.Destination, source.Size) is { } full)
            return Refuse(ResultCode.ResultQuotaExceeded, full);

        // The migration source knows the data only under the old key, so the gateway must fetch it first.
        return source.Remote is null ? null : new() { Code = ResultCode.ResultMoving, Moves = new(), Version = source };
    }

    private CommandResult Rename(BucketRow bucket, RenameKey rename, VersionRow source, VersionRow? replaced)
    {
        var row = new VersionRow
        {
            Key = rename.Destination,
            Owner = rename.Owner,
            Attributes = source.Attributes?.Clone(),
            Tags = { source.Tags },
            InnerSeal = source.InnerSeal,
            OldKmsKey = source.OldKmsKey,
        };

        // The caller may lack the permission to set this ACL on the new key.
        ObjectAcl.Clear(row);
        var copy = new CopySource { BucketId = bucket.Id, Key = source.Key, Position = source.Position };
        if (context.Core.AttachData(bucket, new PutVersion { Source = copy }, row) is { } refusal)
            return refusal;
        context.Core.AddVersion(bucket, row, replaced);
        context.Core.EmitEvent(bucket, row, rename.Origin, EventNames.Copy);

        var item = new DeleteItem { Key = source.Key };
        DeleteResult deleted = context.Core.DeleteCurrent(bucket, new() { Owner = rename.Owner, Origin = rename.Origin }, item);
        migration.OnDeleteSucceeded(bucket, item);
        if (rename.Token is not null)
            RenameTokens.Add(_rows, rename.Token, row);
        return new CommandResult { Version = WithoutData(row), Deletes = { deleted } };
    }
}
