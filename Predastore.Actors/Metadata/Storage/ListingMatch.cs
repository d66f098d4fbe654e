namespace Predastore.Actors.Metadata.Storage;

/// <summary>Compares single entries of a second listing with the rows of a migration, so their order does not matter.</summary>
internal sealed class ListingMatch(MetadataReader rows, BucketRow bucket, MigrationRow move)
{
    private const int TombstonesMax = 100;

    public MatchKind Of(VerifyStage stage, ListedVersion listed) => stage switch
    {
        VerifyStage.VerifyHistory => OfVersion(listed),
        VerifyStage.VerifyCurrent => OfCurrent(listed),
        _ when rows.IsVerified(move, listed.Key, VerifyStage.VerifyCurrent) => MatchKind.MatchSame,

        // A client may have removed the delete marker that hides the object in the source.
        _ => Tombstones(listed.Key).Any() ? MatchKind.MatchSuperseded : MatchKind.MatchNone,
    };

    private MatchKind OfVersion(ListedVersion listed)
    {
        if (rows.VersionById(bucket, listed.Key, listed.Id, out _) is { } row && Stamp.IsImported(row.Position)
            && ListedVersion.Of(row).HasSameContent(listed))
            return MatchKind.MatchSame;
        return IsBuried(listed) ? MatchKind.MatchSuperseded : MatchKind.MatchNone;
    }

    // A listing of current objects has no version ids.
    private MatchKind OfCurrent(ListedVersion listed)
    {
        if (rows.NewestImported(bucket.Id, listed.Key) is { } row && ListedVersion.Of(row).HasSameContent(listed))
        {
            bool hasFailed = rows.View.Get(KeySchema.Owed(KeySchema.OwedBytesTable, row)) is { Length: > 0 };
            return hasFailed ? MatchKind.MatchUnreadable : MatchKind.MatchSame;
        }

        return IsBuried(listed) || Tombstones(listed.Key).Any(listed.HasSameContent)
            ? MatchKind.MatchSuperseded : MatchKind.MatchNone;
    }

    private bool IsBuried(ListedVersion listed)
        => rows.View.Get(KeySchema.Tombstone(bucket.Id, listed.Key, listed.Id)) is { } value
        && ListedVersion.Parser.ParseFrom(value) is { Stamp: not 0 } buried && buried.HasSameContent(listed);

    // Those without a stamp name no version of the source.
    private IEnumerable<ListedVersion> Tombstones(string key) => rows.Page(KeySchema.Tombstone(bucket.Id, key), [], TombstonesMax)
        .Select(one => ListedVersion.Parser.ParseFrom(one.Value))
        .Where(buried => buried.Stamp != 0);
}
