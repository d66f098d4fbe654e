using Predastore.Shards.Caching;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Keeps in memory the few rows that nearly every command and query reads: position, cluster, counters, buckets, usage, sessions and fences. A view
/// sees exactly what a view of the database sees. It takes a kept row only if that row was already current when the view was made. One thread writes at
/// a time, and any thread reads. Readers must not change the bytes that they get.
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
        Interlocked.Increment(ref _version);
        bool written = false;
        try
        {
            database.Write(batch, sync);
            written = true;
        }
        finally
        {
            lock (_lock)
            {
                // After a failure nobody knows what the database holds.
                if (written)
                    KeepAll(batch);
                else
                    _rows.Clear();
                Interlocked.Increment(ref _version);
            }
        }
    }

    public void Flush() => database.Flush();

    public IKvView View()
    {
        long version = Interlocked.Read(ref _version);
        IKvView view = database.View();

        // A view that was made during a write may stand before or after it, so it reads the database only.
        return version % 2 == 0 && version == Interlocked.Read(ref _version) ? new HotView(this, view, version) : view;
    }

    public void Dispose() => database.Dispose();

    private static bool IsHot(ReadOnlySpan<byte> key) => key is
    [
        KeySchema.MetaTable or KeySchema.BucketTable or KeySchema.BucketIdTable or KeySchema.BucketUsageTable or KeySchema.AccountUsageTable
            or KeySchema.SessionTable or KeySchema.RingTable or KeySchema.StorageTable or KeySchema.StorageUseTable or KeySchema.ReplicaTable
            or KeySchema.ShapeTable or KeySchema.StreamTable or KeySchema.ReplicationKeyTable or KeySchema.InboundStreamTable
            or KeySchema.RewindTable or KeySchema.FenceTable,
        ..,
    ];

    private byte[]? Read(IKvView view, long version, ReadOnlySpan<byte> key)
    {
        if (_rows.TryGetBy(key, out Row? row) && row.Since <= version)
            return row.Value;
        byte[]? value = view.Get(key);
        lock (_lock)
        {
            if (version == Interlocked.Read(ref _version))
                Keep(key.ToArray(), new Row(value, version));
        }

        return value;
    }

    private void KeepAll(KvBatch batch)
    {
        foreach ((byte[] key, byte[]? value) in batch.Operations)
        {
            if (IsHot(key))
                Keep(key, new Row(value, _version + 1));
        }
    }

    private void Keep(byte[] key, Row row) => _rows.Set(key, row, key.Length + (row.Value?.Length ?? 0) + RowOverheadBytes);

    /// <summary>A value, or null for a missing row, as it stands from a version on.</summary>
    private sealed record Row(byte[]? Value, long Since);

    private sealed class HotView(HotRowsKv rows, IKvView view, long version) : IKvView
    {
        public byte[]? Get(ReadOnlySpan<byte> key) => IsHot(key) ? rows.Read(view, version, key) : view.Get(key);

        public IKvCursor Cursor() => view.Cursor();

        public IKvCursor CursorBefore(byte[] end) => view.CursorBefore(end);

        public void Dispose() => view.Dispose();
    }
}
