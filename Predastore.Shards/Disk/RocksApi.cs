using System.Reflection;
using System.Runtime.InteropServices;

namespace Predastore.Shards.Disk;

/// <summary>
/// The functions of RocksDB's C API (<c>rocksdb/c.h</c>) that work on a database. The library comes from the NuGet package, whose
/// .NET wrapper generates code at run time and so cannot be used with Native AOT.
/// </summary>
internal static unsafe partial class RocksApi
{
    internal const string Library = "rocksdb";

    static RocksApi() => NativeLibrary.SetDllImportResolver(typeof(RocksApi).Assembly, Resolve);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open(nint options, string directory, ref nint error);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_open_for_read_only(nint options, string directory, byte failsIfLogExists, ref nint error);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_repair_db(nint options, string directory, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_close(nint db);

    [LibraryImport(Library)]
    public static partial void rocksdb_free(nint memory);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint rocksdb_property_value(nint db, string name);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int rocksdb_property_int(nint db, string name, out ulong value);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_set_options(nint db, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_set_db_options(nint db, int count, string[] names, string[] values, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_verify_checksum(nint db, ref nint error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_get_pinned(
        nint db, RocksReadOptions options, ReadOnlySpan<byte> key, nuint keyLength, ref nint error);

    [LibraryImport(Library)]
    [SuppressGCTransition]
    public static partial byte* rocksdb_pinnableslice_value(nint slice, out nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_pinnableslice_destroy(nint slice);

    [LibraryImport(Library)]
    public static partial nint rocksdb_writebatch_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_put(
        nint batch, ReadOnlySpan<byte> key, nuint keyLength, ReadOnlySpan<byte> value, nuint valueLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_delete(nint batch, ReadOnlySpan<byte> key, nuint keyLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_destroy(nint batch);

    [LibraryImport(Library)]
    public static partial void rocksdb_write(nint db, nint options, nint batch, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_flush(nint db, nint options, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_compact_range_opt(
        nint db, nint options, byte[]? from, nuint fromLength, byte[]? to, nuint toLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_disable_manual_compaction(nint db);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_snapshot(nint db);

    [LibraryImport(Library)]
    public static partial void rocksdb_release_snapshot(nint db, nint snapshot);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_iterator(nint db, RocksReadOptions options);

    [LibraryImport(Library)]
    [SuppressGCTransition]
    public static partial byte rocksdb_iter_valid(nint iterator);

    [LibraryImport(Library)]
    [SuppressGCTransition]
    public static partial byte* rocksdb_iter_key(nint iterator, out nuint length);

    [LibraryImport(Library)]
    [SuppressGCTransition]
    public static partial byte* rocksdb_iter_value(nint iterator, out nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek(nint iterator, ReadOnlySpan<byte> key, nuint keyLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek_for_prev(nint iterator, ReadOnlySpan<byte> key, nuint keyLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_next(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_prev(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_get_error(nint iterator, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Library)]
    public static partial nint rocksdb_checkpoint_object_create(nint db, ref nint error);

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    public static partial void rocksdb_checkpoint_create(
        nint checkpoint, string directory, ulong logBytesForFlush, ref nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_checkpoint_object_destroy(nint checkpoint);

    [LibraryImport(Library)]
    public static partial nint rocksdb_get_livefiles_storage_info(nint db, nint options, ref nint error);

    [LibraryImport(Library)]
    public static partial nuint rocksdb_livefiles_storage_info_count(nint files);

    [LibraryImport(Library)]
    public static partial nint rocksdb_livefiles_storage_info_relative_filename(nint files, nuint index);

    [LibraryImport(Library)]
    public static partial nint rocksdb_livefiles_storage_info_file_checksum_func_name(nint files, nuint index);

    [LibraryImport(Library)]
    public static partial nint rocksdb_livefiles_storage_info_file_checksum(nint files, nuint index);

    [LibraryImport(Library)]
    public static partial void rocksdb_livefiles_storage_info_destroy(nint files);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_default_env();

    [LibraryImport(Library)]
    public static partial void rocksdb_env_set_background_threads(nint environment, int count);

    [LibraryImport(Library)]
    public static partial void rocksdb_env_set_high_priority_background_threads(nint environment, int count);

    // The package has the library for musl under another name. 0 leaves the search to the runtime.
    private static nint Resolve(string name, Assembly assembly, DllImportSearchPath? paths)
        => name == Library && RuntimeInformation.RuntimeIdentifier.Contains("musl", StringComparison.Ordinal)
            ? NativeLibrary.Load(Library + "-musl", assembly, paths)
            : 0;
}
