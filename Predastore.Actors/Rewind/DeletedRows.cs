namespace Predastore.Actors.Rewind;

/// <summary>
/// Estimates the space that evicted rows have yet to free. RocksDB frees it when it compacts them, and tells neither when nor how
/// much. Not thread-safe.
/// </summary>
internal sealed class DeletedRows
{
    private const long CompactionMsMin = 3000, CompactedBytesPerMs = 20_000, LazyCompactionMs = 300_000;

    private readonly RecentSum _lately = new(LazyCompactionMs);
    private double _compacting;
    private long _compactedMs;

    /// <param name="bytes">Of the rows.</param>
    /// <param name="databaseBytes">Of all metadata, which a compaction rewrites.</param>
    /// <param name="uptimeMs">The monotonic clock.</param>
    public void Add(double bytes, double databaseBytes, long uptimeMs)
    {
        if (bytes == 0)
            return;
        _lately.Add(bytes, uptimeMs);
        _compacting = bytes + (uptimeMs < _compactedMs ? _compacting : 0);
        _compactedMs = uptimeMs + Math.Min(CompactionMsMin + (long)(databaseBytes / CompactedBytesPerMs), LazyCompactionMs);
    }

    /// <summary>On a full disk the compaction starts at once, so its result is awaited before more is evicted.</summary>
    public double Pending(long uptimeMs, bool isUrgent) => (isUrgent, uptimeMs < _compactedMs) switch
    {
        (true, true) => EvictionRules.MetadataExpansion * _compacting,
        (true, false) => 0,
        _ => _lately.At(uptimeMs),
    };
}
