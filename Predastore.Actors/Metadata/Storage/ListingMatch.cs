namespace Predastore.Actors.Metadata.Storage;

/// <summary>Compares single entries of a second listing with the rows of a migration, so their order does not matter.</summary>
internal sealed class ListingMatch(MetadataReader rows, BucketRow bucket, MigrationRow migration)
{
    private const int TombstonesMax = 100;

    public MatchKind Of(VerifyStage stage, ListedVersion listed) => stage switch
    {
        VerifyStage.VerifyHistory => OfVersion(listed),
        VerifyStage.VerifyCurrent => OfCurrent(listed),
        _ when rows.IsVerified(migration, listed.Key, VerifyStage.VerifyCurrent) => MatchKind.MatchSame,

        // A client may have removed the delete marker that hides the object in the source.
        _ => Tombstones(listed.Key).Any() ? MatchKind.MatchSuperseded : MatchKind.MatchNone,
    };

    private MatchKind OfVersion(ListedVersion listed)
    {
        if (rows.VersionById(bucket, listed.Key, listed.Id, out _) is { } row && Stamp.IsImported(row.Position)
            && ListedVersion.Of(row).HasSameContent(listed))
            return MatchKind.MatchSame;
        return HasTombstone(listed) ? MatchKind.MatchSuperseded : MatchKind.MatchNone;
    }

    // A listing of current objects has no version ids.
    private MatchKind OfCurrent(ListedVersion listed)
    {
        if (rows.NewestImported(bucket.Id, listed.Key) is { } row && ListedVersion.Of(row).HasSameContent(listed))
        {
            bool hasFailed = rows.View.Get(KeySchema.PendingFetch(KeySchema.PendingDataTable, row)) is { Length: > 0 };
            return hasFailed ? MatchKind.MatchUnreadable : MatchKind.MatchSame;
        }

        return HasTombstone(listed) || Tombstones(listed.Key).Any(listed.HasSameContent)
            ? MatchKind.MatchSuperseded : MatchKind.MatchNone;
    }

    private bool HasTombstone(ListedVersion listed)
        => rows.MigrationTombstone(bucket.Id, listed) is { Stamp: not 0 } tombstone && tombstone.HasSameContent(listed);

    // Those without a timestamp name no version of the source.
    private IEnumerable<ListedVersion> Tombstones(string key) => rows.Page(KeySchema.Tombstone(bucket.Id, key), [], TombstonesMax)
        .Select(row => ListedVersion.Parser.ParseFrom(row.Value))
        .Where(tombstone => tombstone.Stamp != 0);
}
