using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>What a restore writes, in each mode and versioning state.</summary>
public sealed class HistoryRestoreSpecs : HistoryBench
{
    public static TheoryData<Versioning, RestoreMode> Cases()
    {
        var cases = new TheoryData<Versioning, RestoreMode>();
        foreach (Versioning versioning in Enum.GetValues<Versioning>())
            Array.ForEach(Enum.GetValues<RestoreMode>(), mode => cases.Add(versioning, mode));
        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Restore_should_follow_its_mode_change_nothing_twice_and_be_undoable(Versioning versioning, RestoreMode mode)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "changed=1 deleted=1 earlier=1 same=1");
        Bench.Delete("b", "earlier");
        var request = new StartRestore { Point = Now(bucket), Mode = mode };
        Put(bucket, "changed=2 deleted=2 new=1");
        Bench.Delete("b", "deleted");

        RestoreRow job = Restore(request);
        string expected = mode switch
        {
            RestoreMode.KeepNew => "changed=1 deleted=1 new=1 same=1",
            RestoreMode.Exact => "changed=1 deleted=1 same=1",
            _ => "changed=2 deleted=2 new=1 same=1",
        };
        Assert.Equal(expected, Objects());
        Assert.Equal(new RestoreCounts(), new RestoreCounts(Restore(request).Counts) { Keys = 0 });
        Restore(new() { Point = new() { Bucket = "b", BeforeChange = job.Id }, Mode = RestoreMode.Exact });
        Assert.Equal("changed=2 new=1 same=1", Objects());
    }

    [Theory]
    [InlineData(RestoreMode.KeepNew)]
    [InlineData(RestoreMode.Undelete)]
    public void Deleted_bucket_should_come_back_with_all_version_ids_and_delete_markers(RestoreMode mode)
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=0");
        Bench.Versions("b", Versioning.Enabled);
        Put(bucket, "hidden=1 " + string.Join(' ', Enumerable.Range(1, 1100).Select(number => $"a={number}")));
        Bench.Delete("b", "hidden");
        (List<(string, string)> ids, RewindPoint point) = (VersionIds(), Now(bucket));
        DeleteBucket();

        Restore(new() { Point = point, Mode = mode });
        Assert.Equal(ids, VersionIds());
        Assert.Equal(("a=1100", 1ul), (Objects(), Bench.Counters().Buckets));
    }

    [Fact]
    public void Delete_marker_below_a_restored_version_should_come_back()
    {
        BucketRow bucket = Bench.Bucket(versioning: Versioning.Enabled);
        Put(bucket, "a=1");
        Bench.Delete("b", "a");
        Put(bucket, "a=2");
        (List<(string Key, string Id)> ids, RewindPoint point) = (VersionIds(), Now(bucket));
        ids[..2].ForEach(one => Bench.Delete("b", one.Key, one.Id));
        Restore(new() { Point = point });
        Assert.Equal(ids, VersionIds());
    }

    [Theory]
    [InlineData(RestoreMode.KeepNew, false)]
    [InlineData(RestoreMode.Exact, false)]
    [InlineData(RestoreMode.Undelete, false)]
    [InlineData(RestoreMode.KeepNew, true)]
    public void Restore_in_a_suspended_bucket_should_keep_a_noncurrent_null_version(RestoreMode mode, bool isNullDeleted)
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=null hidden=null");
        Bench.Versions("b", Versioning.Enabled);
        Put(bucket, "a=1");
        Bench.Delete("b", "hidden");
        RewindPoint point = Now(bucket);
        Bench.Delete("b", "a");
        Put(bucket, "hidden=2");
        Bench.Versions("b", Versioning.Suspended);
        if (isNullDeleted)
            Bench.Delete("b", "a", "null");

        Restore(new() { Point = point, Mode = mode });
        Assert.Equal(mode == RestoreMode.Exact ? "a=1" : "a=1 hidden=2", Objects());
        Assert.All(["a", "hidden"], key => Assert.Equal("null", Bench.Get("b", key, "null").Version?.Etag));
        if (mode == RestoreMode.Exact)
            WriteGoldenLog("rewind-suspended");
    }

    [Theory]
    [InlineData(Versioning.Off)]
    [InlineData(Versioning.Enabled)]
    public void Restore_should_skip_objects_that_were_written_after_its_plan(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "changed=1 changed-later=1 deleted-later=1");
        RewindPoint point = Now(bucket);
        Put(bucket, "changed=2 new=1");
        ulong planned = Ask(new() { Plan = new() { Request = new() { Point = point } } }).Rewind.Restores[0].Id;
        Put(bucket, "changed-later=2 new-later=1");
        Bench.Delete("b", "deleted-later");

        RestoreRow job = Restore(new() { Point = point, Mode = RestoreMode.Exact, PlannedIndex = planned });
        Assert.Equal("changed=1 changed-later=2 deleted-later=1 new-later=1", Objects());
        Assert.Equal(["changed-later", "new-later"], job.Counts.SkippedKeys);
        if (versioning == Versioning.Enabled)
            WriteGoldenLog("rewind-planned");
    }

    [Fact]
    public void Restore_should_touch_only_its_prefix_or_its_keys()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1 ab=1 d/x=1 d0=1");
        RewindPoint point = Now(bucket);
        DeleteAllVersions();
        Restore(new() { Point = point, Prefix = "d/" });
        Restore(new() { Point = point, Keys = { "a" } });
        Assert.Equal("a=1 d/x=1", Objects());
    }

    [Fact]
    public void Running_restore_should_hold_its_history_and_skip_what_clients_change()
    {
        BucketRow bucket = Bench.Bucket();
        PutMany(bucket, 450, "1");
        var request = new StartRestore { Point = Now(bucket) };
        PutMany(bucket, 450, "2");
        RestoreRow job = Start(request);
        Put(bucket, "k0300=3");
        Bench.Delete("b", "k0400");
        Change(new() { Restore = request }, ResultCode.ResultInvalidState);
        Change(new() { Purge = new() { BucketId = bucket.Id } }, ResultCode.ResultInvalidState);
        Evict(bucket, long.MaxValue);
        Wait(61);

        RestoreCounts counts = Finish(job).Counts;
        Assert.Equal(["k0300", "k0400"], counts.SkippedKeys);
        Assert.Equal((448, "3"), (counts.Restored, Bench.Get("b", "k0300").Version.Etag));
    }

    [Fact]
    public void Clone_should_be_complete_after_a_cancellation_and_outlive_its_source()
    {
        BucketRow bucket = Bench.Bucket();
        PutMany(bucket, 450, "1");
        (string before, var request) = (Objects(), new StartRestore { Point = Now(bucket), To = "c" });
        Put(bucket, "k0001=2");
        Change(new() { Stop = new() { Id = Start(request).Id, Error = "cancelled" } });
        RestoreRow job = Start(request);
        DeleteBucket();
        Finish(job);
        Wait(61);

        Assert.Equal((before, 450ul), (Objects("c"), Bench.Counters().DataRows));
        RestoreRow second = Restore(new() { Point = new() { Bucket = "c", BeforeChange = Bench.Index }, To = "d" });
        Assert.Equal([job.TargetId, second.TargetId], Bench.Get("d", "k0449", data: true).Data.Keys.Select(key => key.BucketId));
    }

    [Fact]
    public void Deleted_bucket_whose_name_is_taken_should_need_another_name()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        RewindPoint point = Now(bucket);
        DeleteBucket();
        Put(Bench.Bucket(), "a=other");
        Change(new() { Restore = new() { Point = point } }, ResultCode.ResultBucketExists);
        Restore(new() { Point = point, To = "c" });
        Assert.Equal(("a=other", "a=1"), (Objects(), Objects("c")));
    }
}
