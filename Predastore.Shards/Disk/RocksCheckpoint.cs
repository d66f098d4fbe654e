namespace Predastore.Shards.Disk;

/// <summary>Makes a folder that opens as a database with all that was written so far. Its tables are hard links.</summary>
internal static class RocksCheckpoint
{
    /// <param name="database">An open database.</param>
    /// <param name="folder">It must not exist, and its parent must.</param>
    /// <exception cref="KvException">The disk fails.</exception>
    public static void Save(RocksKv database, string folder)
    {
        database.Enter();
        try
        {
            database.Db.SaveCheckpoint(folder);
        }
        catch (RocksDbException error)
        {
            throw RocksKvFactory.Typed("checkpoint", error);
        }
        finally
        {
            database.Exit();
        }
    }
}
