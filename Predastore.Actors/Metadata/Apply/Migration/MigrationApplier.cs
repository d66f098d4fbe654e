using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// The migration part of one command: the commands of the migration workers, and the hooks that the core calls.
/// A migration first imports the listing of its source as versions without data (<see cref="ListingMerger"/>), and then fetches
/// their headers and data (<see cref="FetchResults"/>). Clients may write from the cutover on, while both still run. Invariant:
/// no client command is decided on rows that the source may still add to or change. It is refused with what must be asked of
/// the source first, and the gateway retries it afterwards.
/// Every write passes the hooks. So the parts are created on first use, and a bucket without a migration needs none of them.
/// </summary>
internal sealed class MigrationApplier(ApplyContext context, ReplicationApplier replication)
{
    private const int NeedsMax = 32;

    private MigrationRecord? _record;

    private MigrationRecord Record => _record ??= new MigrationRecord(context);

    private ImportedVersions Imported => field ??= new ImportedVersions(context, Record);

    public CommandResult Apply(ChangeMove change) => new MigrationControl(context, Record, Imported, replication).Apply(change);

    public CommandResult Apply(MergeListing merge) => new ListingMerger(context, Record, Imported).Apply(merge);

    public CommandResult Apply(VerifyMove verify)
    {
        if (context.Rows.Bucket(verify.Bucket) is not { Move.Phase: <= MigrationPhase.CutOver } bucket
            || bucket.Move.Id != verify.Move)
            return Refuse(ResultCode.ResultConflict, "the migration has ended");
        if (Record.IsPaused(bucket))
            return Refuse(ResultCode.ResultConflict, "the migration is paused");
        if (!verify.Keys.All(verified => ValidKey(verified.Key)))
            return Refuse(ResultCode.ResultInvalidArgument, "a verified key is not valid");
        if (!new VerificationPass(context.Rows, Record, bucket).TryApply(verify))
            return Refuse(ResultCode.ResultConflict, "the verification is at another page");
        Record.EndIfComplete(bucket);
        return Ok();
    }

    /// <summary>Stores what a worker has fetched for an imported version.</summary>
    public CommandResult StoreFetched(BucketRow bucket, PutVersion put)
        => new FetchResults(context, Record, Imported).StoreVersion(bucket, put);

    /// <summary>Stores one fetched part of an imported version.</summary>
    public CommandResult StoreFetched(BucketRow bucket, PutPart put)
        => new FetchResults(context, Record, Imported).StorePart(bucket, put);

    /// <summary>Null if a client may write the key now.</summary>
    public CommandResult? CheckWrite(BucketRow bucket, string key, Preconditions? preconditions, VersionRow? newest)
    {
        if (MigrationNeeds.Of(context.Rows, bucket) is not { } needs)
            return null;

        // An unconditional write need not wait, because it is newer than all that may still be imported.
        return Check(bucket, preconditions is null ? [] : [needs.OfKey(key, newest)]);
    }

    /// <summary>Null if a client may begin a multipart upload now.</summary>
    public static CommandResult? CheckNewUpload(BucketRow bucket) => bucket.Move is null ? null : Check(bucket, []);

    /// <summary>Null if a client may change the tags, ACL or locks of a version now.</summary>
    public CommandResult? CheckUpdate(BucketRow bucket, string key, VersionRow? row)
        => MigrationNeeds.Of(context.Rows, bucket) is { } needs
            ? Check(bucket, [needs.OfKey(key, row) ?? needs.OfHeaders(row)])
            : null;

    /// <summary>Null if a client may delete these versions now.</summary>
    public CommandResult? CheckDelete(BucketRow bucket, IEnumerable<DeleteItem> items)
        => MigrationNeeds.Of(context.Rows, bucket) is { } needs ? Check(bucket, NeedsOfDeletion(needs, bucket, items)) : null;

    public void OnVersionInserted(BucketRow bucket, VersionRow row)
    {
        if (ImportedVersions.IsTracked(bucket, row))
            Imported.Count(bucket, row, 1);
    }

    /// <summary>A version row is deleted, for whatever reason.</summary>
    public void OnVersionErased(BucketRow bucket, VersionRow row)
    {
        if (ImportedVersions.IsTracked(bucket, row))
            Imported.Count(bucket, row, -1);
    }

    /// <summary>A client has deleted or overwritten a version.</summary>
    public void OnVersionRemoved(BucketRow bucket, VersionRow row)
    {
        if (ImportedVersions.IsTracked(bucket, row))
            Imported.AddTombstone(bucket, row);
    }

    /// <summary>A deletion has succeeded, whether or not it found a version.</summary>
    public void OnDeleteSucceeded(BucketRow bucket, DeleteItem item)
    {
        if (bucket.Move is not null)
            Imported.AddTombstoneIfUnlisted(bucket, item);
    }

    public void OnBucketDeleted(BucketRow bucket) => MigrationControl.OnBucketDeleted(context, bucket);

    /// <summary>Call it once, after the command has succeeded.</summary>
    public void Commit() => _record?.Flush();

    // Before the cutover the bucket takes no writes at all.
    private static CommandResult? Check(BucketRow bucket, IEnumerable<MigrationNeed?> needs)
    {
        var refusal = new CommandResult { Code = ResultCode.ResultMoving, Moves = new MigrationPage() };
        if (bucket.Move.Phase == MigrationPhase.Copying)
            return refusal;
        refusal.Moves.Needs.AddRange(needs.OfType<MigrationNeed>().Distinct().Take(NeedsMax));
        return refusal.Moves.Needs.Count > 0 ? refusal : null;
    }

    private IEnumerable<MigrationNeed?> NeedsOfDeletion(MigrationNeeds needs, BucketRow bucket, IEnumerable<DeleteItem> items)
    {
        foreach (DeleteItem item in items.Where(item => ValidKey(item.Key)))
        {
            // The locks of a version are not known until its headers have been fetched.
            bool mayBeLocked = bucket.ObjectLock && item.VersionId.Length > 0;
            if (Planted.Has(PlantedBug.UnknownLockIgnored))
                mayBeLocked = false;
            if (needs.OfKey(item.Key) is { } listing)
                yield return listing;
            else if (mayBeLocked)
                yield return needs.OfHeaders(context.Rows.VersionById(bucket, item.Key, item.VersionId, out _));
        }
    }
}
