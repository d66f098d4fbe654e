namespace Predastore.Shards.Disk;

/// <summary>
/// All databases of a process share one pool of threads for flushes and one for compactions, and RocksDB makes each only as large as
/// the largest wish of a single database. A disk that hangs in a flush would then stop the flushes of all others. So each pool has a thread
/// for every open database.
/// </summary>
internal static class RocksKvThreads
{
    private static readonly Lock Guard = new();
    private static readonly nint Pools = RocksApi.rocksdb_create_default_env();
    private static int _databases;
    private static int _threads;
    private static int _more;

    /// <summary>Counts a database that is about to be opened.</summary>
    public static void Enter()
    {
        lock (Guard)
        {
            if (++_databases <= _threads)
                return;
            _threads = _databases;
            RocksApi.rocksdb_env_set_high_priority_background_threads(Pools, _threads);
            RocksApi.rocksdb_env_set_background_threads(Pools, _threads + _more);
        }
    }

    /// <summary>Large databases may run so many more compactions at once than before; fewer if it is negative.</summary>
    public static void AddCompactions(int count)
    {
        lock (Guard)
        {
            _more += count;
            RocksApi.rocksdb_env_set_background_threads(Pools, _threads + _more);
        }
    }

    /// <summary>A database was closed. Its threads stay for the next one.</summary>
    public static void Exit()
    {
        lock (Guard)
            _databases--;
    }
}
