using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// What a change of the role does to buckets and streams. Invariant: at a primary each bucket has a stream to the other site,
/// and at a standby no bucket has any stream.
/// </summary>
internal sealed class RoleEffects(ApplyContext context, ReplicationApplier replication, SuspendedRules suspendedRules)
{
    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>With <paramref name="scans"/>, all existing versions are offered to the other site.</summary>
    public void BecomePrimary(SiteRow site, ulong epoch, bool scans)
    {
        site.Settings ??= new SettingsMark { Series = context.NextStamp() };

        // A former primary keeps its unconfirmed changes, because the other site has not seen them.
        if (site.Role != SiteRole.SiteFormer)
            site.Confirmed = site.Settings.Number;
        (site.Origin, site.LeadsFrom, site.Inbox) = (_rows.Counters().Origin, context.Index, null);
        site.SetRole(SiteRole.SitePrimary, epoch, context.TimeMs);
        _rows.Clear(KeySchema.StagedTable);
        _rows.Clear(KeySchema.SettingBaseTable);
        RemoveInboundSiteStreams();
        foreach (BucketRow bucket in _rows.NamedBuckets())
        {
            bucket.Uid ??= context.NextStamp();
            ReplicationStreamRow stream = replication.Streams.SiteStreamOf(bucket) ?? AddSiteStream(site, bucket);
            stream.Paused = false;
            if (scans)
                stream.RestartScan();
            context.Core.StoreBucket(bucket);
        }

        suspendedRules.ResumeAll();
    }

    public void BecomeStandby(SiteRow site, SiteRole role, ulong epoch)
    {
        site.SetRole(role, epoch, context.TimeMs);
        (site.Inbox, site.Whole, site.HeardMs, site.UntilMs) = (new SiteInbox(), false, context.TimeMs, 0);
        site.ScansAfterRejoin = false;
        foreach (BucketRow bucket in _rows.NamedBuckets().Where(row => row.Links.Count > 0))
        {
            suspendedRules.Set(bucket.Id, Setting.Of(bucket, _rows.SuspendedRules(bucket.Id)).Bucket.Links);
            foreach (BucketLink link in bucket.Links)
                StreamLifecycle.End(replication.Streams.Get(link.Id));
            bucket.Links.Clear();
            context.Core.StoreBucket(bucket);
        }
    }

    /// <summary>The caller stores the bucket.</summary>
    public ReplicationStreamRow AddSiteStream(SiteRow site, BucketRow bucket)
    {
        var link = new BucketLink { Remote = site.Remote, Target = bucket.Name, Site = true };
        return replication.StreamLifecycle.Add(bucket, link, scans: false);
    }

    /// <summary>
    /// Call it when the role or the epoch refuses delayed requests of the other site, so no tombstone is needed.
    /// </summary>
    public void RemoveInboundSiteStreams() => _rows.InboundStreams()
        .FindAll(stream => _rows.ReplicationKey(stream.KeyId) is { Site: true })
        .ForEach(replication.Inbound.Remove);
}
