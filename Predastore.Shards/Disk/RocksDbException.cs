using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>An error of RocksDB. Its C API returns only a message.</summary>
internal sealed class RocksDbException(string message) : Exception(message)
{
    /// <summary>Converts and frees the error that a call returned; null if there was none.</summary>
    public static RocksDbException? Take(nint error)
    {
        if (error == 0)
            return null;
        string message = Marshal.PtrToStringUTF8(error)!;
        RocksApi.rocksdb_free(error);
        return new RocksDbException(message);
    }

    public static void ThrowIfSet(nint error)
    {
        if (Take(error) is { } failure)
            throw failure;
    }
}
