using Predastore.Shards;
using Predastore.Shards.Caching;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Keeps in memory the few rows that nearly every command and query reads: position, cluster, counters, buckets, usage, sessions
/// and fences. A view sees exactly what a view of the database sees, because it takes a kept row only if no write of that row has
/// begun since the view was made. One thread writes at a time, and any thread reads. Readers must not change the bytes.
/// </summary>
internal sealed class HotRowsKv(IOrderedKv database, int bytesMax = HotRowsKv.FullBytes) : IOrderedKv
{
    public const int FullBytes = 8 << 20;

    private const int RowOverheadBytes = 128;

    private readonly BoundedCache<byte[], Row> _rows = new(bytesMax, ByteOrder.Instance);
    private readonly Lock _lock = new();

    // Grows before and after each write, so it is odd while one is under way.
    private long _version;

    public byte[]? Get(ReadOnlySpan<byte> key) => database.Get(key);

    public void Write(KvBatch batch, bool sync)
    {
        lock (_lock)
            KeepAll(batch, since: Interlocked.Increment(ref _version) + 1);
        bool written = false;
        try
        {
            database.Write(batch, sync);
            WorkCounter.MetadataWrites.Add(batch.Count);
            written = true;
        }
        finally
        {
            lock (_lock)
            {
                // After a failure nobody knows what the database holds.
                if (!written)
                    _rows.Clear();
                Interlocked.Increment(ref _version);
            }
        }
    }

    public void Flush() => database.Flush();

    public IKvView View()
    {
        // Read the version first. The view may then be newer, but never older.
        long version = Interlocked.Read(ref _version);
        return new HotView(this, database.View(), version);
    }

    public void Dispose() => database.Dispose();

    private static bool IsHot(ReadOnlySpan<byte> key) => key is
    [
        KeySchema.MetaTable or KeySchema.BucketTable or KeySchema.BucketIdTable or KeySchema.BucketUsageTable or KeySchema.AccountUsageTable
            or KeySchema.SessionTable or KeySchema.RingTable or KeySchema.StorageTable or KeySchema.StorageUseTable or KeySchema.ReplicaTable
            or KeySchema.ShapeTable or KeySchema.StreamTable or KeySchema.ReplicationKeyTable or KeySchema.InboundStreamTable
            or KeySchema.RewindTable or KeySchema.FenceTable or KeySchema.StorageUsesTable,
        ..,
    ] or [KeySchema.IndexTable, >= (byte)IndexKind.UserSums, ..];

    private byte[]? Read(IKvView view, long version, ReadOnlySpan<byte> key)
    {
        bool isHot = IsHot(key);
        if (isHot && _rows.TryGetBy(key, out Row? row) && row.Since <= version)
            return row.Value;
        WorkCounter.MetadataReads.Add();
        byte[]? value = view.Get(key);
        if (!isHot || version % 2 != 0)
            return value;
        lock (_lock)
        {
            if (version == Interlocked.Read(ref _version))
                Keep(key.ToArray(), new Row(value, version));
        }

        return value;
    }

    private void KeepAll(KvBatch batch, long since)
    {
        foreach ((byte[] key, byte[]? value) in batch.Operations)
        {
            if (IsHot(key))
                Keep(key, new Row(value, since));
        }
    }

    private void Keep(byte[] key, Row row) => _rows.Set(key, row, key.Length + (row.Value?.Length ?? 0) + RowOverheadBytes);

    /// <summary>A value, or null for a missing row, as it stands from a version on.</summary>
    private sealed record Row(byte[]? Value, long Since);

    private sealed class HotView(HotRowsKv rows, IKvView view, long version) : IKvView
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => rows.Read(view, version, key);

        public IKvCursor Cursor() => Counted(view.Cursor());

        public IKvCursor CursorBefore(byte[] end) => Counted(view.CursorBefore(end));

        public void Dispose() => view.Dispose();

        private static IKvCursor Counted(IKvCursor cursor)
        {
            WorkCounter.MetadataReads.Add();
            return cursor;
        }
    }
}
