using System.Buffers.Binary;
using System.Runtime.InteropServices;
using RocksDbSharp;

namespace Predastore.Shards.Disk;

/// <summary>
/// Reads a database without changing any file. A normal open deletes every table that the manifest does not name, so it would
/// destroy a database whose manifest is truncated, outdated or missing. One thread; dispose its cursors first.
/// </summary>
internal sealed class RocksReader : IKvView
{
    private static readonly OrderedKvOptions Small = new() { BlockCacheBytes = 4 << 20 };

    private readonly RocksDb _db;
    private readonly object _nativeOptions;

    private RocksReader(RocksDb db, object nativeOptions) => (_db, _nativeOptions) = (db, nativeOptions);

    /// <summary>Opens the database in a directory; null if there is no trace of one.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="opensTables">True to open all tables now. They then stay readable even if a writer deletes them.</param>
    /// <exception cref="KvException">It cannot be opened.</exception>
    public static RocksReader? Open(string directory, bool opensTables = true)
    {
        string mark = RocksKvFactory.MarkOf(directory);
        if (!File.Exists(mark))
            return HasRows(directory) ? throw new KvException(KvFailure.Damaged, $"{mark} is missing") : null;

        RocksLogCheck.RequireOwnRecords(directory);
        (DbOptions native, _, object parts) = RocksKvFactory.NativeOptions(Small);
        native.SetCreateIfMissing(false).SetMaxOpenFiles(opensTables ? -1 : KvSizes.OpenFilesMin);
        Native.Instance.rocksdb_options_set_max_file_opening_threads(native.Handle, 1);
        return Typed($"open of {directory}", () => new RocksReader(RocksDb.OpenReadOnly(native, directory, false), parts));
    }

    /// <summary>Makes a new manifest from the sound tables and logs, and drops the others. For scratch copies only.</summary>
    /// <exception cref="KvException">Nothing could be rebuilt.</exception>
    public static RocksReader? OpenRebuilt(string directory)
    {
        if (!HasRows(directory))
            return null;
        foreach (string manifest in Directory.GetFiles(directory, "MANIFEST-*"))
            File.Delete(manifest);
        RocksLogCheck.CutAtForeignRecords(directory);
        (DbOptions native, _, object parts) = RocksKvFactory.NativeOptions(Small);
        return Typed($"repair of {directory}", () =>
        {
            Native.Instance.rocksdb_repair_db(native.Handle, directory);
            GC.KeepAlive(parts);
            return Open(directory);
        });
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        byte[] bytes = key.ToArray();
        return Typed("read", () => _db.Get(bytes));
    }

    public IKvCursor Cursor() => new RocksKvCursor(_db, null, new ReadOptions());

    /// <summary>The file names of the tables, each with the CRC-32C that it was written with, if the manifest has one.</summary>
    public Dictionary<string, uint?> Tables()
    {
        Native api = Native.Instance;
        IntPtr options = api.rocksdb_livefiles_storage_info_options_create(), files = IntPtr.Zero;
        try
        {
            api.rocksdb_livefiles_storage_info_options_set_include_checksum_info(options, 1);
            api.rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(options, ulong.MaxValue);
            files = Typed("list of tables", () => api.rocksdb_get_livefiles_storage_info(_db.Handle, options));
            Dictionary<string, uint?> tables = [];
            for (nuint at = 0; at < api.rocksdb_livefiles_storage_info_count(files); at++)
            {
                string name = Marshal.PtrToStringUTF8(api.rocksdb_livefiles_storage_info_relative_filename(files, at))!;
                if (Path.GetExtension(name) == ".sst")
                    tables[name] = ChecksumOf(files, at);
            }

            return tables;
        }
        finally
        {
            if (files != IntPtr.Zero)
                api.rocksdb_livefiles_storage_info_destroy(files);
            api.rocksdb_livefiles_storage_info_options_destroy(options);
        }
    }

    /// <summary>Reads every block of every table, and compares its checksum.</summary>
    public void VerifyBlocks() => Typed("verification", () =>
    {
        Native.Instance.rocksdb_verify_checksum(_db.Handle);
        return true;
    });

    public void Dispose()
    {
        _db.Dispose();
        GC.KeepAlive(_nativeOptions);
    }

    private static bool HasRows(string directory)
        => Directory.Exists(directory) && new FileDisk().List(directory).Any(name => Path.GetExtension(name) is ".sst" or ".log");

    private static uint? ChecksumOf(IntPtr files, nuint at)
    {
        IntPtr function = Native.Instance.rocksdb_livefiles_storage_info_file_checksum_func_name(files, at);
        if (Marshal.PtrToStringUTF8(function) != "FileChecksumCrc32c")
            return null;
        byte[] bytes = new byte[sizeof(uint)];
        Marshal.Copy(Native.Instance.rocksdb_livefiles_storage_info_file_checksum(files, at), bytes, 0, bytes.Length);
        return BinaryPrimitives.ReadUInt32BigEndian(bytes);
    }

    private static T Typed<T>(string what, Func<T> call)
    {
        try
        {
            return call();
        }
        catch (RocksDbException error)
        {
            throw RocksKvFactory.Typed(what, error);
        }
    }
}
