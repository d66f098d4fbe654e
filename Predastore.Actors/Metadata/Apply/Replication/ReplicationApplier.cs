namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// The replication part of one command: the commands of sources and targets, and the hooks that the core calls.
/// <list type="bullet">
/// <item>At a source, a <b>stream</b> replicates one bucket to one target. Its rules are in the bucket's row
/// (<see cref="BucketLink"/>), its progress is in a row of its own, and its <see cref="Backlog"/> lists what to send.</item>
/// <item>At a target, an <b>inbound stream</b> is the other end. It receives <b>offers</b> of versions and deletions.</item>
/// </list>
/// Every write passes the hooks. So the parts are created on first use, and a bucket without streams needs none of them.
/// </summary>
internal sealed class ReplicationApplier(ApplyContext context)
{
    private StreamCache? _streams;

    public StreamCache Streams => _streams ??= new StreamCache(context.Rows);

    public Backlog Backlog => field ??= new Backlog(context);

    public StreamLifecycle StreamLifecycle => field ??= new StreamLifecycle(context, Streams);

    public InboundStreamTracker Inbound => field ??= new InboundStreamTracker(context);

    private ChangeTracker Tracker => field ??= new ChangeTracker(context, Streams, Backlog, Inbound);

    private VersionMerger Merger => field ??= new VersionMerger(context, Inbound, Tracker);

    private HistoryChain Chain => new(context.Rows, context.Index, context.TimeMs, context.Core.StartTask);

    /// <summary>The origin of the bucket events that replication causes.</summary>
    public static EventOrigin NewEventOrigin() => new() { Principal = "replication" };

    public CommandResult Apply(ChangeLink change)
    {
        CommandResult result = new StreamUpdates(context, Streams, Backlog, StreamLifecycle).Apply(change);
        if (change.TokenNonce != 0 && result.Links?.Links is [var stream] && context.Rows.Remote(stream.Remote) is { } remote)
            result.Links.History = Chain.Extend(remote.KeyId, change.TokenNonce);
        return result;
    }

    public CommandResult Apply(ShareTarget share) => new TargetSources(context.Rows).Apply(share, Streams);

    public CommandResult Apply(LinkOffer offer) => new OfferMerger(context, Inbound, Merger, Tracker).Apply(offer, Chain);

    public CommandResult Apply(ReplicationKeyRow key) => ReplicationKeyCommands.Put(context, key);

    public CommandResult Apply(RemoveLinkKey remove) => ReplicationKeyCommands.Remove(context, remove);

    public CommandResult Apply(ChangeHistory change) => Chain.Apply(change);

    /// <inheritdoc cref="VersionMerger.Put"/>
    public CommandResult MergeVersion(BucketRow bucket, PutVersion put) => Merger.Put(bucket, put);

    /// <inheritdoc cref="VersionMerger.Check"/>
    public CommandResult? CheckMerge(BucketRow bucket, ReplicationHeader? header, string key, VersionRow row)
        => Merger.Check(bucket, header, key, row);

    /// <inheritdoc cref="VersionMerger.Add"/>
    public void AddMerged(BucketRow bucket, VersionRow row) => Merger.Add(bucket, row);

    /// <inheritdoc cref="InboundStreamTracker.Admit"/>
    public CommandResult? AdmitRequest(BucketRow bucket, ReplicationHeader header) => Inbound.Admit(bucket, header);

    /// <inheritdoc cref="StreamLifecycle.CheckRules"/>
    public CommandResult? CheckRules(BucketRow bucket, BucketLinks wanted) => StreamLifecycle.CheckRules(bucket, wanted);

    /// <inheritdoc cref="StreamLifecycle.SetRules"/>
    public void SetRules(BucketRow bucket, BucketLinks wanted) => StreamLifecycle.SetRules(bucket, wanted.Items);

    /// <summary>True if a lifecycle rule is deleting the version, and has to wait for replication.</summary>
    public bool BlocksExpiry(BucketRow bucket, VersionRow? row)
        => row is not null && context.IsLifecycleExpiry && DeletionRules.BlocksExpiry(context.Rows, bucket, row);

    public void OnVersionAdded(BucketRow bucket, VersionRow row, VersionRow? replaced)
    {
        if (bucket.Links.Count > 0)
            Tracker.VersionAdded(bucket, row, replaced);
    }

    public void OnVersionUpdated(BucketRow bucket, VersionRow before, VersionRow row)
        => Tracker.VersionUpdated(bucket, before, row);

    public void OnVersionRemoved(BucketRow bucket, VersionRow row)
    {
        if (bucket.Links.Count > 0)
            Tracker.VersionRemoved(bucket, row);
    }

    public void OnBucketDeleted(BucketRow bucket)
    {
        StreamLifecycle.DrainAll(bucket);
        if (bucket.HasInboundStreams)
            context.Rows.InboundStreams(bucket.Id).ForEach(Inbound.Remove);
    }

    /// <summary>Call it once, after the command has succeeded.</summary>
    public void Commit(CommandResult result)
    {
        if (PublicAclRescan.IsNeededAfter(context))
            PublicAclRescan.Start(context, Streams, result);
        _streams?.Flush();
    }
}
