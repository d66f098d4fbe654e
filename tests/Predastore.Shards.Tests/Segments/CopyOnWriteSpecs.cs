using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using Xunit;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

/// <summary>A store on a file system that keeps the blocks of holes, and reports its free space late.</summary>
public sealed class CopyOnWriteSpecs : IDisposable
{
    private const int Footprint = 64 << 10, Bytes = Footprint - ExtentHeader.Bytes, PerSegment = 8, Shards = 12 * PerSegment;
    private const long DiskBytes = 16 << 20;

    private static readonly SegmentStoreOptions Options = new("/d", Cluster, 7, Uuid)
    {
        SegmentBytesMax = (PerSegment * Footprint) + SegmentHeader.Bytes,
        SparseSegmentsMax = 256,
        PreallocateBytes = 256 << 10,
        FirstStepBytes = Footprint,
    };

    private readonly CopyOnWriteDisk _disk = new(new MemoryDisk(), DiskBytes);
    private readonly MemoryKvFactory _indexes = new();
    private SegmentStore? _store;

    private SegmentStore Store => _store ??= SegmentStore.Open(_disk, _indexes, Options);

    public void Dispose() => _store?.Dispose();

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public async Task Deleted_shards_should_give_their_space_back(bool isNamed, bool isLate, bool restarts)
    {
        // A file system that shows no sign of copy-on-write is suspected only once it is low on space.
        (_disk.IsNamed, _disk.IsLate) = (isNamed, isLate);
        await FillAndThinAsync();
        _disk.OtherBytes = isLate ? 0 : 8 << 20;
        if (restarts)
            Restart();

        Compact(steps: 40);

        Assert.InRange(_disk.HeldBytes, Shards / 4 * Footprint, Shards / 2 * Footprint);
        Assert.Equal(DiskBytes - _disk.OtherBytes - _disk.HeldBytes, _disk.Space("/").FreeBytes);
        for (int number = 0; number < Shards; number += 4)
            Assert.Equal(Content(number, Bytes), Store.Read(Key(number)));
    }

    [Fact]
    public async Task Btrfs_that_was_filled_below_the_floor_of_compaction_should_get_its_space_back()
    {
        _disk.IsNamed = true;
        await FillAndThinAsync();
        _disk.OtherBytes = DiskBytes - _disk.HeldBytes - (4 * Footprint);
        Restart();
        Assert.False(SpaceBudget.Of(_disk, "/").Allows(SpaceUse.Maintenance));

        Compact(steps: 40);

        Assert.Equal(SpaceState.Normal, Store.RefreshSpace());
    }

    [Fact]
    public void Reserve_on_btrfs_should_consist_of_small_extents()
    {
        _disk.IsNamed = true;
        _disk.CreateDurableDirectory("/d/db");
        _disk.Open(RocksKvFactory.MarkOf("/d/db"), DiskOpenMode.CreateNew).Dispose();

        Assert.Null(new SpaceReserve(_disk, "/d", () => true).Prepare("/d/db", 1));

        Assert.Equal((1 << 20, 8), (SpaceReserve.BytesIn(_disk, "/d"), _disk.Preallocations));
    }

    [Fact]
    public async Task Holes_that_btrfs_has_kept_should_be_reported_as_dead_and_reclaimable()
    {
        _disk.IsNamed = true;
        await FillAndThinAsync();
        Restart();
        Store.CompactStep(1);

        StoreStats stats = Store.Stats();
        Assert.All(
            [stats.KeptHoleBytes, stats.DeadBytes, stats.ReclaimableBytes],
            bytes => Assert.InRange(bytes, Shards * 2 / 3 * Footprint, Shards * 4 / 5 * Footprint));
    }

    [Theory]
    [InlineData(true, 0, 0)]
    [InlineData(true, 8 << 20, 9)]
    [InlineData(false, 12 << 20, 4)]
    public async Task Holes_that_are_free_should_cause_few_copies(bool isBtrfs, int otherBytes, int segmentsMax)
    {
        (_disk.IsNamed, _disk.IsLate, _disk.KeepsHoles) = (isBtrfs, isBtrfs, false);
        await FillAndThinAsync();
        _disk.OtherBytes = otherBytes;

        Assert.InRange(Compact(steps: 60), 0, segmentsMax * PerSegment / 4 * Footprint);
        Assert.InRange(Store.Stats().KeptHoleBytes + Store.Stats().ReclaimableBytes, 0, Footprint);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 3)]
    public async Task Uploads_should_stop_at_the_reserve_before_the_file_system_reports_them(bool isNamed, int preallocations)
    {
        _disk.IsNamed = isNamed;
        _disk.OtherBytes = isNamed ? DiskBytes / 2 : 0;

        await Assert.ThrowsAsync<StoreFullException>(async () =>
        {
            for (int number = 0; number < DiskBytes / Footprint; number++)
            {
                await Store.PutAsync(Key(number), Content(number, Bytes));
                if (number == 2 * PerSegment)
                    Store.CompactStep(1);
            }
        });

        Assert.InRange(_disk.HeldBytes + _disk.OtherBytes, DiskBytes * 90 / 100, DiskBytes * 97 / 100);
        Assert.InRange(_disk.Preallocations, preallocations, 2 * preallocations);
    }

    [Fact]
    public async Task Space_that_is_freed_but_not_reported_yet_should_count_as_reclaimable()
    {
        (_disk.IsNamed, _disk.KeepsHoles) = (true, false);
        await FillAsync();
        Compact(steps: 6);
        long free = Store.Stats().Disk.FreeBytes;
        for (int number = 0; number < PerSegment; number++)
            Store.Delete(Key(number));

        Assert.Equal(free, Store.Stats().Disk.FreeBytes);
        Assert.InRange(Store.Stats().ReclaimableBytes, PerSegment * Footprint, (PerSegment + 1) * Footprint);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task File_system_should_not_be_synced_without_need(bool isBtrfs)
    {
        (_disk.IsNamed, _disk.IsLate, _disk.KeepsHoles) = (isBtrfs, isBtrfs, false);
        await FillAndThinAsync();

        Compact(steps: 60);

        Assert.Equal(isBtrfs ? 1 : 0, _disk.Syncs);
    }

    private async Task FillAsync()
    {
        for (int number = 0; number < Shards; number++)
            await Store.PutAsync(Key(number), Content(number, Bytes));
    }

    private async Task FillAndThinAsync()
    {
        await FillAsync();
        foreach (int number in Enumerable.Range(0, Shards).Where(number => number % 4 != 0))
            Store.Delete(Key(number));
    }

    private void Restart()
    {
        Store.Dispose();
        _store = null;
        _disk.SyncFileSystem("/");
    }

    private long Compact(int steps) => Enumerable.Range(0, steps).Sum(_ =>
    {
        Store.RefreshSpace();
        return Store.CompactStep(1 << 20).CopiedBytes;
    });
}
