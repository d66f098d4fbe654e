using System.Globalization;

namespace Predastore.Shards.Disk;

/// <summary>
/// The part of one database in the <see cref="SpaceBudget"/>. RocksDB frees deleted rows only when later writes trigger a
/// compaction, and a full disk gets none. So a database on a disk that is low on space is compacted as a whole once enough of it
/// is deleted. Any thread updates, and one at a time reclaims.
/// </summary>
internal sealed class RocksClaim(RocksDb db, SpaceLedger ledger, string directory, OrderedKvOptions options, TimeProvider time)
{
    private const long FreshMs = 100, ReclaimedBytesMin = 256 << 10, MemtableBytesMin = 512 << 10;
    private const int RowsPerDeletionMax = 16, MemtablesPerDisk = 128, RestPerWork = 2;

    private readonly ClaimKind _kind = options switch
    {
        { WriteAheadLog: false } => ClaimKind.State,
        { SweepsDeletions: false } => ClaimKind.Copy,
        _ => ClaimKind.Index,
    };

    private long _freshUntilMs, _restsUntil;

    private long Bytes => db.Number("rocksdb.live-sst-files-size") + db.Number("rocksdb.cur-size-all-mem-tables");

    /// <summary>Shrinks the in-memory tables for a small disk, which a few logs and flushes would fill otherwise.</summary>
    public static OrderedKvOptions Fit(OrderedKvOptions options, long diskBytes) => options with
    {
        MemtableBytes = Math.Min(options.MemtableBytes, Math.Max(MemtableBytesMin, diskBytes / MemtablesPerDisk)),
    };

    /// <summary>Reports the size, unless it just did. Returns true if <see cref="Reclaim"/> should run soon.</summary>
    public bool Update() => Environment.TickCount64 >= Volatile.Read(ref _freshUntilMs) && MeasureIfShort() is not null;

    /// <summary>Compacts the database if that is needed and fits. Returns true if it should be called again soon.</summary>
    public bool Reclaim()
    {
        if (MeasureIfShort() is not { } budget)
            return false;
        long start = time.GetTimestamp();
        if (start < _restsUntil)
            return true;
        (long rows, long deletions) = CountRows();
        bool isDue = deletions * RowsPerDeletionMax > rows;
        double liveShare = Math.Max(0, rows - deletions) / Math.Max(1.0, rows);
        if (isDue && budget.AllowsCompaction((long)(Bytes * liveShare)) && !db.HasOldView)
        {
            db.Compact(null, null);
            MeasureIfShort();
        }

        long end = time.GetTimestamp();
        _restsUntil = end + (RestPerWork * (end - start));
        return isDue;
    }

    /// <summary>The database is closed.</summary>
    public void Leave() => ledger.Remove(this);

    // Null if the disk has enough space, or this database is too small to matter.
    private SpaceBudget? MeasureIfShort()
    {
        Volatile.Write(ref _freshUntilMs, Environment.TickCount64 + FreshMs);
        try
        {
            (SpaceBudget budget, long bytes) = (new(ledger.Measure(directory)), Bytes);
            ledger.Set(this, new SpaceClaim(_kind, budget.Space, bytes));
            bool matters = bytes >= Math.Max(ReclaimedBytesMin, budget.Room(SpaceUse.Shards) / 4);
            return matters && !budget.Allows(SpaceUse.Garbage) ? budget : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The next write reports a disk that fails.
            return null;
        }
    }

    // The rows include those that the deletions hide.
    private (long Rows, long Deletions) CountRows()
    {
        string[] figures = db.GetProperty("rocksdb.aggregated-table-properties").Split(';', StringSplitOptions.TrimEntries);
        long deletions = InFiles("# deletions=") + InMemory("deletes");
        return (InFiles("# entries=") + InMemory("entries") - deletions, deletions);

        long InFiles(string name) => figures.Where(figure => figure.StartsWith(name, StringComparison.Ordinal))
            .Sum(figure => long.Parse(figure.AsSpan(name.Length), CultureInfo.InvariantCulture));

        long InMemory(string name)
            => db.Number($"rocksdb.num-{name}-active-mem-table") + db.Number($"rocksdb.num-{name}-imm-mem-tables");
    }
}
