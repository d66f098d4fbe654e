using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Typed writes of one apply batch over a view; its reads see them. One writer serves several log entries; the counters are
/// held until <see cref="Seal"/>.
/// </summary>
internal sealed partial class MetadataWriter : MetadataReader
{
    private readonly KvOverlay _overlay;
    private readonly Counters _counters;
    private readonly PlacementCounts _placements;
    private ClusterRow? _cluster;

    public MetadataWriter(IKvView below)
        : this(new KvOverlay(below))
    {
    }

    public MetadataWriter(KvOverlay overlay)
        : base(overlay)
    {
        (_overlay, _placements) = (overlay, new PlacementCounts(overlay));
        _counters = base.Counters();
    }

    /// <summary>The rows with all writes so far.</summary>
    public IKvView Now => _overlay;

    /// <summary>Hear of the changes of objects; null for nobody.</summary>
    public BucketListeners? Listeners { get; init; }

    /// <summary>They outlive the batch.</summary>
    public ApplierCaches Caches { get => field ??= new(); init; }

    /// <summary>True if an outbox was written.</summary>
    public bool ChangedOutbox { get; private set; }

    /// <summary>True if the last entry began a comparison of the replicas, so the batch must end with it.</summary>
    public bool BeganComparison { get; set; }

    /// <summary>Commands so far that count as <see cref="MetadataNews.Changes"/>.</summary>
    public ulong Changes { get; set; }

    /// <summary>Commands so far that count as <see cref="MetadataNews.Bookkeeping"/>.</summary>
    public ulong Bookkeeping { get; set; }

    /// <summary>The size of the keys and values so far. Replicas cut their batches differently, so use only differences.</summary>
    public long WrittenBytes { get; private set; }

    /// <summary>The same for their number.</summary>
    public long WrittenRows { get; private set; }

    /// <summary>That of the cluster row, if these commands have written it.</summary>
    public ulong? RingEpoch { get; private set; }

    /// <summary>As <see cref="Peek"/> for the row of the cluster, which many rules ask for.</summary>
    public ClusterRow? SharedCluster => _cluster ??= Peek(KeySchema.Cluster, ClusterRow.Parser);

    /// <summary>That of the cluster, which must exist.</summary>
    public uint FeatureLevel => SharedCluster!.FeatureLevel;

    /// <summary>The counters as they stand; changed in place.</summary>
    public override Counters Counters() => _counters;

    /// <summary>A row that most commands read. It is shared, so the caller must not change it.</summary>
    public T? Peek<T>(ReadOnlySpan<byte> key, MessageParser<T> parser)
        where T : class, IMessage<T> => Caches.Parsed.Of(_overlay.Get(key), parser);

    /// <summary>As <see cref="Peek"/> for a bucket.</summary>
    public BucketRow? PeekBucket(string name)
        => KeySchema.IsDeletedBucket(name) ? null : Peek(KeySchema.Bucket(name), BucketRow.Parser);

    public bool IsRemoved(uint storageId) => StateOfDisk(storageId).State == StorageState.StorageRemoved;

    public (StorageState State, ulong Renewed) StateOfDisk(uint storageId)
    {
        if (!Caches.Disks.TryGetValue(storageId, out (StorageState, ulong) state))
            state = Caches.Disks[storageId] = Storage(storageId) is { } row ? (row.State, row.Renewed) : default;
        return state;
    }

    public override ulong StorageUse(uint id) => _placements.OfDisk(id) ?? base.StorageUse(id);

    /// <summary>Ends the batch, and returns all its writes and the applied position.</summary>
    public PendingBatch Seal(ulong index, ulong term)
    {
        byte[] applied = new byte[16];
        BinaryPrimitives.WriteUInt64BigEndian(applied, Planted.Has(PlantedBug.ReplayedTwice) ? index - 1 : index);
        BinaryPrimitives.WriteUInt64BigEndian(applied.AsSpan(8), term);
        _overlay.Set(KeySchema.Applied, applied);
        Put(KeySchema.Counters, _counters);
        WriteUsage();
        _placements.Write(SharedCluster?.FeatureLevel ?? 0);
        return _overlay.Seal(index);
    }

    public void Put(byte[] key, IMessage row) => Set(key, row.ToByteArray());

    public void PutRaw(byte[] key, byte[] value) => Set(key, value);

    public void Delete(byte[] key) => Set(key, null);

    public void PutSchemaVersion(uint version) => PutRaw(KeySchema.SchemaVersion, SchemaVersions.ToBytes(version));

    public void PutCluster(ClusterRow row)
    {
        // The format of the counts must not depend on where a batch ends.
        _placements.Write(SharedCluster?.FeatureLevel ?? 0);
        Put(KeySchema.Cluster, row);
        (_cluster, RingEpoch) = (null, row.Epoch);
    }

    public void PutBucket(BucketRow row)
    {
        Put(KeySchema.Bucket(row.Name), row);
        PutRaw(KeySchema.BucketById(row.Id), System.Text.Encoding.UTF8.GetBytes(row.Name));
    }

    public void DeleteBucket(BucketRow row)
    {
        Delete(KeySchema.Bucket(row.Name));
        Delete(KeySchema.BucketById(row.Id));
    }

    /// <param name="row">A new or changed version.</param>
    /// <param name="firstIn">Its bucket, if a client writes it and its key has no version.</param>
    public void PutVersion(VersionRow row, BucketRow? firstIn = null)
    {
        if (firstIn is null) new VersionRows(this).Put(row);
        else new VersionRows(this).PutFirst(firstIn, row);
        KmsDataMarks.Mark(this, row);
        NoteReference(row);
    }

    public void DeleteVersion(VersionRow row)
    {
        new VersionRows(this).Delete(row);
        NoteReference(row);
    }

    public void PutUpload(UploadRow row) => Put(KeySchema.Upload(row.UploadId.Span), row);

    public void PutPart(PartRow row) => Put(KeySchema.PartOf(row.UploadId.Span, row.Number), row);

    public void PutData(DataRow row) => Put(KeySchema.Data(row.DataId.Span), row);

    /// <summary>The data row of a version, or those of its parts.</summary>
    public IEnumerable<DataRow> DataOf(VersionRow row)
    {
        IEnumerable<ByteString> dataIds = row.UploadId.IsEmpty
            ? [row.DataId]
            : Page(KeySchema.Parts(row.UploadId.Span), [], int.MaxValue)
                .Select(part => PartRow.Parser.ParseFrom(part.Value).DataId);
        return dataIds.Where(id => !id.IsEmpty).Select(Data).OfType<DataRow>();
    }

    public void PutSession(SessionRow row) => Put(KeySchema.Session(row.Id), row);

    public void PutStorage(StorageRow row)
    {
        Put(KeySchema.Storage(row.Id), row);
        Caches.Disks.Remove(row.Id);
    }

    public void PutStream(ReplicationStreamRow row) => Put(KeySchema.Stream(row.Id), row);

    public void PutMigration(MigrationRow row) => Put(KeySchema.Migration(row.BucketId), row);

    public void PutRing(RingRow row) => Put(KeySchema.Ring(row.Epoch), row);

    public void PutOutbox(OutboxRow row)
    {
        Put(KeySchema.Outbox(row.Target), row);
        ChangedOutbox = true;
    }

    /// <summary>Sets a heal row and keeps the count; null removes it.</summary>
    public void SetHeal(ByteString dataId, HealRow? row)
    {
        byte[] key = KeySchema.Heal(dataId.Span);
        byte[]? before = View.Get(key);
        bool stood = before is not null;
        if (row is null && !stood) return;
        CountLoss(stood ? HealRow.Parser.ParseFrom(before) : null, row);
        if (row is null)
        {
            Delete(key);
            _counters.HealRows--;
            return;
        }

        Put(key, row);
        if (!stood) _counters.HealRows++;
    }

    /// <summary>Adds a garbage row and, for data, the way to find it by its object hash.</summary>
    public void AddGarbage(GarbageRow row)
    {
        byte[] key = KeySchema.Garbage(row.Index, row.Id.Span);
        if (View.Get(key) is null) _counters.GarbageRows++;
        Put(key, row);
        if (row.Data is { } data) PutRaw(KeySchema.GarbageByHash(data.ObjectHash.Span), key);
    }

    public void DeleteGarbage(GarbageRow row)
    {
        Delete(KeySchema.Garbage(row.Index, row.Id.Span));
        if (row.Data is { } data) Delete(KeySchema.GarbageByHash(data.ObjectHash.Span));
        _counters.GarbageRows--;
    }

    /// <summary>Counts a data row under another shape; an empty one is none. The caller writes the row.</summary>
    public void SetShape(DataRow data, ByteString shape)
    {
        if (data.Shape == shape) return;
        _placements.CountShape(data.Shape, data.StoredBytes, add: false);
        _placements.CountShape(data.Shape = shape, data.StoredBytes, add: true);
    }

    /// <summary>Counts data rows that name the storage ids of a placement, up or down.</summary>
    public void CountUse(IReadOnlyList<uint> placement, bool add)
    {
        for (int shard = 0; shard < placement.Count; shard++)
            _placements.CountDisk(placement[shard], add);
    }

    private void Set(byte[] key, byte[]? value)
    {
        new IndexWriter(this).OnWriting(key, value);
        WrittenRows++;
        WrittenBytes += key.Length + (value?.Length ?? 0);
        _overlay.Set(key, value);
    }
}
