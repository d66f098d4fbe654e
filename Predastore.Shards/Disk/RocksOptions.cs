using static Predastore.Shards.Disk.RocksOptionsApi;

namespace Predastore.Shards.Disk;

/// <summary>The native options that a database is opened with, and its block cache.</summary>
internal sealed class RocksOptions : IDisposable
{
    private const int BloomBitsPerKey = 10;
    private const int TwoLevelIndex = 2;
    private const int InfoLogBytesMax = 4 << 20;

    private readonly nint _cache;

    /// <param name="options">The sizes.</param>
    /// <param name="more">More options in RocksDB's syntax: <c>name=value;name=value</c>.</param>
    public RocksOptions(OrderedKvOptions options, string more)
    {
        // Each write first looks for its own stored result, which is seldom there. The memtable's Bloom filter answers that.
        string text = $"""
            paranoid_checks=true; wal_recovery_mode=kTolerateCorruptedTailRecords; compression=kLZ4Compression;
            write_buffer_size={options.MemtableBytes}; max_write_buffer_number={RocksKvFactory.MemtablesMax};
            max_total_wal_size={options.MemtableBytes * 4L};
            max_background_flushes=1; max_background_compactions=1; level_compaction_dynamic_level_bytes=true;
            info_log_level=WARN_LEVEL; max_log_file_size={InfoLogBytesMax}; keep_log_file_num=2; stats_dump_period_sec=0;
            memtable_prefix_bloom_size_ratio=0.01; memtable_whole_key_filtering=true;
            {more}
            """;
        nint defaults = rocksdb_options_create(), error = 0;
        Handle = rocksdb_options_create();
        rocksdb_get_options_from_string(defaults, text, Handle, ref error);
        rocksdb_options_destroy(defaults);
        if (RocksDbException.Take(error) is { } refusal)
        {
            // Not a RocksDbException, because callers would take "Invalid argument" for a corrupted database.
            rocksdb_options_destroy(Handle);
            throw new ArgumentException($"RocksDB refuses its options: {refusal.Message}", nameof(more));
        }

        _cache = rocksdb_cache_create_lru((nuint)options.BlockCacheBytes);
        SetTableFormat();

        // The manifest then has a checksum of each table, so that a single file can be verified while it is copied.
        nint checksums = rocksdb_file_checksum_gen_crc32c_factory_create();
        rocksdb_options_set_file_checksum_gen_factory(Handle, checksums);
        rocksdb_file_checksum_gen_factory_destroy(checksums);
    }

    public nint Handle { get; private set; }

    public void ResizeCache(long bytes)
    {
        ObjectDisposedException.ThrowIf(Handle == 0, this);
        rocksdb_cache_set_capacity(_cache, (nuint)bytes);
    }

    public void Dispose()
    {
        if (Handle == 0)
            return;
        rocksdb_options_destroy(Handle);
        rocksdb_cache_destroy(_cache);
        Handle = 0;
    }

    private void SetTableFormat()
    {
        nint table = rocksdb_block_based_options_create();
        rocksdb_block_based_options_set_block_cache(table, _cache);

        // The table options take ownership of the filter.
        rocksdb_block_based_options_set_filter_policy(table, rocksdb_filterpolicy_create_bloom_full(BloomBitsPerKey));
        rocksdb_block_based_options_set_cache_index_and_filter_blocks(table, 1);
        rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(table, 1);

        // Unpartitioned, the filter or index of a large table exceeds a shard of the cache, and every lookup reads it again.
        rocksdb_block_based_options_set_index_type(table, TwoLevelIndex);
        rocksdb_block_based_options_set_partition_filters(table, 1);
        rocksdb_options_set_block_based_table_factory(Handle, table);
        rocksdb_block_based_options_destroy(table);
    }
}
