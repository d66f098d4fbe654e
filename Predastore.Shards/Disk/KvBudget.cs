namespace Predastore.Shards.Disk;

/// <summary>Shares memory and open files among the databases of a node, by their sizes. Thread-safe.</summary>
internal sealed class KvBudget(long memoryBytes, int files)
{
    // Segments and sockets need the rest of the files, and the page cache and requests the rest of the memory.
    private const int HostShare = 4;
    private const int FilesUnknown = 4096;

    private readonly Lock _lock = new();
    private readonly Dictionary<object, (long Bytes, Action Changed)> _databases = [];
    private long _toldBytes;

    public long MemoryBytes => memoryBytes;

    /// <summary>
    /// The budget of this process. Without a size for the memory, it follows the limit of the host or container.
    /// </summary>
    public static KvBudget OfHost(long memoryBytes = 0)
    {
        var host = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;
        return new KvBudget(memoryBytes > 0 ? memoryBytes : host / HostShare, FilesMax() / HostShare);
    }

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

    private static int FilesMax()
    {
        const string Label = "Max open files";
        try
        {
            var line = File.ReadLines("/proc/self/limits")
                .FirstOrDefault(line => line.StartsWith(Label, StringComparison.Ordinal));
            return line?[Label.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var soft, ..]
                && int.TryParse(soft, out var files) ? files : FilesUnknown;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return FilesUnknown;
        }
    }
}
