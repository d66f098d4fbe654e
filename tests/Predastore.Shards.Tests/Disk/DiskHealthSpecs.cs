using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

public sealed class DiskHealthSpecs
{
    private static readonly IOException Eio = new("Input/output error", 5);

    private readonly DiskHealth _health = new();

    [Theory]
    [InlineData(5, "I/O errors")]
    [InlineData(30, "read-only")]
    public void Disk_should_fail_when_its_probes_fail_and_return_when_they_pass(int errno, string cause)
    {
        var error = new IOException("the call failed", errno);
        Assert.False(_health.Tick());
        _health.NoteError(error, "a");
        Pass(1, error);
        Task verdict = _health.VerdictAsync();
        Assert.Equal((true, false, false), (_health.TakesWrites, _health.IsSound, verdict.IsCompleted));
        Pass(1, error);
        Assert.True(verdict.IsCompleted);
        Assert.Contains(cause, _health.Failure!.Cause);
        Assert.False(_health.TakesWrites);
        Assert.Equal(DiskHealth.GoodProbesMin, TicksToReturn());
        Assert.True(_health.IsSound);
    }

    [Fact]
    public void One_bad_sector_should_not_fail_the_disk_however_often_it_is_read()
    {
        for (long offset = 0; offset < 1 << 20; offset += 1000)
        {
            _health.NoteError(Eio, "a", offset);
            _health.NoteCorruption("shard");
            Pass(1);
            Assert.True(_health.IsSound);
        }
    }

    [Fact]
    public void Lack_of_space_or_descriptors_should_not_count()
    {
        Exception[] errors =
        [
            new DiskFullException("full"), new IOException("EMFILE", 24), new IOException("ENFILE", 23),
            new KvException(KvFailure.NoSpace, "full"), new KvException(KvFailure.Io, "IO error: Too many open files"),
        ];
        for (int file = 0; file < 500; file++)
        {
            _health.NoteError(errors[file % errors.Length], $"{file}");
            _health.NoteProbe(errors[file % errors.Length]);
            Assert.True(_health.IsSound);
        }
    }

    [Fact]
    public void Many_corrupted_shards_should_fail_the_disk_once_and_rare_ones_never()
    {
        Corrupt("rare", ticksApart: 60);
        Assert.Null(_health.Failure);
        Corrupt("burst", ticksApart: 1);
        Assert.Equal(DiskFailureKind.Damage, _health.Failure!.Kind);
        TicksToReturn();
        Corrupt("burst", ticksApart: 0);
        Assert.Null(_health.Failure);
    }

    [Fact]
    public void Damage_should_not_take_away_a_disk_that_uploads_need()
    {
        Corrupt("first", ticksApart: 0);
        _health.CanBeSpared = false;
        Assert.Equal(1, TicksToReturn());
        Corrupt("second", ticksApart: 0);
        Assert.True(_health.TakesWrites);
    }

    [Fact]
    public void Relapses_should_double_the_time_out_of_service_until_an_hour_has_been_quiet()
    {
        Assert.Equal([10, 20, 40, 10], new[] { Relapse(0), Relapse(5), Relapse(5), Relapse(3600) });

        int Relapse(int after)
        {
            Pass(after);
            _health.NoteError(Eio, "a");
            Pass(2, Eio);
            return TicksToReturn();
        }
    }

    [Fact]
    public void One_hung_call_should_fail_the_disk_and_overlapping_calls_should_not()
    {
        RunningCalls.Running running = _health.Calls.Begin();
        for (int call = 0; call < 100; call++)
        {
            using RunningCalls.Running previous = running;
            running = _health.Calls.Begin();
            Pass(2);
            Assert.True(_health.IsSound);
        }

        Pass(DiskDeadlines.Stalled.Seconds + 1);
        Assert.False(_health.TakesWrites);
        Assert.Null(_health.Failure);
        Pass(DiskDeadlines.Hung.Seconds);
        Assert.Equal(DiskFailureKind.Hang, _health.Failure!.Kind);
        running.Dispose();
        Assert.InRange(TicksToReturn(), 1, DiskHealth.GoodProbesMin);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Unreadable_index_should_count_as_damaged_only_on_a_disk_that_works(bool works)
    {
        for (int read = 0; read < 3; read++)
        {
            Assert.False(_health.TakeIndexDamage());
            _health.NoteIndexReadError(new KvException(KvFailure.Io, "EIO"));
            Pass(1, works ? null : Eio);
        }

        Pass(60);
        Assert.Equal(works, _health.TakeIndexDamage());
        Assert.False(_health.TakeIndexDamage());
    }

    private void Corrupt(string prefix, int ticksApart)
    {
        for (int shard = 0; shard < 100; shard++)
        {
            Pass(ticksApart);
            _health.NoteCorruption($"{prefix}-{shard}");
        }
    }

    private int TicksToReturn()
    {
        int ticks = 0;
        for (; _health.Failure is not null && ticks < 10_000; ticks++)
            Pass(1);
        return ticks;
    }

    private void Pass(int ticks, Exception? probe = null)
    {
        for (int tick = 0; tick < ticks; tick++)
        {
            if (_health.Tick())
                _health.NoteProbe(probe);
        }
    }
}
