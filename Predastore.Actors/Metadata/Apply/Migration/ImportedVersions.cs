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
    private const ulong TinyBytesMax = 4 << 10, SmallBytesMax = 128 << 10;

    private readonly MetadataWriter _rows = context.Rows;

    public static bool IsTracked(BucketRow bucket, VersionRow row) => bucket.Move is not null && Stamp.IsImported(row.Position);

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
        if (KeySchema.PendingFetch(row) is not { } pendingKey)
            return;
        if (row.Remote is null)
            migration.Unchecked += sign;
        else
            (migration.RemoteVersions, migration.RemoteBytes) = (migration.RemoteVersions + sign, migration.RemoteBytes + bytes);
        if (row.Remote is not null && migration.Sizes is { } sizes)
            CountSizes(sizes, row, sign);
        if (sign > 0)
            _rows.PutRaw(pendingKey, []);
        else
            RemovePendingFetch(bucket, row, pendingKey);
    }

    /// <summary>Records that a pending version cannot be read, and adds it to the report.</summary>
    public void RecordFailure(BucketRow bucket, VersionRow row, PendingFetch failure)
    {
        byte[] pendingKey = KeySchema.PendingFetch(row)!;
        PendingFetch before = PendingFetch.Parser.ParseFrom(_rows.View.Get(pendingKey));
        MigrationRow migration = record.Of(bucket);
        bool isFirstFailure = before.Tries == 0;
        if (isFirstFailure)
            migration.Failing++;
        if (isFirstFailure || before.Asks != migration.Asks)
            migration.FailedSince++;
        _rows.Put(pendingKey, new PendingFetch(failure) { Tries = before.Tries + 1, Asks = migration.Asks });
        record.AddNote(bucket, NoteKind.NoteUnreadable, row, failure.Error);
    }

    /// <summary>
    /// The source has described the version after all. Clients may now change its tags and locks, so no listing may replace it.
    /// </summary>
    public void ClearDoubt(BucketRow bucket, VersionRow row)
    {
        Count(bucket, row, -1);
        row.Remote.IsDoubtful = false;
        Count(bucket, row, 1);
    }

    /// <summary>
    /// Without it, the final scan would take a version that a client has deleted for a late write to the source.
    /// </summary>
    public void AddTombstone(BucketRow bucket, VersionRow row)
    {
        if (Planted.Has(PlantedBug.MoveTombstoneDropped))
            return;
        ListedVersion tombstone = ListedVersion.Of(row);
        tombstone.Doubt = row.Remote is { IsDoubtful: true } ? "?" : "";
        _rows.Put(KeySchema.Tombstone(bucket.Id, row.Key, tombstone.Id), tombstone);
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

    private static void CountSizes(RemoteSizes sizes, VersionRow row, int sign)
    {
        long bytes = sign * (long)row.Size;
        sizes.StoredBytes += row.Remote.StoredSize > 0 ? sign * (long)row.Remote.StoredSize : bytes;
        sizes.Doubtful += row.Remote.IsDoubtful ? sign : 0;
        if (row.Size <= TinyBytesMax)
            sizes.TinyBytes += bytes;
        else if (row.Size <= SmallBytesMax)
            (sizes.SmallVersions, sizes.SmallBytes) = (sizes.SmallVersions + sign, sizes.SmallBytes + bytes);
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
