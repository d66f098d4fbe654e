using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Retention under a clock that jumps, in a bucket with a compliance default of 30 days.</summary>
public sealed class ClockRecordSpecs : BenchSpecs
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    private readonly BucketRow _bucket;

    public ClockRecordSpecs()
    {
        _bucket = _bench.Bucket(objectLock: true);
        var rule = new DefaultRetention { Mode = LockMode.LockCompliance, Days = 30 };
        _bench.Must(new() { UpdateBucket = new() { Name = "b", SetDefaultRetention = true, DefaultRetention = rule } });
        _bench.Must(new() { RaiseLevel = new() { Level = 2 } });
        _bench.Must(new() { RaiseLevel = new() { Level = 3, Origin = 7 } });
    }

    [Theory]
    [InlineData(false, 395)]
    [InlineData(true, 30)]
    public void Version_from_the_future_should_lengthen_the_next_lock_only_below_level_4(bool raised, long days)
    {
        if (raised)
            Raise();
        PutAt(365);
        Assert.Equal(Bench.Start + (days * Day), PutAt(0).Retention.UntilMs);
    }

    [Fact]
    public void Version_that_is_written_under_a_clock_behind_should_keep_its_whole_retention()
    {
        Raise();
        RecordAt(-365);
        VersionRow version = PutAt(-365);
        Assert.Equal((Bench.Start, ResultCode.ResultObjectLocked), (version.ModifiedMs, DeleteAt(29, version)));
    }

    [Fact]
    public void Clock_far_ahead_should_end_no_retention_until_it_is_accepted()
    {
        Raise();
        VersionRow version = PutAt(0);
        RecordAt(365);
        Assert.Equal(ResultCode.ResultObjectLocked, DeleteAt(365, version));
        RecordAt(365, accept: true);
        Assert.Equal(ResultCode.ResultOk, DeleteAt(365, version));
    }

    [Fact]
    public void Months_switched_off_should_be_believed_and_so_should_the_correction_of_the_last_one()
    {
        Raise();
        VersionRow version = PutAt(0);
        RecordAt(31);
        RecordAt(62);
        Assert.Equal(ResultCode.ResultOk, DeleteAt(62, version));
        Assert.Equal(Bench.Start + (62 * Day), PutAt(32).Retention.UntilMs);
        Assert.True(_bench.Counters().IsClockBehind(Bench.Start + (30 * Day)));
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of clocks and rollbacks.</summary>
    [Fact]
    public void Rollback_should_be_marked_once_and_keep_the_recorded_time()
    {
        Raise();
        DeleteAt(365, PutAt(-365));
        PutAt(365);
        RecordAt(31);
        PutAt(31);
        RecordAt(400, accept: true);
        var mark = new Command { MarkRollback = new() { Reason = "a disk says so", IfOrigin = 7, Origin = 8 } };
        _bench.Must(mark);
        _bench.Must(SafetyHolds.Release(SafetyHolds.JobsName));
        _bench.Must(mark);

        QueryResult rows = _bench.Ask(new Query { GetCluster = new() });
        Assert.Equal(new SafetyHolds { Shards = "a disk says so" }, rows.Holds);
        Assert.Equal((8u, _bench.NowMs), (rows.Counters.Origin, rows.Counters.Clock.LastMs));
        Assert.Equal(ResultCode.ResultSessionClosed, _bench.Put(_bucket, "late").Code);
        _bench.WriteGoldenLog("clock-and-rollback");
    }

    private void Raise()
    {
        _bench.Must(new() { RaiseLevel = new() { Level = Feature.ClockChecks } });
        RecordAt(0);
    }

    private void RecordAt(long day, bool accept = false)
    {
        _bench.NowMs = Bench.Start + (day * Day);
        _bench.Must(new() { RecordClock = new() { Accept = accept } });
    }

    private VersionRow PutAt(long day)
    {
        _bench.NowMs = Bench.Start + (day * Day);
        _bench.Must(_bench.PutCommand(_bucket, "key"));
        return _bench.Get("b", "key").Version;
    }

    private ResultCode DeleteAt(long day, VersionRow version)
    {
        _bench.NowMs = Bench.Start + (day * Day);
        return _bench.Delete("b", "key", VersionId.Format(version)).Code;
    }
}
