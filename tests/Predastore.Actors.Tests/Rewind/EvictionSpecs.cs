using Predastore.Actors.Metadata;
using Predastore.Actors.Rewind;
using static Predastore.Actors.Tests.Rewind.LeaderBench;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>The disk has room for 1,000 objects.</summary>
public sealed class EvictionSpecs : IDisposable
{
    private readonly LeaderBench _leader = new();

    public void Dispose() => _leader.Dispose();

    // Without rewind, the disk and its garbage collection take up to 25 objects a second.
    [Theory]
    [InlineData(5, 1000, 280)]
    [InlineData(20, 5000, 0)]
    [Trait("Tier", "CI")]
    public async Task Overwrites_of_a_half_full_disk_should_never_fill_it(int perSecond, int overwrites, int keptMin)
    {
        BucketRow bucket = _leader.Fill("b", 500);
        for (int put = 0; put < overwrites; put++)
        {
            await _leader.PassAsync(put % perSecond == 0 ? 1 : 0);
            _leader.Put(bucket, put % 500);
        }

        Assert.InRange(_leader.HistoryRows, keptMin, 310);
    }

    [Fact]
    public async Task Late_garbage_collection_should_cost_no_more_history_even_with_a_new_leader_and_a_wrong_clock()
    {
        BucketRow small = _leader.Fill("small", 50), large = _leader.Fill("large", 400);
        _leader.Delete(small, 50);
        _leader.Delete(large, 400);
        (_leader.OtherFilesBytes, _leader.GarbageLagSeconds, _leader.PeersAhead) = (450 * Megabyte, 1000, TimeSpan.FromDays(1));
        await _leader.PassAsync(100);
        _leader.Restart();
        await _leader.PassAsync(100);

        Assert.Equal((50, 300), (_leader.RowOf(small).Rows, _leader.RowOf(large).Rows));
        RewindTotals totals = _leader.Totals();
        Assert.Equal((1, "large"), (totals.EvictedBuckets, totals.ShortestBucket));
        Assert.InRange(totals.ShortestSeconds ?? 0, 198, 200);
    }

    [Theory]
    [InlineData(0, 700, 700)]
    [InlineData(850, 15, 15)]
    [InlineData(850, 60, 20)]
    public async Task Wiped_bucket_should_be_kept_if_there_is_room_or_it_is_small(int otherMegabytes, int objects, int kept)
    {
        _leader.OtherFilesBytes = otherMegabytes * Megabyte;
        await _leader.PassAsync(1);
        BucketRow bucket = _leader.Fill("b", objects);
        await _leader.PassAsync(1);
        _leader.Delete(bucket, objects);
        await _leader.PassAsync(100);
        Assert.Equal(kept, _leader.HistoryRows);
    }

    [Theory]
    [InlineData(30, false, 79)]
    [InlineData(400, false, 200)]
    [InlineData(400, true, 49)]
    public async Task Deleting_should_free_a_full_disk_unless_the_history_is_locked(int deleted, bool locked, int freeMegabytes)
    {
        BucketRow bucket = _leader.Fill("b", 400);
        _leader.Set(bucket, 3600, locked);
        (_leader.OtherFilesBytes, _leader.Replica.FileSystem) = (551 * Megabyte, "hdd");
        _leader.Delete(bucket, deleted);
        await _leader.PassAsync(20);
        Assert.Equal(freeMegabytes * Megabyte, _leader.FreeBytes);
        Assert.Equal(locked, _leader.Proposed.TrueForAll(change => change.Expire is null));
    }

    [Fact]
    public async Task Tiny_history_should_outlast_a_disk_that_others_have_filled()
    {
        _leader.Delete(_leader.Fill("b", 1), 1);
        _leader.OtherFilesBytes = _leader.FreeBytes;
        await _leader.PassAsync(40);
        Assert.Equal(1, _leader.HistoryRows);
    }

    [Fact]
    public async Task Short_metadata_disk_should_evict_once_and_wait_for_compaction()
    {
        _leader.Delete(_leader.Fill("b", 700), 700);
        (_leader.Replica.BytesTotal, _leader.Replica.BytesFree) = (1000 * 600, 100 * 600);
        await _leader.PassAsync(200);
        Assert.Equal(600, _leader.HistoryRows);
    }

    [Fact]
    public async Task Scratch_bucket_should_keep_one_gibibyte()
    {
        BucketRow bucket = _leader.Fill("b", 1);
        _leader.OtherFilesBytes = -DiskBytes;
        for (int put = 0; put < 1100; put++)
            _leader.Put(bucket, 0);
        await _leader.PassAsync(1);
        Assert.InRange(_leader.RowOf(bucket).Weight, (1L << 30) - (3 * Megabyte), 1L << 30);
    }

    [Fact]
    public async Task Restore_and_its_undo_should_not_evict_the_originals()
    {
        BucketRow bucket = _leader.Bench.Bucket();
        foreach (string etag in (string[])["original", "damaged"])
            _leader.Run(_leader.Bench.PutCommand(bucket, "0", etag, size: 600 * Megabyte));
        _leader.Delete(bucket, 1);
        Restore(new() { Point = new() { Bucket = "b" }, Mode = RestoreMode.Undelete });
        Restore(new() { Point = new() { Bucket = "b", BeforeChange = _leader.Bench.Index }, Mode = RestoreMode.Exact });
        await _leader.PassAsync(10);
        Assert.Equal(3, _leader.HistoryRows);

        void Restore(StartRestore restore) => _leader.Run(new() { ChangeRewind = new() { Restore = restore } });
    }

    [Fact]
    public void Garbage_that_waits_for_another_disk_should_not_count_as_space_to_come()
    {
        _leader.Set(_leader.Bench.Bucket(), 0);
        _leader.Delete(_leader.Fill("b", 10), 8);
        GarbageSize garbage = _leader.Ask(new Query { MeasureGarbage = new() }).GarbageSize;
        var disk = new Actors.Client.StorageReport
        {
            Id = 1,
            BytesTotal = DiskBytes,
            Shards = 4,
            BytesLive = 4 * Megabyte,
            BytesReclaimable = 7,
        };
        QueryResult cluster = _leader.Ask(new() { GetCluster = new() });
        Volume[] volumes = Volume.Of([new() { Storages = { disk } }], cluster, garbage, default);
        Assert.Equal((2 * Megabyte) + 7, Assert.Single(volumes).PendingBytes);
    }
}
