using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>What the <see cref="StoreTasks"/> of a site's steps do to one row.</summary>
internal sealed class RoleVisits(ApplyContext context, ReplicationApplier replication, SuspendedRules rules, SiteRow site)
{
    private readonly MetadataWriter _rows = context.Rows;

    public void DeleteChange(byte[] key, byte[] name)
    {
        _rows.Delete(key);
        _rows.Delete(KeySchema.SettingNumber(Setting.Parser.ParseFrom(name)));
    }

    /// <summary>The role or the epoch refuses delayed requests of the other site, so no tombstone is needed.</summary>
    public void RemoveInbound(byte[] _, byte[] value)
    {
        InboundStreamRow stream = InboundStreamRow.Parser.ParseFrom(value);
        if (_rows.ReplicationKey(stream.KeyId) is { Site: true })
            replication.Inbound.Remove(stream);
    }

    public void Lead(BucketRow bucket, bool scans)
    {
        bucket.Uid ??= context.NextStamp();
        ReplicationStreamRow stream =
            replication.Streams.SiteStreamOf(bucket) ?? replication.StreamLifecycle.AddOfSite(site, bucket);
        stream.Paused = false;
        if (scans)
            stream.RestartScan();
        context.Core.StoreBucket(bucket);
    }

    public void Follow(BucketRow bucket)
    {
        if (bucket.Links.Count == 0)
            return;
        rules.Set(bucket.Id, Setting.Of(bucket, _rows.SuspendedRules(bucket.Id)).Bucket.Links);
        foreach (BucketLink link in bucket.Links)
            StreamLifecycle.End(replication.Streams.Get(link.Id));
        bucket.Links.Clear();
        context.Core.StoreBucket(bucket);
    }

    public void Resign(BucketRow bucket)
    {
        ReplicationStreamRow stream = replication.StreamLifecycle.AddOfSite(site, bucket);
        (stream.Paused, stream.Scanning) = (true, true);
        context.Core.StoreBucket(bucket);
    }

    public void NameIdentity(byte[] _, byte[] value)
        => Name(new Setting { Identity = IdentityRow.Parser.ParseFrom(value) }.Name());

    public void Name(Setting name) => new SettingChangeLog(context).Append(site, [name]);
}
