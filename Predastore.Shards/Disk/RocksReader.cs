using System.Buffers.Binary;
using System.Runtime.InteropServices;
using static Predastore.Shards.Disk.RocksApi;
using static Predastore.Shards.Disk.RocksOptionsApi;

namespace Predastore.Shards.Disk;

/// <summary>
/// Reads a database without changing any file. A normal open deletes every table that the manifest does not name, so it would
/// destroy a database whose manifest is truncated, outdated or missing. One thread; dispose its cursors first.
/// </summary>
internal sealed class RocksReader : IKvView
{
    private static readonly OrderedKvOptions Small = new() { BlockCacheBytes = 4 << 20 };

    private readonly RocksDb _db;

    private RocksReader(RocksDb db) => _db = db;

    /// <summary>Opens the database in a directory; null if there is no trace of one.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="opensTables">True to open all tables now. They then stay readable even if a writer deletes them.</param>
    /// <exception cref="KvException">It cannot be opened.</exception>
    public static RocksReader? Open(string directory, bool opensTables = true)
    {
        string mark = RocksKvFactory.MarkOf(directory);
        if (!new FileDisk().ExistsOrThrow(mark))
            return HasRows(directory) ? throw new KvException(KvFailure.Damaged, $"{mark} is missing") : null;

        RocksLogCheck.RequireOwnRecords(directory);
        int files = opensTables ? -1 : KvSizes.OpenFilesMin;
        var native = new RocksOptions(Small, $"max_open_files={files}; max_file_opening_threads=1");
        return Typed($"open of {directory}", () => new RocksReader(RocksDb.Open(native, directory, isReadOnly: true)));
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
        using var native = new RocksOptions(Small, $"create_if_missing=true; max_open_files={KvSizes.OpenFilesMin}");
        return Typed($"repair of {directory}", () =>
        {
            RocksDb.Repair(native, directory);
            return Open(directory);
        });
    }

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        byte[] bytes = key.ToArray();
        return Typed("read", () => _db.Get(bytes, RocksReadOptions.Current));
    }

    public IKvCursor Cursor() => new RocksKvCursor(_db, null, RocksReadOptions.Current);

    /// <summary>The file names of the tables, each with the CRC-32C that it was written with, if the manifest has one.</summary>
    public Dictionary<string, uint?> Tables()
    {
        IntPtr options = rocksdb_livefiles_storage_info_options_create(), files = IntPtr.Zero;
        try
        {
            rocksdb_livefiles_storage_info_options_set_include_checksum_info(options, 1);
            rocksdb_livefiles_storage_info_options_set_wal_size_for_flush(options, ulong.MaxValue);
            IntPtr error = IntPtr.Zero;
            files = rocksdb_get_livefiles_storage_info(_db.Handle, options, ref error);
            if (RocksDbException.Take(error) is { } failure)
                throw RocksKvFactory.Typed("list of tables", failure);
            Dictionary<string, uint?> tables = [];
            for (nuint at = 0; at < rocksdb_livefiles_storage_info_count(files); at++)
            {
                string name = Marshal.PtrToStringUTF8(rocksdb_livefiles_storage_info_relative_filename(files, at))!;
                if (Path.GetExtension(name) == ".sst")
                    tables[name] = ChecksumOf(files, at);
            }

            return tables;
        }
        finally
        {
            if (files != IntPtr.Zero)
                rocksdb_livefiles_storage_info_destroy(files);
            rocksdb_livefiles_storage_info_options_destroy(options);
        }
    }

    /// <summary>Reads every block of every table, and compares its checksum.</summary>
    public void VerifyBlocks() => Typed("verification", () =>
    {
        _db.VerifyChecksums();
        return true;
    });

    public void Dispose() => _db.Dispose();

    private static bool HasRows(string directory)
        => Directory.Exists(directory) && new FileDisk().List(directory).Any(name => Path.GetExtension(name) is ".sst" or ".log");

    private static uint? ChecksumOf(IntPtr files, nuint at)
    {
        IntPtr function = rocksdb_livefiles_storage_info_file_checksum_func_name(files, at);
        if (Marshal.PtrToStringUTF8(function) != "FileChecksumCrc32c")
            return null;
        byte[] bytes = new byte[sizeof(uint)];
        Marshal.Copy(rocksdb_livefiles_storage_info_file_checksum(files, at), bytes, 0, bytes.Length);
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
