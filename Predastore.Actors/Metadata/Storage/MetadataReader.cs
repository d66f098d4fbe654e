using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>Typed reads of the tables of <see cref="KeySchema"/>. Rows returned are the caller's to change.</summary>
/// <param name="view">What is read; the caller disposes it.</param>
public partial class MetadataReader(IKvView view)
{
    /// <summary>What is read.</summary>
    protected internal IKvView View { get; } = view;

    /// <summary>Finds and counts rows without a scan.</summary>
    internal RowIndex Index => new(this);

    /// <summary>The cluster, or null before it was initialised.</summary>
    public ClusterRow? Cluster() => Row(KeySchema.Cluster, ClusterRow.Parser);

    /// <summary>The counters; all zero in an empty database.</summary>
    public virtual Counters Counters() => Row(KeySchema.Counters, Metadata.Counters.Parser) ?? new Counters();

    /// <summary>Log index and term that the rows stand at; zero in an empty database.</summary>
    public (ulong Index, ulong Term) Applied() => AppliedOf(View.Get(KeySchema.Applied));

    /// <summary>The same for the value of that row.</summary>
    internal static (ulong Index, ulong Term) AppliedOf(byte[]? value) => value is null
        ? (0, 0)
        : (BinaryPrimitives.ReadUInt64BigEndian(value), BinaryPrimitives.ReadUInt64BigEndian(value.AsSpan(8)));

    /// <summary>The text that is stored under the name of a job; empty if there is none.</summary>
    public string JobCursor(string name) => System.Text.Encoding.UTF8.GetString(View.Get(KeySchema.JobCursor(name)) ?? []);

    /// <summary>The hosts and shared settings; null for a cluster with a cluster file.</summary>
    public DefinitionRow? Definition() => Row(KeySchema.Definition, DefinitionRow.Parser);

    /// <summary>The last comparison of the replicas; its index is 0 if there was none.</summary>
    public ReplicaComparisonRow ReplicaComparison() => Row(KeySchema.ReplicaComparison, ReplicaComparisonRow.Parser) ?? new();

    /// <summary>A bucket by name. A deleted bucket that rewind keeps is found only by its id.</summary>
    public BucketRow? Bucket(string name) =>
        KeySchema.IsDeletedBucket(name) ? null : Row(KeySchema.Bucket(name), BucketRow.Parser);

    /// <summary>A bucket by id.</summary>
    public BucketRow? Bucket(ulong id) =>
        View.Get(KeySchema.BucketById(id)) is { } name ? Row([KeySchema.BucketTable, .. name], BucketRow.Parser) : null;

    /// <summary>
    /// The newest version of a key, delete markers included. A bucket that never had versioning has only null versions. Point reads find those,
    /// and ask the filters of the database, which a seek cannot.
    /// </summary>
    public VersionRow? Newest(BucketRow bucket, string key)
        => bucket.Versioning == Versioning.Off ? NullVersion(bucket.Id, key) : Newest(bucket.Id, key);

    /// <summary>As above, by a seek.</summary>
    public VersionRow? Newest(ulong bucketId, string key)
    {
        byte[] prefix = KeySchema.VersionsOf(bucketId, key);
        using IKvCursor cursor = View.CursorBefore(KeySchema.After(prefix));
        cursor.Seek(prefix);
        return cursor.Valid && cursor.Key.StartsWith(prefix) ? VersionRow.Parser.ParseFrom(cursor.Value) : null;
    }

    /// <summary>The version written at a position.</summary>
    public VersionRow? Version(ulong bucketId, string key, Position position) =>
        Row(KeySchema.VersionAt(bucketId, key, position), VersionRow.Parser)
            ?? (SoleVersion(bucketId, key) is { } sole && sole.Position.Equals(position) ? sole : null);

    /// <summary>The version of a key, if it is stored as a sole version; see <see cref="VersionRows"/>.</summary>
    public VersionRow? SoleVersion(ulong bucketId, string key) =>
        Row(KeySchema.SoleVersion(bucketId, key), VersionRow.Parser) is { IsNull: true } row ? row : null;

    /// <summary>The null version of a key.</summary>
    public VersionRow? NullVersion(ulong bucketId, string key) =>
        SoleVersion(bucketId, key) ?? (View.Get(KeySchema.NullVersion(bucketId, key)) is { } pointer
            ? Row(KeySchema.VersionAt(bucketId, key, KeySchema.ReadPosition(pointer)), VersionRow.Parser)
            : null);

    /// <summary>A version by the id clients use; <paramref name="valid"/> is false if the text is no version id.</summary>
    public VersionRow? VersionById(BucketRow bucket, string key, string versionId, out bool valid)
    {
        valid = true;
        if (versionId == VersionId.Null) return NullVersion(bucket.Id, key);
        if (ForeignPosition(bucket, key, versionId) is { } foreign) return Version(bucket.Id, key, foreign);
        bool isOwn = VersionId.TryParse(versionId, out Position position);
        valid = isOwn || bucket.HasAliases;

        // The null version is known as "null" only, and a foreign one by its foreign id: their positions are not their ids.
        return isOwn && Version(bucket.Id, key, position) is { IsNull: false, ForeignId: "" } row ? row : null;
    }

    /// <summary>An upload, open or completed.</summary>
    public UploadRow? Upload(ByteString uploadId) => Row(KeySchema.Upload(uploadId.Span), UploadRow.Parser);

    /// <summary>A part of an upload.</summary>
    public PartRow? Part(ByteString uploadId, uint number) => Row(KeySchema.PartOf(uploadId.Span, number), PartRow.Parser);

    /// <summary>A data row.</summary>
    public DataRow? Data(ByteString dataId) => Row(KeySchema.Data(dataId.Span), DataRow.Parser);

    /// <summary>The data row whose shards bear this object hash.</summary>
    public DataRow? DataByHash(ByteString objectHash)
    {
        byte[]? alias = View.Get(KeySchema.Alias(objectHash.Span));
        DataRow? row = Row(KeySchema.Data(alias ?? objectHash.Span), DataRow.Parser);
        return row is not null && row.ObjectHash == objectHash ? row : null;
    }

    /// <summary>A garbage row.</summary>
    public GarbageRow? Garbage(ulong index, ByteString id) => Row(KeySchema.Garbage(index, id.Span), GarbageRow.Parser);

    /// <summary>The garbage row whose shards bear this object hash.</summary>
    public GarbageRow? GarbageByHash(ByteString objectHash) =>
        View.Get(KeySchema.GarbageByHash(objectHash.Span)) is { } key ? Row(key, GarbageRow.Parser) : null;

    /// <summary>How many data rows have each shape.</summary>
    public List<ShapeRow> Shapes() => Rows([KeySchema.ShapeTable], ShapeRow.Parser);

    /// <summary>A row of the heal queue.</summary>
    public HealRow? Heal(ByteString dataId) => Row(KeySchema.Heal(dataId.Span), HealRow.Parser);

    /// <summary>A session; null if it was never opened or closed long ago.</summary>
    public SessionRow? Session(uint id) => Row(KeySchema.Session(id), SessionRow.Parser);

    /// <summary>All sessions kept, by id.</summary>
    public List<SessionRow> Sessions() => Rows([KeySchema.SessionTable], SessionRow.Parser);

    /// <summary>The kept result of a write id.</summary>
    public CommandResult? Result(ulong writeId) => Row(KeySchema.Result(writeId), CommandResult.Parser);

    /// <summary>A ring epoch.</summary>
    public RingRow? Ring(ulong epoch) => Row(KeySchema.Ring(epoch), RingRow.Parser);

    /// <summary>A storage id.</summary>
    public StorageRow? Storage(uint id) => Row(KeySchema.Storage(id), StorageRow.Parser);

    /// <summary>All storage ids, by id.</summary>
    public List<StorageRow> Storages() => Rows([KeySchema.StorageTable], StorageRow.Parser);

    /// <summary>Number of data rows that name a storage id.</summary>
    public virtual ulong StorageUse(uint id) => PlacementCounts.Read(View, id);

    /// <summary>A replica.</summary>
    public ReplicaRow? Replica(uint node, ulong incarnation) =>
        Row(KeySchema.Replica(node, incarnation), ReplicaRow.Parser);

    /// <summary>All replicas, by node and incarnation.</summary>
    public List<ReplicaRow> Replicas() => Rows([KeySchema.ReplicaTable], ReplicaRow.Parser);

    /// <summary>What a bucket uses.</summary>
    public UsageRow BucketUsage(ulong bucketId) => UsageAt(KeySchema.BucketUsage(bucketId));

    /// <summary>What the buckets of an account use, and its quota.</summary>
    public UsageRow AccountUsage(string account) => UsageAt(KeySchema.AccountUsage(account));

    /// <summary>A target of events.</summary>
    public TargetRow? Target(string name) => Row(KeySchema.Target(name), TargetRow.Parser);

    /// <summary>A target of alerts.</summary>
    public AlertTargetRow? AlertTarget(string name) => Row(KeySchema.AlertTarget(name), AlertTargetRow.Parser);

    /// <summary>All targets of alerts, by name.</summary>
    public List<AlertTargetRow> AlertTargets() => Rows([KeySchema.AlertTargetTable], AlertTargetRow.Parser);

    /// <summary>The outbox of a target.</summary>
    public OutboxRow? Outbox(string target) => Row(KeySchema.Outbox(target), OutboxRow.Parser);

    /// <summary>All outboxes, by the name of their target.</summary>
    public List<OutboxRow> Outboxes() => Rows([KeySchema.OutboxTable], OutboxRow.Parser);

    /// <summary>An event that its outbox has.</summary>
    public EventRow EventAt(string target, ulong number) => Row(KeySchema.Event(target, number), EventRow.Parser)!;

    /// <summary>The effective public access block and the ownership of a bucket.</summary>
    public BucketAccess AccessOf(BucketRow bucket) => BucketAccess.Of(
        bucket, id => PublicAccess.Of(Row(KeySchema.Identity(IdentityType.IdentitySettings, id), IdentityRow.Parser)));

    /// <summary>A usage row; all zero if there is none.</summary>
    protected virtual UsageRow UsageAt(byte[] key) => Row(key, UsageRow.Parser) ?? new UsageRow { Used = new Usage() };

    /// <summary>All rows under a prefix, in key order. For small tables.</summary>
    protected List<T> Rows<T>(ReadOnlySpan<byte> prefix, MessageParser<T> parser)
        where T : IMessage<T>
    {
        var rows = new List<T>();
        using IKvCursor cursor = View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(prefix); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            rows.Add(parser.ParseFrom(cursor.Value));
        return rows;
    }

    /// <summary>The rows under a prefix, from a key on. Only one is in memory at a time, and the caller may write meanwhile.</summary>
    internal IEnumerable<(byte[] Key, byte[] Value)> Walk(byte[] prefix, byte[]? from = null)
    {
        using IKvCursor cursor = View.CursorBefore(KeySchema.After(prefix));
        cursor.Seek(from.AsSpan().SequenceCompareTo(prefix) > 0 ? from : prefix);
        for (; cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
            yield return (cursor.Key.ToArray(), cursor.Value.ToArray());
    }

    private T? Row<T>(ReadOnlySpan<byte> key, MessageParser<T> parser)
        where T : class, IMessage<T> => View.Get(key) is { } value ? parser.ParseFrom(value) : null;
}
