using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>What a change of the role does to links. Those of a bucket's own rules run only at the site that takes
/// writes.</content>
internal sealed partial class CommandApplier
{
    private void BecomePrimary(SiteRow site, ulong era, bool walks)
    {
        // A former primary keeps its changes, because the other site has not seen them.
        site.Settings ??= new SettingsMark { Series = NextStamp() };
        site.Confirmed = site.Role == SiteRole.SiteFormer ? site.Confirmed : site.Settings.Number;
        (site.Origin, site.LeadsFrom, site.Inbox) = (_rows.Counters().Origin, _index, null);
        SetRole(site, SiteRole.SitePrimary, era);
        _rows.Clear(KeySchema.StagedTable);
        ForgetSiteInlets();
        foreach (BucketRow bucket in _rows.NamedBuckets())
        {
            ChangeBucket(bucket, () =>
            {
                bucket.Uid ??= NextStamp();
                ReplicationStreamRow link = bucket.Links.FirstOrDefault(one => one.Site) is { } old
                    ? LinkOf(old.Id)
                    : AddSiteLink(site, bucket);
                link.Paused = false;
                if (walks)
                    link.RestartScan();
            });
        }

        WakeLinks();
    }

    private void BecomeStandby(SiteRow site, SiteRole role, ulong era)
    {
        SetRole(site, role, era);
        (site.Inbox, site.Whole, site.HeardMs, site.UntilMs) = (new SiteInbox(), false, TimeMs, 0);
        foreach (BucketRow bucket in _rows.NamedBuckets().Where(row => row.Links.Count > 0))
        {
            SetWaitingLinks(bucket.Id, Setting.Of(bucket, _rows.WaitingLinks(bucket.Id)).Bucket.Links);
            foreach (BucketLink link in bucket.Links)
                EndLink(LinkOf(link.Id));

            ChangeBucket(bucket, bucket.Links.Clear);
        }
    }

    private ReplicationStreamRow AddSiteLink(SiteRow site, BucketRow bucket)
        => AddLink(bucket, new BucketLink { Remote = site.Remote, Target = bucket.Name, Site = true }, walks: false);

    // The era refuses late requests from now on, so their graves are not needed.
    private void ForgetSiteInlets()
        => _rows.InboundStreams().FindAll(inlet => _rows.LinkKey(inlet.KeyId) is { Site: true }).ForEach(ForgetInlet);

    private void SetWaitingLinks(ulong bucketId, IEnumerable<BucketLink> links)
    {
        byte[] key = KeySchema.OfBucket(KeySchema.WaitingLinksTable, bucketId);
        var waiting = new BucketLinks { Items = { links.Where(link => !link.Site) } };
        if (waiting.Items.Count > 0)
            _rows.Put(key, waiting);
        else if (_rows.View.Get(key) is not null)
            _rows.Delete(key);
    }

    // Nobody knows what the other site has sent, so each link walks. A Predastore takes only what it lacks. Another store would
    // get every version once more, so there an administrator decides.
    private void WakeLinks()
    {
        foreach ((byte[] key, byte[] value) in _rows.Page([KeySchema.WaitingLinksTable], [], int.MaxValue))
        {
            BucketRow bucket = _rows.Bucket(System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1)))!;
            ILookup<bool, BucketLink> isAllowed = BucketLinks.Parser.ParseFrom(value).Items
                .ToLookup(link => _rows.Remote(link.Remote)?.Permits(bucket.Owner, link.Target) == true);
            foreach (BucketLink link in isAllowed[true])
            {
                bool skipsImported = link.SkipsImported;
                ChangeBucket(bucket, () =>
                {
                    AddLink(bucket, link, walks: true).Paused = !_rows.Remote(link.Remote)!.Merges;
                    link.SkipsImported = skipsImported;
                });
            }

            SetWaitingLinks(bucket.Id, isAllowed[false]);
        }
    }
}
