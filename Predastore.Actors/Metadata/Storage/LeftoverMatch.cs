using Predastore.Shards;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Says what has become of a version that the source of a migration still has. It depends only on committed rows, so a deletion
/// at the source can be repeated after any crash.
/// </summary>
internal sealed class LeftoverMatch(MetadataReader rows, BucketRow bucket, MigrationRow migration, bool hasStaleDrives)
{
    public CopyState Of(ListedVersion listed)
    {
        if (listed.Id.Length == 0)
            return OfKey(listed.Key);
        VersionRow? row = rows.VersionById(bucket, listed.Key, listed.Id, out _);
        bool isImported = row is not null && Stamp.IsImported(row.Position);
        if (isImported && ListedVersion.Of(row!) is var own && own.Covers(listed)
            && (hasStaleDrives || own.HasSameContent(listed)))
            return OfRow(row!);

        // A late write that lost against a local version has a tombstone too, although no client has deleted it. If it lost
        // against an imported one, it is late whatever the clock of the source says.
        if (rows.MigrationTombstone(bucket.Id, listed) is { Stamp: not 0 } tombstone && tombstone.Covers(listed))
            return isImported || listed.ModifiedMs > migration.CutMs ? CopyState.CopyRejected : CopyState.CopyRemoved;
        return CopyState.CopyUnknown;
    }

    // The source may no longer list a version of which it still has files.
    private CopyState OfKey(string key)
    {
        foreach (byte table in (byte[])[KeySchema.PendingDataTable, KeySchema.PendingHeadersTable])
        {
            if (rows.Page(KeySchema.PendingFetchesOf(table, bucket.Id, key), [], 1) is [var (_, failure)]
                && !Planted.Has(PlantedBug.UncopiedKeyReclaimed))
                return failure.Length > 0 ? CopyState.CopyFailing : CopyState.CopyPending;
        }

        return CopyState.CopyRemoved;
    }

    private CopyState OfRow(VersionRow row)
    {
        if (KeySchema.PendingFetch(row) is { } pending && !Planted.Has(PlantedBug.UncopiedKeyReclaimed))
            return rows.View.Get(pending) is { Length: > 0 } ? CopyState.CopyFailing : CopyState.CopyPending;
        if (row.Size == 0 || row.Remote is not null)
            return CopyState.CopyProven;
        return rows.View.Get(KeySchema.Proof(row)) switch
        {
            [(byte)CopyProof.Content] => CopyState.CopyProven,
            [(byte)CopyProof.Mismatch] => CopyState.CopyMismatch,
            _ => CopyState.CopyUnproven,
        };
    }
}
