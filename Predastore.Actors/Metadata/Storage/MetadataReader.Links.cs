using System.Buffers.Binary;

namespace Predastore.Actors.Metadata.Storage;

/// <content>Links, what they owe, and inlets.</content>
public partial class MetadataReader
{
    public LinkRow? Link(ulong id) => Row(KeySchema.OfLink(KeySchema.LinkTable, id), LinkRow.Parser);

    /// <summary>All links, by id.</summary>
    public List<LinkRow> Links() => Rows([KeySchema.LinkTable], LinkRow.Parser);

    public DueRow? Due(ulong link, string key, Position? slot)
        => Row(KeySchema.Slot(KeySchema.DueTable, link, key, slot), DueRow.Parser);

    public ForeignCopy? Copy(ulong link, string key, Position? slot)
        => Row(KeySchema.Slot(KeySchema.ForeignCopyTable, link, key, slot), ForeignCopy.Parser);

    /// <summary>The version at a position; without one, the null version.</summary>
    public VersionRow? InSlot(ulong bucketId, string key, Position? slot)
        => slot is null ? NullVersion(bucketId, key) : Version(bucketId, key, slot);

    /// <summary>True if the target of a link is meant to have the version.</summary>
    internal bool Covers(BucketLink link, VersionRow row)
        => link.CoversByRule(row) || (link.Fits(row) && link.HasCovered(row) && Cluster()!.FeatureLevel >= Feature.RuleHistory);

    internal TargetClaims ClaimsOn(string target)
        => Row(KeySchema.TargetClaims(target), TargetClaims.Parser) ?? new TargetClaims();

    public LinkKeyRow? LinkKey(string id) => Row(KeySchema.LinkKey(id), LinkKeyRow.Parser);

    /// <summary>All link keys, by id.</summary>
    public List<LinkKeyRow> LinkKeys() => Rows([KeySchema.LinkKeyTable], LinkKeyRow.Parser);

    public InletRow? Inlet(ulong bucketId, LinkHead head)
        => Row(KeySchema.Inlet(bucketId, head.KeyId, head.Source), InletRow.Parser);

    public List<InletRow> Inlets(ulong bucketId) => Rows(KeySchema.OfBucket(KeySchema.InletTable, bucketId), InletRow.Parser);

    /// <summary>The inlets of all buckets.</summary>
    public List<InletRow> Inlets() => Rows([KeySchema.InletTable], InletRow.Parser);

    /// <summary>Who this cluster is, as the target of a link.</summary>
    public PeerMark MarkOf(BucketRow? bucket)
        => new() { ClusterId = Cluster()!.ClusterId, Origin = Counters().Origin, BucketId = bucket?.Id ?? 0 };

    /// <summary>The log index of the sender below which offers of a slot are out of date; null if there is none.</summary>
    internal ulong? Grave(byte[] key) => View.Get(key) is { } index ? BinaryPrimitives.ReadUInt64BigEndian(index) : null;
}
