using System.Buffers.Binary;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Links, what they owe, and inlets.</content>
public partial class MetadataReader
{
    public ReplicationStreamRow? Link(ulong id) => Row(KeySchema.OfLink(KeySchema.LinkTable, id), ReplicationStreamRow.Parser);

    /// <summary>All links, by id.</summary>
    public List<ReplicationStreamRow> Links() => Rows([KeySchema.LinkTable], ReplicationStreamRow.Parser);

    public BacklogEntry? Backlog(ulong link, string key, Position? slot)
        => Row(KeySchema.Slot(KeySchema.BacklogTable, link, key, slot), BacklogEntry.Parser);

    public S3Replica? Copy(ulong link, string key, Position? slot)
        => Row(KeySchema.Slot(KeySchema.ForeignCopyTable, link, key, slot), S3Replica.Parser);

    /// <summary>The version at a position; without one, the null version.</summary>
    public VersionRow? InSlot(ulong bucketId, string key, Position? slot)
        => slot is null ? NullVersion(bucketId, key) : Version(bucketId, key, slot);

    /// <summary>True if the target of a link is meant to have the version.</summary>
    internal bool Covers(BucketLink link, VersionRow row)
        => link.CoversByRule(row) || (link.Fits(row) && link.HasCovered(row) && Cluster()!.FeatureLevel >= Feature.RuleHistory);

    internal TargetClaims ClaimsOn(string target)
        => Row(KeySchema.TargetClaims(target), TargetClaims.Parser) ?? new TargetClaims();

    public ReplicationKeyRow? LinkKey(string id) => Row(KeySchema.LinkKey(id), ReplicationKeyRow.Parser);

    /// <summary>All link keys, by id.</summary>
    public List<ReplicationKeyRow> ReplicationKeyring() => Rows([KeySchema.LinkKeyTable], ReplicationKeyRow.Parser);

    public InboundStreamRow? Inlet(ulong bucketId, ReplicationHeader head)
        => Row(KeySchema.Inlet(bucketId, head.KeyId, head.Source), InboundStreamRow.Parser);

    public List<InboundStreamRow> InboundStreams(ulong bucketId) => Rows(KeySchema.OfBucket(KeySchema.InboundStreamTable, bucketId), InboundStreamRow.Parser);

    /// <summary>The inlets of all buckets.</summary>
    public List<InboundStreamRow> InboundStreams() => Rows([KeySchema.InboundStreamTable], InboundStreamRow.Parser);

    /// <summary>Who this cluster is, as the target of a link.</summary>
    public PeerMark MarkOf(BucketRow? bucket)
        => new() { ClusterId = Cluster()!.ClusterId, Origin = Counters().Origin, BucketId = bucket?.Id ?? 0 };

    /// <summary>The log index of the sender below which offers of a slot are out of date; null if there is none.</summary>
    internal ulong? Grave(byte[] key) => View.Get(key) is { } index ? BinaryPrimitives.ReadUInt64BigEndian(index) : null;
}
