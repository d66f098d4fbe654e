using Predastore.Actors.Metadata;
using Predastore.Actors.Rewind;
using static Predastore.Actors.Tests.Rewind.LeaderBench;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>The disk has room for 1,000 objects, and the last 50 are its reserve.</summary>
public sealed class EvictionSpecs : IDisposable
{
    private readonly LeaderBench _leader = new();

    public void Dispose() => _leader.Dispose();

    [Theory]
    [InlineData(5, 600, 190)]
    [InlineData(15, 1500, 90)]
    [Trait("Tier", "Full")]
    public async Task Steady_overwrites_should_never_meet_a_full_disk(int perSecond, int overwrites, int keptMin)
    {
        BucketRow bucket = _leader.Fill("b", 700);
        for (int put = 0; put < overwrites; put++)
        {
            await _leader.PassAsync(put % perSecond == 0 ? 1 : 0);
            _leader.Put(bucket, put % 700);
        }

        Assert.InRange(_leader.Kept(bucket).Count, keptMin - perSecond, 250);
    }

    [Theory]
    [InlineData(50)]
    [InlineData(85)]
    [InlineData(93)]
    [InlineData(97)]
    public async Task Deletion_should_evict_nothing_even_right_after_an_upload(int percentFull)
    {
        _leader.Replica.FileSystem = "hdd";
        _leader.Delete(_leader.Fill("earlier", 1), 1);
        await _leader.PassAsync(1);
        BucketRow bucket = _leader.Fill("b", 99);
        _leader.OtherFilesBytes = ((percentFull * 10) - 100) * Megabyte;
        _leader.Delete(bucket, 99);
        await _leader.PassAsync(100);
        Assert.Equal(99, _leader.Kept(bucket).Count);
    }

    // It lacks 1 more than its size, and the margin is 5.
    [Theory]
    [InlineData(10, false, true, 84)]
    [InlineData(10, true, false, 100)]
    [InlineData(150, false, false, 100)]
    public async Task Refused_upload_should_evict_what_it_needs_if_it_can_fit(int megabytes, bool locked, bool fits, int kept)
    {
        BucketRow bucket = _leader.Fill("b", 100);
        _leader.Set(bucket, 3600, locked);
        (_leader.OtherFilesBytes, _leader.Replica.FileSystem) = (851 * Megabyte, "hdd");
        var delete = new DeleteVersions { Bucket = "b" };
        delete.Items.AddRange(Enumerable.Range(0, 100).Select(key => new DeleteItem { Key = $"{key}" }));
        _leader.Run(new() { DeleteVersions = delete });

        Assert.Equal(fits, await _leader.WaitForRoomAsync(megabytes));
        await _leader.PassAsync(40);
        Assert.Equal(kept, _leader.Kept(bucket).Count);
    }

    [Fact]
    public async Task Other_program_should_get_room_from_the_largest_history_once_even_with_late_garbage_and_a_wrong_clock()
    {
        BucketRow small = _leader.Fill("small", 20), large = _leader.Fill("large", 100);
        _leader.Delete(small, 20);
        _leader.Delete(large, 100);
        await _leader.PassAsync(1);
        (_leader.OtherFilesBytes, _leader.GarbageLagSeconds, _leader.PeersAhead) = (875 * Megabyte, 1000, TimeSpan.FromDays(1));
        await _leader.PassAsync(100);
        _leader.Restart();
        await _leader.PassAsync(100);

        Assert.Equal((20, 50), (_leader.Kept(small).Count, _leader.Kept(large).Count));
        RewindTotals totals = _leader.Totals();
        Assert.Equal((1, "large"), (totals.EvictedBuckets, totals.ShortestBucket));
        Assert.InRange(totals.ShortestSeconds ?? 0, 198, 202);
    }

    [Theory]
    [InlineData(4, 45, 4)]
    [InlineData(6, 40, 4)]
    [InlineData(1, 0, 1)]
    public async Task Small_history_should_outlast_a_disk_that_others_have_filled(int deleted, int freeMegabytes, int kept)
    {
        BucketRow bucket = _leader.Fill("b", deleted);
        _leader.Delete(bucket, deleted);
        await _leader.PassAsync(1);
        _leader.OtherFilesBytes = _leader.FreeBytes - (freeMegabytes * Megabyte);
        await _leader.PassAsync(60);
        Assert.Equal(kept, _leader.Kept(bucket).Count);
    }

    [Fact]
    public async Task Busy_key_should_evict_nothing_while_there_is_room_and_only_itself_above_the_size_limit()
    {
        BucketRow bucket = _leader.Fill("b", 1);
        _leader.Delete(bucket, 1);
        for (int put = 0; put < 24; put++)
            _leader.Run(_leader.Bench.PutCommand(bucket, "dump", $"{put}", size: 100 * Megabyte));
        await _leader.PassAsync(40);
        Assert.Equal(24, _leader.Kept(bucket).Count);

        await LimitAsync(250 * Megabyte);
        Assert.Equal(["0", "dump", "dump"], _leader.Kept(bucket).Select(row => row.Version.Key));
        Assert.Equal("22", _leader.Kept(bucket)[^1].Version.Etag);
    }

    [Fact]
    public async Task Shared_data_should_count_once_and_be_evicted_with_all_its_rows()
    {
        BucketRow bucket = _leader.Fill("b", 1);
        for (int key = 0; key < 11; key++)
            Move(bucket, $"{key}", $"{key + 1}");
        await LimitAsync(Megabyte);
        Assert.Equal((11, 0), (_leader.Kept(bucket).Count, _leader.RowOf(bucket).Bytes));

        _leader.Bench.Delete("b", "11");
        var before = new RewindPoint { Bucket = "b", BeforeChange = _leader.Bench.Index };
        Assert.Equal(2 * Megabyte, _leader.RowOf(bucket).Bytes);
        await _leader.PassAsync(10);
        Assert.Equal((12, 0, 0UL), (_leader.RowOf(bucket).EvictedRows, _leader.RowOf(bucket).Bytes, _leader.Counters.DataRows));
        QueryResult read = _leader.Ask(new() { GetVersion = new() { Key = "11", At = before } });
        Assert.Equal((ResultCode.ResultOutsideWindow, null), (read.Code, read.Version));
        Assert.Contains("evicted", read.Message);
    }

    [Fact]
    public void Purge_should_follow_renames_and_name_copies_which_then_carry_the_size()
    {
        BucketRow bucket = _leader.Fill("b", 1);
        Move(bucket, "0", "upload.tmp");
        _leader.Run(new() { RenameKey = new() { Bucket = "b", Source = "upload.tmp", Destination = "passport.jpg" } });
        _leader.Bench.Delete("b", "passport.jpg");

        var purge = new PurgeRewind { BucketId = bucket.Id, Key = "passport.jpg" };
        RewindPage page = _leader.Run(new() { ChangeRewind = new() { Purge = purge } }).Rewind;
        Assert.Equal((2, 0, "b/0"), (page.FreedRows, page.FreedBytes, Assert.Single(page.SharingKeys)));
        Assert.Equal((1, 2 * Megabyte), (_leader.RowOf(bucket).Rows, _leader.RowOf(bucket).Bytes));
    }

    [Fact]
    public async Task Full_metadata_disk_should_lose_overwrites_once_and_keep_an_older_deletion()
    {
        BucketRow bucket = _leader.Fill("b", 2);
        _leader.Delete(bucket, 1);
        var before = new RewindPoint { Bucket = "b", BeforeChange = _leader.Bench.Index };
        for (int put = 0; put < 79; put++)
            _leader.Put(bucket, 1);
        (_leader.Replica.BytesTotal, _leader.Replica.BytesFree) = (1000 * 600, 15 * 600);
        Assert.True((await _leader.RefuseMetadataAsync()).IsRoomComing);
        await _leader.PassAsync(200);

        Assert.Equal(65, _leader.HistoryRows);
        Assert.Equal(ResultCode.ResultOutsideWindow, _leader.Ask(new() { GetVersion = new() { Key = "1", At = before } }).Code);
        Assert.Equal(1, Restore(new() { Bucket = "b" }, RestoreMode.Undelete).Counts.Restored);
    }

    [Theory]
    [InlineData(100, 20)]
    [InlineData(4500, 0)]
    [Trait("Tier", "Full")]
    public async Task Objects_that_a_restore_has_deleted_should_outlast_eviction_for_an_hour(int seconds, int kept)
    {
        BucketRow bucket = _leader.Fill("b", 20);
        ulong id = Restore(new() { Bucket = "b", BeforeChange = _leader.Bench.Index - 19 }, RestoreMode.Exact).Id;
        _leader.OtherFilesBytes = _leader.FreeBytes;
        await LimitAsync(Megabyte);
        await _leader.PassAsync(seconds);
        Assert.Equal(kept, _leader.Kept(bucket).Count);
        if (kept > 0)
            Assert.Equal(kept, Restore(new() { Bucket = "b", BeforeChange = id }, RestoreMode.Exact).Counts.Restored);
    }

    [Fact]
    public async Task Other_buckets_should_not_pay_for_what_a_restore_protects()
    {
        BucketRow other = _leader.Fill("other", 5);
        _leader.Delete(other, 5);
        _leader.Fill("b", 40);
        Restore(new() { Bucket = "b", BeforeChange = _leader.Bench.Index - 39 }, RestoreMode.Exact);
        await LimitAsync(20 * Megabyte);
        _leader.OtherFilesBytes = _leader.RoomBytes;
        Assert.False(await _leader.WaitForRoomAsync(30));
        Assert.Equal(5, _leader.Kept(other).Count);
    }

    [Fact]
    public async Task Upload_that_fitted_or_went_to_another_disk_should_evict_nothing()
    {
        BucketRow bucket = _leader.Fill("b", 50);
        _leader.Delete(bucket, 50);
        (_leader.OtherFilesBytes, _leader.RefusedBytes) = (870 * Megabyte, 40 * Megabyte);
        await _leader.PassAsync(10);
        _leader.Fill("new", 25);
        await _leader.PassAsync(10);
        Assert.Equal(50, _leader.Kept(bucket).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Noncurrent_versions_should_go_first_in_whichever_order_they_were_deleted(bool isNewestFirst)
    {
        BucketRow bucket = _leader.Bench.Bucket("b", Versioning.Enabled);
        foreach (string key in (string[])["a", "b", "c"])
        {
            VersionRow[] versions = [.. ((string[])["first", "second", "last"])
                .Select(etag => _leader.Run(_leader.Bench.PutCommand(bucket, key, etag, size: 2 * Megabyte)).Version)];
            foreach (VersionRow version in isNewestFirst ? Enumerable.Reverse(versions) : versions)
                _leader.Bench.Delete("b", key, VersionId.Format(version));
        }

        await LimitAsync(7 * Megabyte);
        Assert.Equal(["last", "last", "last"], _leader.Kept(bucket).Where(row => !row.IsLogOnly).Select(row => row.Version.Etag));
    }

    [Theory]
    [InlineData(Feature.Rewind)]
    [InlineData(Feature.RewindByNeed)]
    public async Task History_of_level_4_should_give_way_before_and_after_an_upgrade(uint level)
    {
        using var leader = new LeaderBench(level: Feature.Rewind);
        BucketRow bucket = leader.Fill("b", 50);
        leader.Delete(bucket, 50);
        leader.Run(new() { RaiseLevel = new() { Level = level } });
        leader.OtherFilesBytes = 900 * Megabyte;
        Assert.True(await leader.WaitForRoomAsync(10));
        Assert.Equal((35, 70 * Megabyte), (leader.Kept(bucket).Count, leader.RowOf(bucket).Bytes));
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

    private Task LimitAsync(long bytes)
    {
        _leader.Run(new() { ChangeRewind = new() { LimitBytes = bytes } });
        return _leader.PassAsync(10);
    }

    private RestoreRow Restore(RewindPoint point, RestoreMode mode)
        => _leader.Run(new() { ChangeRewind = new() { Restore = new() { Point = point, Mode = mode } } }).Rewind.Restores[0];

    private void Move(BucketRow bucket, string from, string to)
    {
        Position position = _leader.Ask(new() { GetVersion = new() { Bucket = bucket.Name, Key = from } }).Version.Position;
        var source = new CopySource { BucketId = bucket.Id, Key = from, Position = position };
        _leader.Run(new() { PutVersion = new() { Bucket = bucket.Name, Version = new() { Key = to }, Source = source } });
        _leader.Bench.Delete(bucket.Name, from);
    }
}
