using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Writes what a restore has decided, through the same paths as a client, so that replication and usage follow.
/// </summary>
internal sealed class RestoreWriter(ApplyContext context, ReplicationApplier replication, BucketRow target, EventOrigin origin)
{
    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>Stores an old state as a new version. A standby or a lifecycle rule would drop one with the old time.</summary>
    /// <param name="row">The old state.</param>
    /// <param name="needsVersionId">True if it must not become the null version of a bucket with suspended versioning.</param>
    public void Add(VersionRow row, bool needsVersionId)
    {
        if (row.BucketId != target.Id)
            SharedKeys.Add(_rows, row, target);
        (row.Retention, row.LegalHold, row.LegalHoldKnown) = (null, false, false);
        context.Core.AddReference(row);
        context.Core.AddVersion(Target(needsVersionId), row, _rows.Newest(target, row.Key));
    }

    /// <summary>Puts a permanently deleted version back, with its id, its time and its locks.</summary>
    public void Reinsert(VersionRow row)
    {
        // A replica may still have a later state of the version, which would win every field. Replication rules that are newer
        // than the version cover it by the timestamp of its tags, so a delete marker needs one too.
        if (context.NextStamp() is { } now)
            row.Stamps = new FieldStamps { Tags = now, Acl = now, LegalHold = now, Retention = now, StorageClass = now };
        context.Core.AddReference(row);
        replication.AddMerged(target, row);
    }

    public void Delete(string key, bool needsVersionId) => context.Core.DeleteCurrent(
        Target(needsVersionId), new DeleteVersions { Owner = target.Owner, Origin = origin }, new() { Key = key });

    public void Remove(VersionRow marker) => context.Core.RemoveVersion(target, marker);

    /// <summary>Emits the event for a version that has become current.</summary>
    public void Announce(VersionRow row) => context.Core.EmitEvent(target, row, origin, EventNames.OfNewVersion(row));

    private BucketRow Target(bool needsVersionId) => needsVersionId ? new(target) { Versioning = Versioning.Enabled } : target;
}
