using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using Xunit;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

/// <summary>A store calls its disk no more than it must to take room and to give it back.</summary>
public sealed class SegmentHoleSpecs
{
    private const int Bytes = (64 << 10) - ExtentHeader.Bytes, PerSegment = 8;

    private static readonly SegmentStoreOptions Options = new("/d", Cluster, 7, Uuid)
    {
        SegmentBytesMax = (PerSegment * (64 << 10)) + SegmentHeader.Bytes,
        SparseSegmentsMax = 2,
        PunchesWait = true,
        ExtentBytesMax = 64 << 10,
        FirstStepBytes = 64 << 10,
        StepBytesMax = 64 << 10,
    };

    private readonly MemoryDisk _disk = new();
    private readonly MemoryKvFactory _indexes = new();
    private readonly List<DiskCallKind> _calls = [];

    [Theory]
    [InlineData(2, false, 0)]
    [InlineData(1, false, 2)]
    [InlineData(2, true, 2)]
    public async Task Compaction_should_copy_around_holes_only_to_save_files_or_space(int sparseMax, bool punchFails, int copied)
    {
        using SegmentStore store = await OpenWithAsync(Options with { SparseSegmentsMax = sparseMax }, PerSegment + 1);
        _disk.Fault = call => punchFails && call.Kind == DiskCallKind.PunchHole ? new IOException("no holes") : null;
        foreach (int number in Enumerable.Range(1, PerSegment - 2))
            store.Delete(Key(number));

        Assert.Equal(copied * (64L << 10), store.CompactStep(1 << 20).CopiedBytes);
        Assert.Equal(Content(0, Bytes), store.Read(Key(0)));
        Assert.Equal(Content(PerSegment - 1, Bytes), store.Read(Key(PerSegment - 1)));
        Assert.InRange(store.Stats().DeadBytes, 0, 8 << 10);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    public async Task Restart_should_compact_only_dead_space_that_is_not_a_hole(bool unpunched, int copied)
    {
        using (SegmentStore first = await OpenWithAsync(Options with { PunchesWait = unpunched }, PerSegment))
        {
            foreach (int number in Enumerable.Range(1, PerSegment - 2))
                first.Delete(Key(number));
        }

        using SegmentStore store = await OpenWithAsync(Options, 0);
        Assert.Equal(copied * (64L << 10), store.CompactStep(1 << 20).CopiedBytes);

        // Each hole leaves a partial block.
        Assert.InRange(store.Stats().DeadBytes, 0, PerSegment * 4096);
    }

    [Fact]
    public async Task Small_deleted_shards_should_give_their_space_back_when_the_disk_fills_up()
    {
        const int Small = 12 << 10, Shards = 400;
        SegmentStoreOptions options = Options with { SegmentBytesMax = 104 << 10, SparseSegmentsMax = 256, PreallocateBytes = 0 };
        using SegmentStore store = await OpenWithAsync(options, Shards, Small);
        for (int number = 0; number < Shards; number += 4)
            store.Delete(Key(number));
        Assert.Equal(0, store.CompactStep(1 << 20).CopiedBytes);
        _disk.CapacityBytes = _disk.UsedBytes("/") * 105 / 100;
        Assert.Equal(SpaceState.Full, store.RefreshSpace());

        int added = 0;
        for (int step = 0; step < Shards / 2; step++)
        {
            store.CompactStep(1 << 20);
            if (SpaceBudget.Of(_disk, "/").Allows(SpaceUse.Shards, 2 * Small))
                await store.PutAsync(Key(Shards + added), Content(added++, Small));
        }

        Assert.InRange(added, Shards / 5, Shards / 3);
        Assert.Equal(Content(1, Small), store.Read(Key(1)));
    }

    [Fact]
    public async Task Deleted_neighbours_should_share_one_punch()
    {
        using SegmentStore store = await OpenWithAsync(Options, PerSegment);
        Watch();
        foreach (int number in new[] { 3, 1, 6, 2 })
            store.Delete(Key(number));
        Assert.NotNull(store.Read(Key(0)));
        Assert.DoesNotContain(DiskCallKind.PunchHole, _calls);

        store.CompactStep(1 << 20);

        Assert.Equal(2, _calls.Count(kind => kind == DiskCallKind.PunchHole));
        Assert.All([0, 4, 5, 7], number => Assert.Equal(Content(number, Bytes), store.Read(Key(number))));
    }

    // A scrub keeps a reader open nearly all the time.
    [Fact]
    public async Task Reader_of_another_shard_should_neither_delay_holes_nor_cause_a_compaction()
    {
        using SegmentStore store = await OpenWithAsync(Options, PerSegment + 1);
        using ShardReader before = store.TryOpenRead(Key(0))!, after = store.TryOpenRead(Key(PerSegment - 1))!;
        foreach (int number in Enumerable.Range(1, PerSegment - 2))
            store.Delete(Key(number));

        Assert.Equal(0, store.CompactStep(1 << 20).CopiedBytes);
        Assert.InRange(store.Stats().DeadBytes, 0, 8 << 10);
        Assert.Equal(Content(0, Bytes), ReadAll(before));
        Assert.Equal(Content(PerSegment - 1, Bytes), ReadAll(after));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hole_should_wait_for_the_last_reader_of_its_own_shard(bool postponed)
    {
        const int TwoExtents = 100 << 10;
        using SegmentStore store = await OpenWithAsync(Options with { PunchesWait = postponed }, 2);
        await store.PutAsync(Key(2), Content(2, TwoExtents));
        await store.PutAsync(Key(3), Content(3, Bytes));
        using ExtentWriter? preventsCompaction = store.TryReserveAtOnce(Request(Key(4), Bytes));
        using ShardReader other = store.TryOpenRead(Key(0))!, last = store.TryOpenRead(Key(2))!;
        using (store.TryOpenRead(Key(2)))
        {
            store.Delete(Key(1));
            store.Delete(Key(2));
            store.CompactStep(1 << 20);
        }

        Assert.Equal(Content(3, Bytes), store.Read(Key(3)));
        Assert.Equal(Content(2, TwoExtents), ReadAll(last));
        Assert.InRange(store.Stats().ReclaimableBytes, TwoExtents, TwoExtents + (8 << 10));
        last.Dispose();
        Assert.Equal(0, store.Stats().ReclaimableBytes);
        Assert.InRange(store.Stats().DeadBytes, 0, Bytes + (16 << 10));
    }

    [Theory]
    [InlineData(1, true, 1)]
    [InlineData(1, false, 0)]
    [InlineData(6, false, 6)]
    public async Task Only_space_that_will_be_freed_should_count_as_reclaimable(int deleted, bool punches, int reclaimable)
    {
        using SegmentStore store = await OpenWithAsync(Options with { PunchBytesMin = punches ? 1 : 1 << 20 }, PerSegment + 1);
        foreach (int number in Enumerable.Range(1, deleted))
            store.Delete(Key(number));
        Assert.Equal(reclaimable * (64L << 10), store.Stats().ReclaimableBytes);

        store.CompactStep(1 << 20);
        Assert.Equal(0, store.Stats().ReclaimableBytes);
    }

    [Fact]
    public async Task Reservation_at_once_should_never_call_the_disk()
    {
        using SegmentStore store = await OpenWithAsync(Options, PerSegment - 1);
        Watch();

        using ExtentWriter? last = store.TryReserveAtOnce(Request(Key(20), Bytes));

        Assert.NotNull(last);
        Assert.Null(store.TryReserveAtOnce(Request(Key(21), Bytes)));
        Assert.Empty(_calls);
    }

    private static byte[] ReadAll(ShardReader reader)
    {
        var bytes = new byte[reader.Length];
        return bytes[..reader.Read(0, bytes)];
    }

    private void Watch() => _disk.Fault = call =>
    {
        _calls.Add(call.Kind);
        return null;
    };

    private async Task<SegmentStore> OpenWithAsync(SegmentStoreOptions options, int shards, int bytes = Bytes)
    {
        var store = SegmentStore.Open(_disk, _indexes, options);
        for (int number = 0; number < shards; number++)
            Assert.Equal(CommitOutcome.Committed, (await store.PutAsync(Key(number), Content(number, bytes))).Outcome);
        return store;
    }
}
