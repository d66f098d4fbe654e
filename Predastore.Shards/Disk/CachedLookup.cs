namespace Predastore.Shards.Disk;

/// <summary>
/// Reads a RocksDB database only from memory. A change to a disk's threads costs more than such a lookup, and a thread of the
/// pool must not wait for a disk.
/// </summary>
public static class CachedLookup
{
    [ThreadStatic]
    private static bool s_isActive;

    internal static bool IsActive => s_isActive;

    /// <summary>
    /// The error of a read. One that only needs the disk is no <see cref="KvException"/>, so no disk is blamed.
    /// </summary>
    internal static IOException ErrorOf(RocksDbException error)
        => s_isActive && error.Message.StartsWith("Result incomplete", StringComparison.Ordinal)
            ? new IOException("the row is not in memory")
            : RocksKvFactory.Typed("read", error);

    /// <summary>Returns null if the lookup needs the disk, fails, or finds nothing. Repeat it normally to learn which.</summary>
    public static T? Try<T>(Func<T?> lookup)
        where T : class
    {
        s_isActive = true;
        try
        {
            return lookup();
        }
        catch (IOException)
        {
            return null;
        }
        finally
        {
            s_isActive = false;
        }
    }
}
