namespace Predastore.Shards.Disk;

/// <summary>Estimates the space that each step of a RocksDB database needs, and gets it from a reserve. Thread-safe.</summary>
internal sealed class DatabaseSpace(SpaceReserve reserve, string directory, long memtableBytes)
{
    private const int RowOverheadBytes = 32;
    private const long OpenBytes = 512 << 10;

    // An upper bound, because RocksDB also flushes by itself.
    private long _unflushedBytes;

    /// <summary>True if RocksDB may soon flush in the background, where nothing can lend it space.</summary>
    public bool IsFlushNear => Volatile.Read(ref _unflushedBytes) > memtableBytes / 2;

    /// <summary>The same for in-memory tables of another size.</summary>
    public DatabaseSpace With(long tableBytes) => new(reserve, directory, tableBytes);

    /// <summary>Opening turns the write-ahead logs into a table.</summary>
    public IDisposable? ForOpen()
    {
        var files = new DirectoryInfo(directory);
        try
        {
            long logBytes = files.Exists ? files.EnumerateFiles("*.log").Sum(log => log.Length) : 0;
            return reserve.Prepare(directory, OpenBytes + logBytes);
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(error.Message, error);
        }
    }

    public IDisposable? ForWrite(KvBatch batch, int scale)
    {
        long bytes = 0;
        for (int i = 0; i < batch.Count; i++)
            bytes += RowOverheadBytes + batch.Operations[i].Key.Length + (batch.Operations[i].Value?.Length ?? 0);
        reserve.Cover(Math.Min(Interlocked.Add(ref _unflushedBytes, bytes), memtableBytes * scale));
        return reserve.Prepare(directory, bytes);
    }

    public IDisposable? ForFlush(int scale)
        => reserve.Prepare(directory, Math.Min(Interlocked.Exchange(ref _unflushedBytes, 0), memtableBytes * scale));
}
