using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Predastore.Shards.Disk.RocksOptionsApi;

namespace Predastore.Shards.Disk;

/// <summary>The native options of reads. They are freed only after the calls and iterators that use them have ended.</summary>
internal sealed unsafe class RocksReadOptions : SafeHandleZeroOrMinusOneIsInvalid
{
    private const int BlockCacheTier = 1;

    private static readonly RocksReadOptions FromDisk = new();
    private static readonly RocksReadOptions FromMemory = CacheOnly();

    private byte* _end;

    public RocksReadOptions() : base(ownsHandle: true) => SetHandle(rocksdb_readoptions_create());

    /// <summary>Reads the current state.</summary>
    public static RocksReadOptions Current => CachedLookup.IsActive ? FromMemory : FromDisk;

    /// <summary>Reads a snapshot. With <paramref name="end"/>, iterators stop before that key.</summary>
    public static RocksReadOptions Of(nint snapshot, byte[]? end = null)
    {
        RocksReadOptions options = CachedLookup.IsActive ? CacheOnly() : new();
        rocksdb_readoptions_set_snapshot(options.handle, snapshot);
        if (end is null)
            return options;

        // RocksDB keeps the address of the key, and not a copy.
        options._end = (byte*)NativeMemory.Alloc((nuint)end.Length);
        end.CopyTo(new Span<byte>(options._end, end.Length));
        rocksdb_readoptions_set_iterate_upper_bound(options.handle, options._end, (nuint)end.Length);
        return options;
    }

    /// <summary>Bypasses the cache, and fails a move that would skip more than this many deleted rows.</summary>
    public static RocksReadOptions SkippingAtMost(ulong rows)
    {
        var options = new RocksReadOptions();
        rocksdb_readoptions_set_fill_cache(options.handle, 0);
        rocksdb_readoptions_set_max_skippable_internal_keys(options.handle, rows);
        return options;
    }

    private static RocksReadOptions CacheOnly()
    {
        var options = new RocksReadOptions();
        rocksdb_readoptions_set_read_tier(options.handle, BlockCacheTier);
        return options;
    }

    protected override bool ReleaseHandle()
    {
        rocksdb_readoptions_destroy(handle);
        NativeMemory.Free(_end);
        return true;
    }
}
