using System.Buffers.Binary;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Time.Testing;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

/// <summary>What RocksDB gets done a minute after it was used.</summary>
public sealed partial class RocksUpkeepSpecs : IDisposable
{
    private const int Rows = 60_000;
    private static readonly TimeSpan Patience = WaitLimit.Seconds(30);
    private static readonly OrderedKvOptions Options = new(WriteAheadLog: false);

    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private RocksKv _kv;

    public RocksUpkeepSpecs() => _kv = Open(Options);

    private long StoredRows => _kv.Db.Number("rocksdb.num-entries-active-mem-table") + Files.Entries;

    private (long Entries, long Deletions) Files
    {
        get
        {
            var figures = _kv.Db.GetProperty("rocksdb.aggregated-table-properties").Split(';', StringSplitOptions.TrimEntries);
            long Of(string name)
                => long.Parse(figures.Single(figure => figure.StartsWith(name, StringComparison.Ordinal))[name.Length..]);
            return (Of("# entries="), Of("# deletions="));
        }
    }

    public void Dispose()
    {
        _kv.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Run_of_deletions_should_be_compacted_away_on_an_idle_database(bool rowsInFiles)
    {
        Fill(rowsInFiles);
        Delete(row => row is >= 10_000 and < 50_000);

        await RoundAsync();
        Assert.Equal(20_000, StoredRows);
        Assert.NotNull(_kv.Get(Key(9_999)));
        Assert.NotNull(_kv.Get(Key(50_000)));
        Assert.Null(_kv.Get(Key(10_000)));
    }

    [Theory]
    [InlineData(50, Rows + 40_000)]
    [InlineData(100, 20_000)]
    public async Task Run_of_deletions_should_be_compacted_early_once_it_has_slowed_the_cursors(int lostMs, int rows)
    {
        Fill(flush: true);
        Delete(row => row is >= 10_000 and < 50_000);
        _kv.NoteSlowMove(Key(50_000), Stopwatch.Frequency * lostMs / 1000);

        _time.Advance(RocksUpkeep.UrgentPause);
        await _kv.Upkeep.WaitAsync(Patience);
        Assert.Equal(rows, StoredRows);
    }

    [Fact]
    public async Task Scattered_deletions_should_cause_no_compaction()
    {
        Fill(flush: true);
        Delete(row => row % 10 != 0);

        await RoundAsync();
        Assert.Equal((Rows, 0), Files);
    }

    [Theory]
    [InlineData(100 << 20, Rows / 2)]
    [InlineData(50 << 10, Rows * 3 / 2)]
    public async Task Scattered_deletions_should_be_compacted_on_a_full_disk_if_that_fits(int freeBytes, int rows)
    {
        _kv.Dispose();
        var ledger = new SpaceLedger(new MemoryDisk(capacityBytes: freeBytes) { ReserveBytes = freeBytes + 1 });
        _kv = (RocksKv)new RocksKvFactory { Time = _time, Ledger = ledger }.Open(_folder.Path, Options);
        Fill(flush: true);
        Delete(row => row % 2 == 0);

        await RoundAsync();
        Assert.Equal(rows, StoredRows);
    }

    [Fact]
    public async Task Deletions_of_an_earlier_start_should_be_compacted_once_a_cursor_meets_them()
    {
        Fill(flush: true);
        Delete(row => row > 0);
        _kv.Flush();
        _kv.Dispose();
        _kv = Open(Options);
        using (var view = _kv.View())
        using (var cursor = view.CursorBefore(Key(Rows)))
        {
            cursor.Seek(Key(0));
            cursor.Next();
        }

        await RoundAsync();
        Assert.Equal(1, StoredRows);
    }

    [Fact]
    public async Task Idle_database_should_have_no_further_round()
    {
        Fill(flush: true);
        await RoundAsync();
        var last = _kv.Upkeep;

        await RoundAsync();
        Assert.Same(last, _kv.Upkeep);
    }

    [Fact]
    public void Database_should_open_again_at_once_after_it_was_closed_during_a_sweep()
    {
        Fill(flush: true);
        Delete(row => row > 0);
        _time.Advance(RocksUpkeep.Pause);
        _kv.Dispose();

        _kv = Open(Options);
        Assert.NotNull(_kv.Get(Key(0)));
    }

    [Fact]
    public async Task Open_database_should_take_the_sizes_of_a_large_one_and_give_them_back()
    {
        _kv.Sizing.Adjust(16_000L << 20);
        Assert.Equal((4, 1_968L << 20), (_kv.Scale, _kv.Db.Number("rocksdb.block-cache-capacity")));
        var options = File.ReadAllLines(Directory.GetFiles(_folder.Path, "OPTIONS-*").Max(StringComparer.Ordinal)!);
        Assert.Contains("  write_buffer_size=67108864", options);
        Assert.Contains($"  max_open_files={_kv.Sizing.Sizes.OpenFiles}", options);

        await RoundAsync();
        Assert.Equal((1, 32L << 20), (_kv.Scale, _kv.Db.Number("rocksdb.block-cache-capacity")));
    }

    [Fact]
    public async Task Database_whose_flush_hangs_should_say_so_before_a_write_waits()
    {
        _kv.Dispose();
        _kv = Open(Options with { MemtableBytes = 1 << 20 });
        rocksdb_pause_background_work(_kv.Db.Handle, out _);
        var row = 0;
        try
        {
            for (; !_kv.IsStalled; row++)
                await Task.Run(() => _kv.Write(new KvBatch().Put(Key(row), new byte[10_000]), sync: false)).WaitAsync(Patience);
        }
        finally
        {
            rocksdb_continue_background_work(_kv.Db.Handle, out _);
        }

        Assert.InRange(row, 130, 200);
        _kv.Flush();
        Assert.False(_kv.IsStalled);
    }

    [Theory]
    [InlineData(0L, 6_000L, 32L, 1, 256, 1)]
    [InlineData(512L, 6_000L, 32L, 1, 256, 1)]
    [InlineData(16_000L, 6_000L, 1_968L, 8, 1_024, 8)]
    [InlineData(530_000L, 64_000L, 63_808L, 8, 16_384, 8)]
    [InlineData(530_000L, 256L, 224L, 3, 16_384, 8)]
    public void Sizes_should_follow_the_database_within_the_budget(
        long sizeMib, long memoryMib, long cacheMib, int scale, int files, int compactions)
    {
        var sizes = KvSizes.For(Options, sizeMib << 20, memoryMib << 20, files: 16_384, cores: 16);

        Assert.Equal(new KvSizes(cacheMib << 20, scale, files, compactions), sizes);
    }

    [Fact]
    public void Databases_should_share_the_budget_by_their_sizes()
    {
        var (budget, told) = (new KvBudget(1_000, 100), 0);
        Assert.Equal((1_000, 100), budget.PartOf("first", 10_000, () => told++));
        told = 0;

        Assert.Equal((750, 75), budget.PartOf("second", 30_000, () => { }));
        Assert.Equal(1, told);
    }

    private static byte[] Key(int row)
    {
        var key = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(key, row);
        return key;
    }

    private RocksKv Open(OrderedKvOptions options)
        => (RocksKv)new RocksKvFactory { Time = _time, MemoryBytes = 4L << 30 }.Open(_folder.Path, options);

    private void Fill(bool flush)
    {
        _kv.Write(Enumerable.Range(0, Rows).Aggregate(new KvBatch(), (batch, row) => batch.Put(Key(row), Key(row))), sync: false);
        if (flush)
            _kv.Flush();
    }

    private void Delete(Func<int, bool> which)
        => _kv.Write(
            Enumerable.Range(0, Rows).Where(which).Aggregate(new KvBatch(), (batch, row) => batch.Delete(Key(row))), sync: false);

    private Task RoundAsync()
    {
        _time.Advance(RocksUpkeep.Pause);
        return _kv.Upkeep.WaitAsync(Patience);
    }

    [LibraryImport(RocksApi.Library)]
    private static partial void rocksdb_pause_background_work(nint db, out nint error);

    [LibraryImport(RocksApi.Library)]
    private static partial void rocksdb_continue_background_work(nint db, out nint error);
}
