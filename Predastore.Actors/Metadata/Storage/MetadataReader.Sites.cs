namespace Predastore.Actors.Metadata.Storage;

/// <content>The site, and its settings in the form in which they are sent.</content>
public partial class MetadataReader
{
    /// <summary>Null if the cluster never had a second site.</summary>
    public SiteRow? Site() => Row(KeySchema.Site, SiteRow.Parser);

    /// <summary>All buckets that clients can name.</summary>
    internal IEnumerable<BucketRow> NamedBuckets() => StoredBuckets().Where(row => !row.Dropped);

    /// <summary>The bucket with this name, if it is the same bucket as the other site's.</summary>
    internal BucketRow? BucketWithUid(string name, Position? uid)
        => Bucket(name) is { Uid: not null } row && row.Uid.Equals(uid) ? row : null;

    /// <summary>True if the slot has a change that the other site has not acknowledged.</summary>
    internal bool IsInSiteBacklog(BucketRow bucket, string key, Position? slot)
        => bucket.Links.Any(link => link.Site && Backlog(link.Id, key, slot) is not null);

    /// <summary>
    /// The replication rules of a bucket that do not run, because this site is a standby or lacks their remote.
    /// </summary>
    internal BucketLinks SuspendedRules(ulong bucketId)
        => Row(KeySchema.OfBucket(KeySchema.SuspendedRulesTable, bucketId), BucketLinks.Parser) ?? new BucketLinks();

    internal DroppedRow? Dropped(ulong bucketId) => Row(KeySchema.OfBucket(KeySchema.DroppedTable, bucketId), DroppedRow.Parser);

    /// <summary>True if the cluster has nothing that the settings of a primary would destroy.</summary>
    internal bool IsEmptySite() => Counters() is { Versions: 0, OpenUploads: 0, Rewind: null or { Rows: 0 } }
        && Index.RunningMigrations == 0
        && Page([KeySchema.IdentityTable], [], 2).TrueForAll(row => row.Key[1] == (byte)IdentityType.IdentitySiteKey
            || row.Key[1] == (byte)IdentityType.IdentityImportRecord
            || row.Key.AsSpan().SequenceEqual(KeySchema.Identity(IdentityType.IdentitySettings, StoreSettings.Id)));

    /// <summary>A setting as it is now.</summary>
    internal Setting Current(Setting name) => name.WhatCase switch
    {
        Setting.WhatOneofCase.Bucket when Bucket(name.Bucket.Name) is { } row => Setting.Of(row, SuspendedRules(row.Id)),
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
            Moving = Index.RunningMigrations,
            Uploads = (long)Counters().OpenUploads,

            // Some buckets may not have their streams yet.
            Scanning = Site() is { IsBusy: true } ? 1 : 0,
        };
        foreach (ReplicationStreamRow stream in Index.BusyStreams().Where(stream => stream.IsOfSite))
        {
            if (stream.Backlog > 0 && stream.CompleteUntilMs(long.MaxValue) is { } oldest)
                sum.OldestMs = sum.Backlog > 0 ? Math.Min(sum.OldestMs, oldest) : oldest;

            sum.Backlog += stream.Backlog;
            sum.BacklogBytes += stream.BacklogBytes;
            sum.Failing += stream.Failing;
            sum.Scanning += stream.Scanning ? 1 : 0;
            sum.Paused += stream.Paused ? 1 : 0;
            sum.Comparing += stream.Check is null ? 0 : 1;
            sum.Extra += stream.Checked?.Extra ?? 0;
            if (sum.Error.Length == 0 && (stream.Error ?? FirstFailure(stream)) is { } error)
                sum.Error = $"Bucket {stream.Bucket}: {error.Text}";
        }

        return sum;
    }

    private ReplicationError? FirstFailure(ReplicationStreamRow stream)
    {
        if (stream.Failing == 0)
            return null;
        byte[] from = KeySchema.Numbered(KeySchema.FailingTable, stream.Id, (ulong)stream.FailingSinceMs);
        return Page(KeySchema.OfStream(KeySchema.FailingTable, stream.Id), from, 1) is [var first]
            ? Row(first.Value, BacklogEntry.Parser)?.Error
            : null;
    }
}
