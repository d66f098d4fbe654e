using System.Globalization;

namespace Predastore.Shards.Disk;

/// <summary>Gives an open database the <see cref="KvSizes"/> for its present size. One thread at a time adjusts.</summary>
internal sealed class RocksSizing(RocksDb db, OrderedKvOptions options, KvBudget budget)
{
    private readonly Lock _lock = new();
    private KvSizes _sizes = KvSizes.For(options, 0, 0, 0, 1);

    /// <summary>Called when the part of this database may have changed because of others.</summary>
    public Action Changed { get; set; } = static () => { };

    public KvSizes Sizes
    {
        get
        {
            lock (_lock)
                return _sizes;
        }
    }

    public long MemtableBytes => options.MemtableBytes * Sizes.Scale;

    public void Adjust() => Adjust(db.Number("rocksdb.live-sst-files-size"));

    public void Adjust(long bytes)
    {
        var (memoryBytes, files) = budget.PartOf(this, bytes, Changed);
        var (old, next) = (Sizes, KvSizes.For(options, bytes, memoryBytes, files, Environment.ProcessorCount));
        if (next.CacheBytes != old.CacheBytes)
            db.Options.ResizeCache(next.CacheBytes);
        if (next.Compactions != old.Compactions)
            RocksKvThreads.AddCompactions(next.Compactions - old.Compactions);
        lock (_lock)
            _sizes = next;
        if (next.Scale != old.Scale)
            Set(RocksApi.rocksdb_set_options, "write_buffer_size", MemtableBytes);
        if (next.OpenFiles != old.OpenFiles)
            Set(RocksApi.rocksdb_set_db_options, "max_open_files", next.OpenFiles);
        if (next.Compactions == old.Compactions)
            return;
        Set(RocksApi.rocksdb_set_db_options, "max_background_compactions", next.Compactions);

        // Only one compaction of the first level runs at a time, and every write waits for it, so it is divided too.
        Set(RocksApi.rocksdb_set_db_options, "max_subcompactions", (next.Compactions + 1) / 2);
    }

    /// <summary>The database is closed.</summary>
    public void Leave()
    {
        budget.Leave(this);
        if (Sizes.Compactions > 1)
            RocksKvThreads.AddCompactions(1 - Sizes.Compactions);
    }

    private void Set(Setter set, string name, long value)
    {
        nint error = 0;
        set(db.Handle, 1, [name], [value.ToString(CultureInfo.InvariantCulture)], ref error);

        // RocksDB uses the value even if it cannot write its file of options. The next write reports a faulty disk.
        RocksApi.rocksdb_free(error);
    }

    private delegate void Setter(nint db, int count, string[] names, string[] values, ref nint error);
}
