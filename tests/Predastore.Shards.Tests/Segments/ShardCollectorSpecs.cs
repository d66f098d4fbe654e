using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing;
using Predastore.Testing.Disk;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

public sealed class ShardCollectorSpecs : FolderSpecs
{
    private const int Frame = 263_680;

    private static readonly TimeSpan Limit = WaitLimit.Seconds(60);
    private static readonly byte[] Bytes = Content(1, 16 * Frame);

    private readonly FaultDisk _disk = new(new FileDisk());
    private readonly MemoryKvFactory _databases = new();
    private readonly DiskThreads _threads = new(7, TimeProvider.System);
    private WriteBuffers _buffers = new(16 << 20);

    private SegmentStoreOptions Options => new(Temp.Path, Cluster, 7, Uuid);

    [Theory]
    [InlineData(2, 1)]
    [InlineData(16, 4)]
    public async Task All_whole_pages_should_be_written_directly_a_mebibyte_at_a_time(int frames, int writes)
    {
        using SegmentStore store = SegmentStore.Open(_disk, _databases, Options);
        var calls = new List<DiskCallKind>();
        _disk.Fault = call =>
        {
            calls.Add(call.Kind);
            return null;
        };

        await PutAsync(store, Request(Key(1), frames * Frame), frames * Frame);

        int page = Environment.SystemPageSize, end = SegmentHeader.Bytes + ExtentHeader.Bytes + (frames * Frame);
        Assert.Equal(OperatingSystem.IsLinux() ? ((end / page) - 1) * page : 0, _disk.DirectBytes);
        Assert.Equal(writes, calls.Count(kind => kind == DiskCallKind.WriteDirect));
        AssertStored(store, 1, frames * Frame);
    }

    [Theory]
    [InlineData(false, 2, 16 << 20)]
    [InlineData(true, 1, 16 << 20)]
    [InlineData(true, 2, 0)]
    public async Task Switch_or_single_data_shard_or_spent_budget_should_use_the_page_cache(bool on, ushort k, int budget)
    {
        _buffers = new(budget);
        using SegmentStore store = SegmentStore.Open(_disk, _databases, Options with { DirectWrites = on });

        await PutAsync(store, Request(Key(1), 5 * Frame) with { K = k }, 5 * Frame);

        Assert.Equal(0, _disk.DirectBytes);
        AssertStored(store, 1, 5 * Frame);
    }

    [Fact]
    public async Task Interleaved_shards_should_be_read_beside_writes_and_after_an_index_rebuild()
    {
        _buffers = new(6 << 20);
        SegmentStoreOptions options = Options with { FirstStepBytes = 300_000, SegmentBytesMax = 5 << 20 };
        int[] sizes = [3_000_001, 2_200_000, 100, 4 * Frame, 70_000, 1_500_000, 0, 262_144];
        using (SegmentStore store = SegmentStore.Open(_disk, _databases, options))
        {
            await Task.WhenAll(sizes.Select(async (size, number) =>
            {
                long[] hints = [size, -1, size / 2];
                await PutAsync(store, Request(Key(size), hints[number % 3]), size);
                AssertStored(store, size, size);
            }));
        }

        Assert.Equal(new RebuildReport(sizes.Length, 0, 0, 0), SegmentStore.RebuildIndex(_disk, _databases, options));
        using SegmentStore rebuilt = SegmentStore.Open(_disk, _databases, options);
        Assert.All(sizes, size => AssertStored(rebuilt, size, size));
        Assert.Equal((OperatingSystem.IsLinux(), 0), (_disk.DirectBytes > 0, _buffers.UsedBytes));
    }

    [Fact]
    public async Task Shard_should_stay_aligned_when_it_continues_in_another_extent()
    {
        using SegmentStore store = SegmentStore.Open(_disk, _databases, Options with { ExtentBytesMax = 2 * Frame });

        await PutAsync(store, Request(Key(1)), Bytes.Length);

        Assert.Equal(OperatingSystem.IsLinux(), _disk.DirectBytes >= Bytes.Length - (16 * Environment.SystemPageSize));
        AssertStored(store, 1, Bytes.Length);
    }

    [Fact]
    public async Task Every_crash_point_should_leave_whole_shards_and_all_that_were_acknowledged()
    {
        SegmentStoreOptions options = Options with { MayReplayTail = () => true };
        for (int step = 0, acknowledged = 0; acknowledged < 2; step++)
        {
            var power = new CrashPoint();
            var (disk, databases) = (new MemoryDisk(power), new MemoryKvFactory(power));
            power.CrashAt(step);
            acknowledged = 0;
            Exception? crash = await Record.ExceptionAsync(async () =>
            {
                for (SegmentStore store = SegmentStore.Open(disk, databases, options); acknowledged < 2; acknowledged++)
                    await PutAsync(store, Request(Key(acknowledged), Frame), Frame);
            });
            Assert.True(crash is null or SimulatedCrashException, crash?.ToString());
            power.Restore();
            disk.Crash(new Random(step));
            databases.Crash(new Random(step));

            using SegmentStore reopened = SegmentStore.Open(disk, databases, options);
            for (int key = 0; key < acknowledged || reopened.Stat(Key(key)) is not null; key++)
                AssertStored(reopened, key, Frame);
        }
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 16)]
    public async Task Failed_direct_write_should_fail_its_shard_and_free_everything(bool full, int frames)
    {
        using SegmentStore store = SegmentStore.Open(_disk, _databases, Options);
        IOException fault = full ? new DiskFullException("full") : new IOException("bad");
        _disk.Fault = call => call.Kind == DiskCallKind.WriteDirect ? fault : null;

        await Assert.ThrowsAsync(
            full ? typeof(StoreFullException) : typeof(IOException), () => PutAsync(store, Request(Key(1)), frames * Frame));

        Assert.Equal((0, 0, 0), (store.Shards, store.Stats().Reservations, _buffers.UsedBytes));
    }

    [Fact]
    public async Task Hung_write_should_let_one_more_buffer_fill_and_keep_its_own()
    {
        using SegmentStore store = SegmentStore.Open(_disk, _databases, Options);
        using SemaphoreSlim began = new(0), mayEnd = new(0);
        _disk.Fault = call => call.Kind == DiskCallKind.WriteDirect && began.Release() == 0 && mayEnd.Wait(Limit)
            ? new IOException("late")
            : null;
        using ExtentWriter writer = store.Reserve(Request(Key(1)));
        var collector = new ShardCollector(writer, _threads, _buffers);

        await collector.WriteAsync(Bytes.AsMemory(0, 7 * Frame), default);
        Assert.True(await began.WaitAsync(Limit));
        Task blocked = collector.WriteAsync(Bytes, default).AsTask();
        long both = _buffers.UsedBytes;
        collector.Dispose();

        Assert.Equal((false, both / 2), (blocked.IsCompleted, _buffers.UsedBytes));
        mayEnd.Release();
        await Assert.ThrowsAsync<IOException>(() => blocked);
        Assert.Equal(0, _buffers.UsedBytes);
    }

    [Fact]
    public void Write_that_the_file_system_refuses_should_go_through_the_page_cache()
    {
        string path = Path.Combine(Temp.Path, "file");
        using (IDiskFile file = _disk.Open(path, DiskOpenMode.CreateNew))
            file.WriteDirect(1, [7, 8]);

        Assert.Equal([0, 7, 8], File.ReadAllBytes(path));
    }

    private static void AssertStored(SegmentStore store, int key, int length)
        => Assert.True(Bytes.AsSpan(0, length).SequenceEqual(store.Read(Key(key))), $"shard {key} differs");

    // Every other frame arrives in the collector's own buffer, as from another node.
    private async Task PutAsync(SegmentStore store, ExtentRequest request, int length)
    {
        using ExtentWriter writer = store.Reserve(request);
        using var collector = new ShardCollector(writer, _threads, _buffers);
        for (int at = 0; at < length; at += Frame)
        {
            Memory<byte> frame = Bytes.AsMemory(at, Math.Min(Frame, length - at));
            Memory<byte> room = at / Frame % 2 == 0 ? collector.GetBuffer() : default;
            await collector.WriteAsync(frame.TryCopyTo(room) ? room[..frame.Length] : frame, default);
        }

        await collector.FlushAsync(default);
        CommitResult result = store.Commit([new CommitRequest(writer.Id, length, 1) { Prepare = collector.Complete }])[0];
        Assert.Equal(CommitOutcome.Committed, result.Outcome);
    }
}
