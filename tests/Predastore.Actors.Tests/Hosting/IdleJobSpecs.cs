using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Tests.Client;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Hosting;

public sealed class IdleJobSpecs
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Limit = WaitLimit.Seconds(20);

    [Fact]
    public async Task Job_that_blocks_the_shared_thread_should_not_stop_the_others()
    {
        var timer = new JobTimer(TimeProvider.System);
        using var both = new Barrier(2);

        Assert.DoesNotContain(false, await Task.WhenAll(BlockAsync(), BlockAsync()));

        async Task<bool> BlockAsync()
        {
            await timer.PauseAsync(Second, default).ConfigureAwait(false);
            return both.SignalAndWait(Limit);
        }
    }

    [Fact]
    public async Task Job_that_awaits_a_change_should_run_after_one_and_once_a_minute()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(100) };
        ulong? changes = 1;
        List<TimeSpan> starts = [];
        var jobs = new BackgroundJobs(NullLogger.Instance, time) { Changes = () => changes };

        await jobs.RunAsync(new Job("poll", JobEffects.None, TimeSpan.Zero, PollAsync), default).WaitAsync(Limit);

        Assert.Equal([1, 0, 1, 0, 0], starts.Zip(starts.Skip(1), (first, next) => (next - first).Minutes));

        Task PollAsync(JobRound round)
        {
            starts.Add(time.GetElapsedTime(0));
            changes = starts.Count switch { 1 => 1, 2 or 3 => 2, _ => null };
            (round.AwaitsChange, round.IsLast) = (true, starts.Count == 6);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Job_should_slow_down_only_while_the_metadata_stays_the_same()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(10) };
        List<TimeSpan> starts = [];
        var jobs = new BackgroundJobs(NullLogger.Instance, time) { Changes = () => starts.Count < 4 ? 1UL : 2 };

        await jobs.RunAsync(new Job("poll", JobEffects.None, TimeSpan.Zero, PollAsync), default).WaitAsync(Limit);

        Assert.Equal([0, 18, 3, 0, 0], starts.Zip(starts.Skip(1), (first, next) => (next - first).Seconds));

        Task PollAsync(JobRound round)
        {
            starts.Add(time.GetElapsedTime(0));
            time.Advance(starts.Count == 2 ? JobRun.IdleAfter : TimeSpan.Zero);
            (round.SlowsWhenIdle, round.IsLast) = (true, starts.Count == 6);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Wake_should_end_a_pause()
    {
        var wake = new TaskCompletionSource();
        var jobs = new BackgroundJobs(NullLogger.Instance, new FakeTimeProvider());
        Task job = jobs.RunAsync(new Job("watch", JobEffects.None, Second, WatchAsync) { FirstPause = TimeSpan.Zero }, default);
        await ScriptedMetadata.UntilAsync(() => jobs.States.Single().Rounds == 1);

        wake.SetResult();

        await job.WaitAsync(Limit);
        Assert.Equal(2, jobs.States.Single().Rounds);

        Task WatchAsync(JobRound round)
        {
            (round.Wake, round.IsLast) = (wake.Task, wake.Task.IsCompleted);
            return Task.CompletedTask;
        }
    }
}
