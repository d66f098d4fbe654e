namespace Predastore.Shards.Disk;

/// <summary>Shares memory and open files among the databases of a node, by their sizes. Thread-safe.</summary>
internal sealed class KvBudget(long memoryBytes, int files)
{
    // Smaller in-memory tables would be flushed so often that writes stall.
    private const long MemtableBytesMin = 1 << 20, CacheBytesMin = 256 << 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<object, (long Bytes, Action Changed)> _databases = [];
    private long _toldBytes;

    public long MemoryBytes => memoryBytes;

    /// <summary>
    /// The budget of this process. Without a size for the memory, it follows the limit of the host or container.
    /// </summary>
    public static KvBudget OfHost(long memoryBytes = 0)
        => new(memoryBytes > 0 ? memoryBytes : MachineLimits.Current.DatabaseBytes, MachineLimits.Current.DatabaseFiles);

    /// <summary>Shrinks the initial sizes of a database, if they exceed its share of the memory.</summary>
    public static OrderedKvOptions Fit(OrderedKvOptions options, long shareBytes) => options with
    {
        BlockCacheBytes = Math.Min(options.BlockCacheBytes, Math.Max(CacheBytesMin, shareBytes / 2)),
        MemtableBytes = Math.Min(options.MemtableBytes, Math.Max(MemtableBytesMin, shareBytes / 2 / RocksKvFactory.MemtablesMax)),
    };

    /// <summary>Notes the size of a database, and returns its part of the budget.</summary>
    /// <param name="database">Names it.</param>
    /// <param name="bytes">Its size.</param>
    /// <param name="changed">Called when others have grown or gone, so that it asks again. It must return at once.</param>
    public (long MemoryBytes, int Files) PartOf(object database, long bytes, Action changed)
    {
        lock (_lock)
        {
            _databases[database] = (bytes, changed);
            var part = (double)bytes / Math.Max(1, Total());
            return ((long)(memoryBytes * part), (int)(files * part));
        }
    }

    public void Leave(object database)
    {
        lock (_lock)
        {
            _databases.Remove(database);
            Total();
        }
    }

    // An idle database would otherwise keep a part that is no longer its own.
    private long Total()
    {
        var total = _databases.Values.Sum(database => database.Bytes);
        if (Math.Abs(total - _toldBytes) <= Math.Max(_toldBytes, memoryBytes) / 16)
            return total;
        _toldBytes = total;
        foreach (var (_, changed) in _databases.Values)
            changed();
        return total;
    }
}
