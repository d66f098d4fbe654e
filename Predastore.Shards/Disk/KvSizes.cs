namespace Predastore.Shards.Disk;

/// <summary>What one database may use. A database of up to 512 MiB has the sizes of its options.</summary>
/// <param name="CacheBytes">Of the block cache, which also holds indexes and filters.</param>
/// <param name="Scale">Its in-memory tables are so many times as large as its options say.</param>
/// <param name="OpenFiles">Table files that stay open.</param>
/// <param name="Compactions">That run at once.</param>
internal readonly record struct KvSizes(long CacheBytes, int Scale, int OpenFiles, int Compactions)
{
    public const int OpenFilesMin = 256;

    // The cache grows from this size on. Half of it is for indexes and filters, which take about a thirtieth of a database.
    private const long SmallBytes = 512L << 20;
    private const int BytesPerCacheByte = 8;
    private const long BytesPerOpenFile = 16L << 20;
    private const long BytesPerScale = 2L << 30;
    private const long BytesPerCompaction = 2L << 30;
    private const int ScaleMax = 4, ScaleOfLargeHostMax = 8;
    private const int CompactionsMax = 16;

    /// <summary>The sizes for a database that has a part of the budget.</summary>
    /// <param name="options">Its smallest sizes.</param>
    /// <param name="bytes">Of its table files.</param>
    /// <param name="memoryBytes">What it may use beyond the smallest sizes.</param>
    /// <param name="files">The files that it may keep open.</param>
    /// <param name="cores">Of the host.</param>
    public static KvSizes For(OrderedKvOptions options, long bytes, long memoryBytes, int files, int cores)
    {
        // The cache saves more than larger tables do, so they get at most a quarter.
        var step = options.MemtableBytes * RocksKvFactory.MemtablesMax;
        var scaleMax = Math.Clamp(cores / 2, ScaleMax, ScaleOfLargeHostMax);
        var steps = (int)Math.Min(Math.Min(bytes / BytesPerScale, scaleMax - 1), memoryBytes / 4 / step);
        var wantedFiles = (bytes / BytesPerOpenFile / OpenFilesMin + 1) * OpenFilesMin;
        return new KvSizes(
            options.BlockCacheBytes + Math.Clamp((bytes - SmallBytes) / BytesPerCacheByte, 0, memoryBytes - (steps * step)),
            1 + steps,
            (int)Math.Max(OpenFilesMin, Math.Min(wantedFiles, files / OpenFilesMin * OpenFilesMin)),
            (int)Math.Min(1 + (bytes / BytesPerCompaction), Math.Clamp(cores / 2, 1, CompactionsMax)));
    }
}
