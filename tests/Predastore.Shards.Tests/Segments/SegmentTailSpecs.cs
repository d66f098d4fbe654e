using Predastore.Shards.Disk;
using Predastore.Shards.Segments;
using Predastore.Testing.Disk;
using Xunit;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

/// <summary>Shards of up to 16 MiB cost one sync, and a store finds them again when a power cut has taken their rows.</summary>
public sealed class SegmentTailSpecs
{
    private const string Segment = "/d/segments/00000001.segment";
    private const int Bytes = 3000;

    private readonly MemoryDisk _disk = new();
    private readonly MemoryKvFactory _kv = new();
    private bool _mayReplay = true;
    private bool _mayReplayLarge;

    private SegmentStoreOptions Options
        => new("/d", Cluster, 7, Uuid) { MayReplayTail = () => _mayReplay, MayReplayLargeShards = () => _mayReplayLarge };

    [Theory]
    [InlineData(true, Bytes, true)]
    [InlineData(true, ReplayLimit.SmallBytes + 1, false)]
    [InlineData(false, Bytes, false)]
    public async Task Only_a_small_shard_of_an_upgraded_cluster_should_skip_the_sync_of_the_index(bool may, int bytes, bool skips)
    {
        _mayReplay = may;
        SegmentStore store = await OpenWithAsync(1);
        long before = _kv.Power.Steps;
        Assert.Equal(CommitOutcome.Committed, (await store.PutAsync(Key(9), Content(9, bytes))).Outcome);

        // The database in memory takes one step to write, and one to sync.
        Assert.Equal(skips ? 1 : 2, _kv.Power.Steps - before);
        Assert.Equal(Content(9, bytes), AfterPowerCut().Read(Key(9)));
    }

    [Theory]
    [InlineData(ReplayLimit.SmallBytes + 1, true, 1)]
    [InlineData(ReplayLimit.LargeBytes, false, 1)]
    [InlineData(ReplayLimit.LargeBytes + 1, false, 2)]
    public async Task Large_shard_should_cost_one_sync_up_to_the_limit(int bytes, bool hint, int syncs)
    {
        _mayReplayLarge = true;
        SegmentStore store = await OpenWithAsync(1);
        byte[] content = Content(9, bytes);

        Assert.Equal(syncs, CountSyncs(store, await store.WriteAsync(Key(9), content, hint, piece: 3 << 20), content));
        Assert.True(content.AsSpan().SequenceEqual(AfterPowerCut().Read(Key(9))));
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public async Task Shard_of_several_extents_should_cost_one_sync_only_from_level_4(bool mayReplayLarge, int syncs)
    {
        _mayReplayLarge = mayReplayLarge;
        SegmentStore store = await OpenWithSmallExtentsAsync();

        Assert.Equal(syncs, CountSyncs(store, await store.WriteAsync(Key(1), Content(1, Bytes)), Content(1, Bytes)));
        Assert.Equal(Content(1, Bytes), AfterPowerCut().Read(Key(1)));
    }

    [Theory]
    [InlineData(0, 512)]
    [InlineData(1, 0)]
    [InlineData(2, 512)]
    public async Task Shard_with_one_torn_extent_should_not_replace_the_attempt_before(int extent, int offset)
    {
        _mayReplayLarge = true;
        SegmentStore store = await OpenWithSmallExtentsAsync();
        await store.PutAsync(Key(0), Content(77, Bytes));
        using (ShardReader torn = store.TryOpenRead(Key(0))!)
            _disk.Overwrite(Segment, torn.Row.Extents[extent].Offset + offset, new byte[512]);

        Assert.Equal(Content(0, 100), AfterPowerCut().Read(Key(0)));
    }

    [Fact]
    public async Task Shard_that_continues_in_the_next_segment_should_survive_a_power_cut()
    {
        _mayReplayLarge = true;
        SegmentStore store = await OpenWithSmallExtentsAsync();
        await store.PutAsync(Key(1), Content(1, 20_000));

        Assert.Equal(Content(1, 20_000), AfterPowerCut().Read(Key(1)));
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden segment.</summary>
    [Fact]
    public async Task Segment_of_level_4_should_be_replayed()
    {
        _mayReplayLarge = true;
        SegmentStore store = await OpenWithSmallExtentsAsync();
        await store.PutAsync(Key(1), Content(1, Bytes));
        if (Environment.GetEnvironmentVariable("GOLDEN_LOGS") is { } folder)
        {
            using IDiskFile file = _disk.Open(Segment, DiskOpenMode.ReadOnly);
            byte[] bytes = new byte[file.Length];
            await file.ReadAsync(0, bytes);
            await File.WriteAllBytesAsync(Path.Combine(folder, "three-extents.segment"), bytes);
        }

        _disk.Overwrite(Segment, 0, Golden.Bytes("level-4/three-extents.segment"));

        Assert.Equal(Content(1, Bytes), AfterPowerCut().Read(Key(1)));
    }

    [Fact]
    public async Task Shards_should_come_back_in_their_order_and_deleted_ones_should_not()
    {
        SegmentStore store = await OpenWithAsync(4);
        store.Delete(Key(2));
        await store.PutAsync(Key(1), Content(77, Bytes));
        await store.PutAsync(Key(1), Content(78, Bytes));

        store = AfterPowerCut();

        Assert.Equal([Content(0, Bytes), Content(78, Bytes), null, Content(3, Bytes)], ReadAll(store, 4));
        await store.PutAsync(Key(1), Content(79, Bytes));
        Assert.Equal(Content(79, Bytes), store.Read(Key(1)));
    }

    [Fact]
    public async Task Header_without_its_bytes_should_not_replace_the_attempt_before()
    {
        SegmentStore store = await OpenWithAsync(1);
        await store.PutAsync(Key(0), Content(77, Bytes));
        using (ShardReader torn = store.TryOpenRead(Key(0))!)
            _disk.Overwrite(Segment, torn.Row.Extents[0].Offset + 1024, new byte[512]);

        Assert.Equal(Content(0, Bytes), AfterPowerCut().Read(Key(0)));
    }

    [Fact]
    public async Task Tail_that_cannot_be_read_should_cost_no_older_shard_and_ask_for_a_scrub()
    {
        await OpenWithAsync(3);
        _disk.Fault = call => call.Kind == DiskCallKind.Read ? new IOException("a bad sector") : null;

        SegmentStore store = AfterPowerCut();
        _disk.Fault = null;

        Assert.Equal(new OpenReport(1, 0, 0, 1, TailInDoubt: true), store.Opened);
        Assert.Equal(Content(0, Bytes), store.Read(Key(0)));
    }

    [Fact]
    public async Task Tail_that_cannot_be_synced_should_keep_its_shards_in_a_fenced_segment()
    {
        await OpenWithAsync(3);
        _disk.Fault = call => call.Kind == DiskCallKind.Sync ? new IOException("a bad disk") : null;

        SegmentStore store = AfterPowerCut();

        Assert.Equal(new OpenReport(3, 0, 0, 1, TailInDoubt: true), store.Opened);
    }

    [Fact]
    public async Task Shard_behind_the_window_should_move_the_mark()
    {
        SegmentStore store = SegmentStore.Open(_disk, _kv, Options with { FirstStepBytes = TailMark.WindowBytes });
        await store.PutAsync(Key(0), Content(0, Bytes));
        using ExtentWriter gap = store.Reserve(Request(Key(9)));
        await store.PutAsync(Key(1), Content(1, Bytes));
        await store.PutAsync(Key(2), Content(2, Bytes));

        Assert.Equal([Content(0, Bytes), Content(1, Bytes), Content(2, Bytes)], ReadAll(AfterPowerCut(), 3));
    }

    [Fact]
    public void Formats_should_stay_as_they_are()
    {
        var golden = Golden.Text("segments-level-3.txt").Select(line => line.Split(' '))
            .ToDictionary(words => words[0], words => Convert.FromHexString(words[1]));
        var mark = new TailMark(0x1234, 0x200, 77);
        Assert.Equal(golden["tail-key"], TailMark.Key.ToArray());
        Assert.Equal(golden["tail-value"], mark.Value());
        Assert.Equal(mark, TailMark.Decode(golden["tail-value"]));

        Assert.True(ExtentHeader.TryDecode(golden["extent-header"], out ExtentHeader header));
        Assert.Equal(0xA1B2C3D4, header.BytesCrc);
        byte[] bytes = new byte[ExtentHeader.Bytes];
        header.Encode(bytes);
        Assert.Equal(golden["extent-header"], bytes);
    }

    private static IEnumerable<byte[]?> ReadAll(SegmentStore store, int keys)
        => Enumerable.Range(0, keys).Select(key => store.Read(Key(key)));

    private async Task<SegmentStore> OpenWithAsync(int shards)
    {
        SegmentStore store = SegmentStore.Open(_disk, _kv, Options);
        for (int key = 0; key < shards; key++)
            Assert.Equal(CommitOutcome.Committed, (await store.PutAsync(Key(key), Content(key, Bytes))).Outcome);
        return store;
    }

    private async Task<SegmentStore> OpenWithSmallExtentsAsync()
    {
        SegmentStore store = SegmentStore.Open(_disk, _kv, Options with { ExtentBytesMax = 1024, SegmentBytesMax = 16 << 10 });
        await store.PutAsync(Key(0), Content(0, 100));
        return store;
    }

    // Of the segments and of the index together.
    private long CountSyncs(SegmentStore store, ExtentWriter writer, byte[] content)
    {
        (long syncs, long steps) = (0, _kv.Power.Steps);
        _disk.Fault = call =>
        {
            syncs += call.Kind == DiskCallKind.Sync ? 1 : 0;
            return null;
        };
        Assert.Equal(CommitOutcome.Committed, store.Commit(writer, content).Outcome);
        return syncs + (_kv.Power.Steps - steps - 1);
    }

    private SegmentStore AfterPowerCut()
    {
        _kv.Crash(new Worst());
        return SegmentStore.Open(_disk, _kv, Options);
    }

    // Lets the index lose all that it has not synced.
    private sealed class Worst : Random
    {
        public override int Next(int maxValue) => 0;
    }
}
