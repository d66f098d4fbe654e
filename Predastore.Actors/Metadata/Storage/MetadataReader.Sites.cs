namespace Predastore.Actors.Metadata.Storage;

/// <content>The site, and its settings as they travel.</content>
public partial class MetadataReader
{
    /// <summary>Null if the cluster never had a second site.</summary>
    public SiteRow? Site() => Row(KeySchema.Site, SiteRow.Parser);

    /// <summary>All buckets that clients can name.</summary>
    internal List<BucketRow> NamedBuckets() => Rows([KeySchema.BucketTable], BucketRow.Parser).FindAll(row => !row.Dropped);

    internal List<IdentityRow> AllIdentities() => Rows([KeySchema.IdentityTable], IdentityRow.Parser);

    internal List<ReplicationStreamRow> SiteLinks() => Links().FindAll(link => link is { Site: true, State: ReplicationStreamState.Active });

    /// <summary>
    /// The replication rules of a bucket that do not run, because this site is a standby or lacks their remote.
    /// </summary>
    internal BucketLinks WaitingLinks(ulong bucketId)
        => Row(KeySchema.OfBucket(KeySchema.WaitingLinksTable, bucketId), BucketLinks.Parser) ?? new BucketLinks();

    internal DroppedRow? Dropped(ulong bucketId) => Row(KeySchema.OfBucket(KeySchema.DroppedTable, bucketId), DroppedRow.Parser);

    /// <summary>True if the cluster has nothing that the settings of a primary would destroy.</summary>
    internal bool IsEmptySite() => Counters() is { Versions: 0, OpenUploads: 0 }
        && Moves().TrueForAll(row => row.Move.Phase >= MigrationPhase.Sweeping)
        && Page([KeySchema.IdentityTable], [], 2).TrueForAll(row => row.Key[1] == (byte)IdentityType.IdentitySiteKey
            || row.Key.AsSpan().SequenceEqual(KeySchema.Identity(IdentityType.IdentitySettings, StoreSettings.Id)));

    /// <summary>A setting as it is now.</summary>
    internal Setting Current(Setting name) => name.WhatCase switch
    {
        Setting.WhatOneofCase.Bucket when Bucket(name.Bucket.Name) is { } row => Setting.Of(row, WaitingLinks(row.Id)),
        Setting.WhatOneofCase.Identity when new IdentityTables(View).Find(name.Identity.Kind, name.Identity.Id) is { } row
            => Setting.Of(row),
        Setting.WhatOneofCase.Quota when AccountUsage(name.Quota.Account).Quota is { } quota
            => new Setting { Quota = new UsageRow { Account = name.Quota.Account, Quota = quota.Clone() } },
        _ => name.Name(),
    };

    internal SiteProgress SiteProgress()
    {
        var sum = new SiteProgress
        {
            Moving = Moves().Count(row => row.Move.Phase < MigrationPhase.Sweeping),
            Uploads = (long)Counters().OpenUploads,
        };
        foreach (ReplicationStreamRow link in SiteLinks())
        {
            if (link.Backlog > 0 && link.CompleteUntilMs(long.MaxValue) is { } oldest)
                sum.OldestMs = sum.Backlog > 0 ? Math.Min(sum.OldestMs, oldest) : oldest;

            sum.Backlog += link.Backlog;
            sum.BacklogBytes += link.BacklogBytes;
            sum.Failing += link.Failing;
            sum.Scanning += link.Scanning ? 1 : 0;
            sum.Paused += link.Paused ? 1 : 0;
            sum.Comparing += link.Check is null ? 0 : 1;
            sum.Extra += link.Checked?.Extra ?? 0;
            if (sum.Error.Length == 0 && (link.Error ?? FirstFailure(link)) is { } error)
                sum.Error = $"Bucket {link.Bucket}: {error.Text}";
        }

        return sum;
    }

    private ReplicationError? FirstFailure(ReplicationStreamRow link) => link.Failing > 0 && Page(
        KeySchema.OfLink(KeySchema.FailingTable, link.Id),
        KeySchema.Numbered(KeySchema.FailingTable, link.Id, (ulong)link.FailingSinceMs),
        1) is [var first]
        ? Row(first.Value, BacklogEntry.Parser)?.Error
        : null;
}
