using System.Buffers.Binary;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Replication streams, their backlogs, and inbound streams.</content>
public partial class MetadataReader
{
    public ReplicationStreamRow? Stream(ulong id) => Row(KeySchema.Stream(id), ReplicationStreamRow.Parser);

    /// <summary>All streams, by id.</summary>
    public List<ReplicationStreamRow> Streams() => Rows([KeySchema.StreamTable], ReplicationStreamRow.Parser);

    /// <summary>The bucket of a stream; null once it was deleted, even if rewind keeps it or has brought it back.</summary>
    internal BucketRow? SourceOf(ReplicationStreamRow stream)
        => stream.State == ReplicationStreamState.Draining ? null : Bucket(stream.BucketId);

    public BacklogEntry? Backlog(ulong stream, string key, Position? slot)
        => Row(KeySchema.Slot(KeySchema.BacklogTable, stream, key, slot), BacklogEntry.Parser);

    public S3Replica? S3ReplicaOf(ulong stream, string key, Position? slot)
        => Row(KeySchema.Slot(KeySchema.S3ReplicaTable, stream, key, slot), S3Replica.Parser);

    /// <summary>The version at a position; without one, the null version.</summary>
    public VersionRow? InSlot(ulong bucketId, string key, Position? slot)
        => slot is null ? NullVersion(bucketId, key) : Version(bucketId, key, slot);

    /// <summary>True if the target of a stream is meant to have the version.</summary>
    internal bool Covers(BucketLink link, VersionRow row)
        => link.CoversByRule(row) || (link.Fits(row) && link.HasCovered(row) && Cluster()!.FeatureLevel >= Feature.RuleHistory);

    /// <summary>True if a stream has yet to send the version: it is in the backlog, or ahead of the scan.</summary>
    internal bool IsPending(BucketLink link, VersionRow row)
        => Backlog(link.Id, row.Key, row.Slot) is { Live: true } || (Covers(link, row) && Stream(link.Id)!.AwaitsScan(row));

    /// <summary>True if an administrator of this cluster lets the owner of the bucket replicate to the destination.</summary>
    internal bool MayReplicate(BucketRow bucket, BucketLink link)
        => Remote(link.Remote)?.Permits(bucket.Owner, link.Target) == true;

    internal TargetClaims ClaimsOn(string target)
        => Row(KeySchema.TargetClaims(target), TargetClaims.Parser) ?? new TargetClaims();

    public ReplicationKeyRow? ReplicationKey(string id) => Row(KeySchema.ReplicationKey(id), ReplicationKeyRow.Parser);

    /// <summary>All replication keys, by id.</summary>
    public List<ReplicationKeyRow> ReplicationKeys() => Rows([KeySchema.ReplicationKeyTable], ReplicationKeyRow.Parser);

    public InboundStreamRow? InboundStream(ulong bucketId, ReplicationHeader header)
        => Row(KeySchema.InboundStream(bucketId, header.KeyId, header.Source), InboundStreamRow.Parser);

    public List<InboundStreamRow> InboundStreams(ulong bucketId)
        => Rows(KeySchema.OfBucket(KeySchema.InboundStreamTable, bucketId), InboundStreamRow.Parser);

    /// <summary>The identity of this cluster and a bucket, as the target of a stream.</summary>
    public PeerMark MarkOf(BucketRow? bucket)
    {
        var mark = new PeerMark { ClusterId = Cluster()!.ClusterId, Origin = Counters().Origin, BucketId = bucket?.Id ?? 0 };

        // An undeleted bucket keeps its id. But it may lack what it has acknowledged, like one that was created again.
        if (Rewind(mark.BucketId) is { UndeletedIndex: > 0 } state)
            mark.BucketId = state.UndeletedIndex;
        return mark;
    }

    /// <summary>The log index of the source below which offers of a slot are stale; null if there is none.</summary>
    internal ulong? InboundTombstone(byte[] key)
        => View.Get(key) is { } index ? BinaryPrimitives.ReadUInt64BigEndian(index) : null;
}
