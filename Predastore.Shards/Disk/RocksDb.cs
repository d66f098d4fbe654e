using System.Runtime.InteropServices;
using static Predastore.Shards.Disk.RocksApi;
using static Predastore.Shards.Disk.RocksOptionsApi;

namespace Predastore.Shards.Disk;

/// <summary>
/// An open native database. Its calls throw <see cref="RocksDbException"/>. The owner must not dispose it while a call runs, or
/// while an iterator or a snapshot exists.
/// </summary>
internal sealed unsafe class RocksDb : IDisposable
{
    // RocksDB's kForceOptimized. Without it a file of deletions moves to the last level as it is.
    private const byte RewritesLastLevel = 3;
    private static readonly TimeSpan ViewAgeMax = TimeSpan.FromMinutes(1);

    // These never change, and all databases share them.
    private static readonly nint UnloggedWrite = WriteOptions(isLogged: false, isSynced: false);
    private static readonly nint LoggedWrite = WriteOptions(isLogged: true, isSynced: false);
    private static readonly nint SyncedWrite = WriteOptions(isLogged: true, isSynced: true);
    private static readonly nint WaitingFlush = FlushOptions();

    private nint _handle;

    private RocksDb(nint handle, RocksOptions options) => (_handle, Options) = (handle, options);

    public nint Handle => _handle != 0 ? _handle : throw new ObjectDisposedException(nameof(RocksDb));

    public RocksOptions Options { get; }

    /// <summary>An old view, such as that of a snapshot under way, still sees deleted rows, so compactions keep them.</summary>
    public bool HasOldView => Number("rocksdb.oldest-snapshot-time") is > 0 and long oldest
        && DateTimeOffset.UtcNow - DateTimeOffset.FromUnixTimeSeconds(oldest) > ViewAgeMax;

    /// <summary>Opens a database. It takes ownership of the options, even if it fails.</summary>
    public static RocksDb Open(RocksOptions options, string directory, bool isReadOnly = false)
    {
        nint error = 0;
        nint handle = isReadOnly
            ? rocksdb_open_for_read_only(options.Handle, directory, 0, ref error)
            : rocksdb_open(options.Handle, directory, ref error);
        if (error != 0)
            options.Dispose();
        RocksDbException.ThrowIfSet(error);
        return new RocksDb(handle, options);
    }

    public static void Repair(RocksOptions options, string directory)
    {
        nint error = 0;
        rocksdb_repair_db(options.Handle, directory, ref error);
        RocksDbException.ThrowIfSet(error);
    }

    public byte[]? Get(ReadOnlySpan<byte> key, RocksReadOptions options)
    {
        nint error = 0;
        nint slice = rocksdb_get_pinned(Handle, options, key, (nuint)key.Length, ref error);
        RocksDbException.ThrowIfSet(error);
        if (slice == 0)
            return null;
        try
        {
            return new ReadOnlySpan<byte>(rocksdb_pinnableslice_value(slice, out nuint length), (int)length).ToArray();
        }
        finally
        {
            rocksdb_pinnableslice_destroy(slice);
        }
    }

    public void Write(KvBatch batch, bool isLogged, bool isSynced)
    {
        nint native = rocksdb_writebatch_create(), error = 0;
        try
        {
            foreach ((byte[] key, byte[]? value) in batch.Operations)
            {
                if (value is null)
                    rocksdb_writebatch_delete(native, key, (nuint)key.Length);
                else
                    rocksdb_writebatch_put(native, key, (nuint)key.Length, value, (nuint)value.Length);
            }

            nint unsynced = isLogged ? LoggedWrite : UnloggedWrite;
            rocksdb_write(Handle, isSynced ? SyncedWrite : unsynced, native, ref error);
            RocksDbException.ThrowIfSet(error);
        }
        finally
        {
            rocksdb_writebatch_destroy(native);
        }
    }

    public void Flush()
    {
        nint error = 0;
        rocksdb_flush(Handle, WaitingFlush, ref error);
        RocksDbException.ThrowIfSet(error);
    }

    /// <summary>Rewrites a range without its deleted rows. Null stands for an end of the database.</summary>
    public void Compact(byte[]? from, byte[]? to)
    {
        nint options = rocksdb_compactoptions_create();
        try
        {
            rocksdb_compactoptions_set_bottommost_level_compaction(options, RewritesLastLevel);
            rocksdb_compact_range_opt(Handle, options, from, (nuint)(from?.Length ?? 0), to, (nuint)(to?.Length ?? 0));
        }
        finally
        {
            rocksdb_compactoptions_destroy(options);
        }
    }

    /// <summary>Flushes, and links the tables into a new directory.</summary>
    public void SaveCheckpoint(string directory)
    {
        nint error = 0;
        nint checkpoint = rocksdb_checkpoint_object_create(Handle, ref error);
        RocksDbException.ThrowIfSet(error);
        rocksdb_checkpoint_create(checkpoint, directory, 0, ref error);
        rocksdb_checkpoint_object_destroy(checkpoint);
        RocksDbException.ThrowIfSet(error);
    }

    public void VerifyChecksums()
    {
        nint error = 0;
        rocksdb_verify_checksum(Handle, ref error);
        RocksDbException.ThrowIfSet(error);
    }

    /// <summary>A property that is a number; 0 if the database does not have it.</summary>
    public long Number(string name) => rocksdb_property_int(Handle, name, out ulong value) == 0 ? (long)value : 0;

    /// <summary>A property as text; empty if the database does not have it.</summary>
    public string GetProperty(string name)
    {
        nint value = rocksdb_property_value(Handle, name);
        string text = Marshal.PtrToStringUTF8(value) ?? "";
        rocksdb_free(value);
        return text;
    }

    public void Dispose()
    {
        nint handle = Interlocked.Exchange(ref _handle, 0);
        if (handle == 0)
            return;
        rocksdb_close(handle);
        Options.Dispose();
    }

    private static nint WriteOptions(bool isLogged, bool isSynced)
    {
        nint options = rocksdb_writeoptions_create();
        rocksdb_writeoptions_disable_WAL(options, isLogged ? 0 : 1);
        rocksdb_writeoptions_set_sync(options, isSynced ? (byte)1 : (byte)0);
        return options;
    }

    private static nint FlushOptions()
    {
        nint options = rocksdb_flushoptions_create();
        rocksdb_flushoptions_set_wait(options, 1);
        return options;
    }
}
