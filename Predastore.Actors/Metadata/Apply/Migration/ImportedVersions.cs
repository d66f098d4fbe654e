using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Apply.Migration;

/// <summary>
/// Bookkeeping for the versions that a running migration has imported. Invariants:
/// <list type="bullet">
/// <item>a version has a <b>pending fetch</b> exactly while it needs its data, or its headers again, from the source;</item>
/// <item>the counters of the migration equal the sums over these versions and fetches;</item>
/// <item>a version that a client has deleted leaves a tombstone, so that no later listing imports it again.</item>
/// </list>
/// </summary>
internal sealed class ImportedVersions(ApplyContext context, MigrationRecord record)
{
    private readonly MetadataWriter _rows = context.Rows;

    public static bool IsTracked(BucketRow bucket, VersionRow row) => bucket.Move is not null && Stamp.IsImported(row.Position);

    /// <summary>The key of the pending fetch of a version; null if it needs nothing from the source.</summary>
    public static byte[]? PendingKeyOf(VersionRow row) => row switch
    {
        { Remote: not null } => KeySchema.PendingFetch(KeySchema.PendingDataTable, row),
        { Headers: HeadersRead.HeadersBeforeCut } => KeySchema.PendingFetch(KeySchema.PendingHeadersTable, row),
        _ => null,
    };

    /// <summary>The row that a listed version has become; null if it is gone, or is another write by now.</summary>
    public VersionRow? Find(BucketRow bucket, ListedVersion listed)
    {
        VersionRow? row = Stamp.IsImported(listed.Stamp) ? _rows.Version(bucket.Id, listed.Key, Stamp.At(listed.Stamp)) : null;
        return row is not null && ListedVersion.Of(row).IsSame(listed) ? row : null;
    }

    /// <summary>Changes an imported version in place, and stores it.</summary>
    public void Update(BucketRow bucket, VersionRow row, Action change)
    {
        VersionRow before = row.Clone();
        change();
        _rows.PutVersion(row);
        context.Changes?.Updated(bucket, before, row);

        // While the data is still missing, the pending fetch stays, and so does its record of failures.
        bool stillLacksData = before.Remote is not null && row.Remote is not null;
        if (stillLacksData || !IsTracked(bucket, row))
            return;
        Count(bucket, before, -1);
        Count(bucket, row, 1);
    }

    /// <summary>Adds a tracked version to the counters and the pending fetches (1), or takes it out (-1).</summary>
    public void Count(BucketRow bucket, VersionRow row, int sign)
    {
        MigrationRow migration = record.Of(bucket);
        long bytes = sign * (long)row.Size;
        if (row.DeleteMarker)
            migration.Markers += sign;
        else
            migration.Versions += sign;
        migration.Bytes += bytes;
        if (PendingKeyOf(row) is not { } pendingKey)
            return;
        if (row.Remote is null)
            migration.Unchecked += sign;
        else
            (migration.RemoteVersions, migration.RemoteBytes) = (migration.RemoteVersions + sign, migration.RemoteBytes + bytes);
        if (sign > 0)
            _rows.PutRaw(pendingKey, []);
        else
            RemovePendingFetch(bucket, row, pendingKey);
    }

    /// <summary>
    /// Without it, the final scan would take a version that a client has deleted for a late write to the source.
    /// </summary>
    public void AddTombstone(BucketRow bucket, VersionRow row)
    {
        if (Planted.Has(PlantedBug.MoveTombstoneDropped))
            return;
        _rows.Put(KeySchema.Tombstone(bucket.Id, row.Key, VersionId.Format(row)), ListedVersion.Of(row));
    }

    /// <summary>
    /// The listing may have omitted what a client deletes. A tombstone without a timestamp keeps the verification from
    /// importing it later.
    /// </summary>
    public void AddTombstoneIfUnlisted(BucketRow bucket, DeleteItem item)
    {
        if (!context.HasFeature(Feature.VerifiedMoves) || !ValidKey(item.Key))
            return;
        string id = item.VersionId.Length == 0 && bucket.Versioning == Versioning.Off ? VersionId.Null : item.VersionId;
        byte[] tombstoneKey = KeySchema.Tombstone(bucket.Id, item.Key, id);
        if (id.Length > 0 && _rows.View.Get(tombstoneKey) is null)
            _rows.Put(tombstoneKey, new ListedVersion { Id = id });
    }

    private void RemovePendingFetch(BucketRow bucket, VersionRow row, byte[] pendingKey)
    {
        // The value is empty until an attempt fails.
        if (_rows.View.Get(pendingKey) is { Length: > 0 } failure)
        {
            MigrationRow migration = record.Of(bucket);
            if (PendingFetch.Parser.ParseFrom(failure).Asks == migration.Asks)
                migration.FailedSince--;
            migration.Failing--;
            migration.Notes--;
            _rows.Delete(KeySchema.MigrationNote(bucket.Id, NoteKind.NoteUnreadable, row.Key, VersionId.Format(row)));
        }

        _rows.Delete(pendingKey);
    }
}
