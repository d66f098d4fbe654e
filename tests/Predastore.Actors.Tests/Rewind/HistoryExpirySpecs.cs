using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>What frees history, and what a lock prevents.</summary>
public sealed class HistoryExpirySpecs : HistoryBench
{
    private readonly BucketRow _bucket;
    private readonly RewindPoint _before;

    public HistoryExpirySpecs()
    {
        _bucket = Bench.Bucket();
        Put(_bucket, "a=1 ab=1");
        _before = Now(_bucket);
        DeleteAllVersions();
    }

    [Fact]
    public void Deleted_bucket_should_last_one_window_and_then_leave_no_row()
    {
        DeleteBucket();
        Wait(59);
        Assert.Equal("a=1 ab=1", Objects(_before));
        Wait(2);
        Assert.Equal(2, Bench.Garbage().Count);
        Assert.Equal(ResultCode.ResultNoSuchBucket, Bench.Ask(new() { GetBucket = new() { Id = _bucket.Id } }).Code);
        Assert.Null(Ask(new()).Rewind.OldestMark);
    }

    [Fact]
    public void Copy_onto_itself_should_not_count_towards_an_eviction()
    {
        Put(_bucket, "copied=1");
        long bytes = StateOf(_bucket).Bytes;
        Command copy = Bench.PutCommand(_bucket, "copied", "1");
        copy.PutVersion.Source =
            new() { BucketId = _bucket.Id, Key = "copied", Position = Bench.Get("b", "copied").Version.Position };
        Run(copy);
        Assert.Equal(bytes, StateOf(_bucket).Bytes);

        Put(_bucket, "copied=2");
        Assert.Equal(bytes + 100, StateOf(_bucket).Bytes);
        WriteGoldenLog("rewind-shared-data");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(365)]
    public void Clock_ahead_should_age_the_history_at_most_twice_as_fast(int days)
    {
        Bench.NowMs += days * TimeSpan.MillisecondsPerDay;
        Wait(29);
        Assert.Equal("a=1 ab=1", Objects(_before));
        Wait(1);
        Assert.Equal(0, StateOf(_bucket).Rows);
    }

    [Fact]
    public void Corrected_clock_should_name_new_changes_again_and_expire_what_was_dated_in_the_future()
    {
        Bench.NowMs += 365 * TimeSpan.MillisecondsPerDay;
        Put(_bucket, "a=2 a=3");
        Bench.NowMs -= 365 * TimeSpan.MillisecondsPerDay;
        Wait(1);
        RewindPoint corrected = Now(_bucket);
        Put(_bucket, "a=4");
        Assert.Equal(("a=1 ab=1", "a=3"), (Objects(_before), Objects(corrected)));
        Wait(140);
        Assert.Equal(0, StateOf(_bucket).Rows);
    }

    [Fact]
    public void Time_whose_mark_a_slow_clock_has_erased_should_be_refused_and_its_change_number_still_work()
    {
        Bench.NowMs -= 480_000;
        Wait(1);
        Bench.NowMs += 480_000;
        Change(new() { Mark = true });
        Assert.Contains("--before-change", Ask(new() { Resolve = _before }).Message);
        ulong change = Ask(new() { Log = new() { BucketId = _bucket.Id } }).Rewind.Log[^1].Until;
        Assert.Equal("a=1 ab=1", Objects(new RewindPoint { Bucket = "b", BeforeChange = change }));
    }

    [Fact]
    public void Eviction_should_free_the_oldest_row_and_refuse_the_times_that_need_it()
    {
        Assert.Equal(StateOf(_bucket).Weight, StateOf(_bucket).PeakBytes);
        Evict(_bucket, 1);
        Assert.Equal((1, Bench.NowMs), (StateOf(_bucket).Rows, StateOf(_bucket).EvictedMs));
        Assert.Equal(ResultCode.ResultOutsideWindow, Ask(new() { Resolve = _before }).Code);
    }

    [Fact]
    public void Purge_should_erase_one_key_or_the_whole_deleted_bucket()
    {
        Change(new() { Purge = new() { BucketId = _bucket.Id, Key = "a" } });
        Assert.Equal("ab=1", Objects(_before));
        PutMany(_bucket, 600, "1");
        DeleteBucket();
        RewindPage first = Change(new() { Purge = new() { BucketId = _bucket.Id } }).Rewind;
        Assert.Empty(Change(new() { Purge = new() { BucketId = _bucket.Id, After = first.Next } }).Rewind.Next);
        Assert.Equal((0ul, ResultCode.ResultNoSuchBucket), (Bench.Counters().DataRows, Ask(new() { Resolve = _before }).Code));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Lock_should_refuse_purge_and_eviction_and_delay_its_own_end_by_one_window(bool isDefault)
    {
        SetWindow(isDefault ? 0 : _bucket.Id, Window, locked: true);
        SetWindow(isDefault ? 0 : _bucket.Id, 0);
        Wait(59);
        Change(new() { Purge = new() { BucketId = _bucket.Id } }, ResultCode.ResultObjectLocked);
        Evict(_bucket, long.MaxValue);
        Assert.Equal("a=1 ab=1", Objects(_before));
        Wait(1);
        Assert.Equal(new RewindSetting(), StateOf(_bucket).Setting);
    }

    [Fact]
    public void Locking_again_should_cancel_a_pending_unlock_and_only_the_override_should_skip_the_delay()
    {
        SetWindow(_bucket.Id, Window, locked: true);
        SetWindow(_bucket.Id, Window);
        SetWindow(_bucket.Id, Window, locked: true);
        Wait(61);
        Assert.True(StateOf(_bucket).Setting.Locked);
        Change(new() { Set = new() { BucketId = _bucket.Id, OverrideLock = true } });
        Assert.False(StateOf(_bucket).Setting.Locked);
    }

    [Fact]
    public void Rewind_turned_off_and_on_again_should_not_show_the_unrecorded_time()
    {
        SetWindow(0, 0);
        Put(_bucket, "a=2");
        RewindPoint unrecorded = Now(_bucket);
        Put(_bucket, "a=3");
        Assert.Single(Bench.Garbage());
        SetWindow(0, Window);
        Assert.Equal(ResultCode.ResultOutsideWindow, Ask(new() { Resolve = unrecorded }).Code);
    }
}
