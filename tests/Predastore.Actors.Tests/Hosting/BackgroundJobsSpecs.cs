using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Hosting;
using Predastore.Actors.Tests.Client;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Hosting;

public sealed class BackgroundJobsSpecs : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly BackgroundJobs _jobs;
    private volatile bool _leads, _isPaused;

    public BackgroundJobsSpecs()
        => _jobs = new BackgroundJobs(NullLogger.Instance, _time) { Leads = () => _leads, IsPaused = () => _isPaused };

    private JobState State => Assert.Single(_jobs.States);

    public void Dispose() => _stop.Dispose();

    [Fact]
    public async Task Loop_that_hears_of_the_stop_before_its_round_should_not_fail()
    {
        using var stop = new CancellationTokenSource();
        var ended = new TaskCompletionSource();
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var job = Job.Loop("loop", JobEffects.None, _ =>
        {
            began.SetResult();
            return ended.Task;
        });
        var host = new BackgroundJobs(NullLogger.Instance, TimeProvider.System);
        var run = new JobRun(job, host, NullLogger.Instance, TimeProvider.System);
        Task running = run.RunAsync(stop.Token);
        await began.Task.WaitAsync(WaitLimit.Seconds(20));

        // The newest registration is called first. This one keeps the round from hearing of the stop until the job has ended.
        using CancellationTokenRegistration first = stop.Token.Register(() =>
        {
            ended.SetCanceled(stop.Token);
            Assert.True(SpinWait.SpinUntil(() => run.State.Faults > 0 || running.IsCompleted, TimeSpan.FromSeconds(20)));
        });
        await stop.CancelAsync();

        Assert.Equal((false, 0), (run.State.IsFailing, (int)run.State.Faults));
    }

    [Fact]
    public async Task Job_should_be_a_trouble_from_a_round_that_throws_until_one_succeeds()
    {
        Exception? fault = new InvalidOperationException("It is\nbroken.");
        Task job = _jobs.RunAsync(new Job(
            "sweep", JobEffects.None, Second, _ => fault is { } now ? throw now : Task.CompletedTask), _stop.Token);

        await PassTimeUntilAsync(() => _jobs.Problems.Any());
        Assert.Equal(["the background job 'sweep' is failing and will be retried: It is broken"], _jobs.Problems.Select(problem => problem.Message));
        fault = null;
        await PassTimeUntilAsync(() => !_jobs.Problems.Any());
        Assert.Equal("It is broken", State.LastFault);

        await _stop.CancelAsync();
        await job;
    }

    [Fact]
    public async Task Failing_job_should_log_each_new_kind_of_exception_once()
    {
        using var loggers = new RecordingLoggers();
        Queue<Exception> faults = new([new ExpectedFault("offline"), new FormatException(), new FormatException()]);
        var job = new Job("sweep", JobEffects.None, TimeSpan.Zero, round =>
        {
            round.IsLast = faults.Count == 1;
            throw faults.Dequeue();
        });

        await new BackgroundJobs(loggers.CreateLogger("jobs"), _time).RunAsync(job, _stop.Token);

        Assert.Equal([false, true], loggers.Lines.Select(line => line.Contains(nameof(FormatException))));
    }

    [Fact]
    public async Task Loop_should_start_again_after_a_cancellation_that_is_not_its_own_and_prove_itself_by_running()
    {
        int starts = 0;
        Task job = _jobs.RunAsync(Job.Loop("watch", JobEffects.None, _ => LoopAsync()), _stop.Token);

        await PassTimeUntilAsync(() => starts == 2);
        Assert.Single(_jobs.Problems);
        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Empty(_jobs.Problems);

        await _stop.CancelAsync();
        await job;
        Assert.Empty(_jobs.Problems);
        Assert.Equal(2, starts);

        Task LoopAsync()
            => Interlocked.Increment(ref starts) == 1 ? throw new TaskCanceledException() : Task.Delay(-1, _stop.Token);
    }

    [Fact]
    public async Task Job_of_the_leader_should_run_only_while_this_node_leads()
    {
        int starts = 0;
        Task job = _jobs.RunAsync(new Job("walk", JobEffects.None, Second, WalkAsync) { Place = JobPlace.Leader }, _stop.Token);
        await PassTimeUntilAsync(() => State.State == JobState.Standby);
        Assert.Equal(0, starts);

        _leads = true;
        await PassTimeUntilAsync(() => State.Progress is not null);
        Assert.Equal((JobState.Running, "half"), (State.State, State.Progress?.Text));

        _leads = false;
        await PassTimeUntilAsync(() => State.State == JobState.Standby);
        Assert.Equal((1, 0L, null), (starts, State.Faults, State.Progress));

        await _stop.CancelAsync();
        await job;
        Assert.Empty(_jobs.States);

        Task WalkAsync(JobRound round)
        {
            starts++;
            round.Progress = new("half");
            return Task.Delay(-1, round.Cancel);
        }
    }

    [Theory]
    [InlineData(JobEffects.DeletesData)]
    [InlineData(JobEffects.ContactsOthers)]
    public async Task Job_with_an_effect_should_start_paused_and_be_interrupted_by_a_new_pause(JobEffects effects)
    {
        _isPaused = true;
        Task job = _jobs.RunAsync(Job.Loop("work", effects, cancel => Task.Delay(-1, cancel)), _stop.Token);
        Assert.Equal(JobState.Paused, State.State);
        _isPaused = false;
        await PassTimeUntilAsync(() => State.State == JobState.Running);
        _isPaused = true;
        await PassTimeUntilAsync(() => State.State == JobState.Paused);
        await _stop.CancelAsync();
        await job;
    }

    [Fact]
    public async Task Tolerated_fault_should_be_shown_without_a_trouble_and_a_last_round_should_end_the_job()
    {
        int rounds = 0;
        string[] troubles = ["not seen"];
        var job = new Job(
            "count", JobEffects.None, TimeSpan.FromDays(1), CountAsync) { FirstPause = TimeSpan.Zero, Tolerates = _ => true };

        await _jobs.RunAsync(job, _stop.Token).WaitAsync(WaitLimit.Seconds(60));

        Assert.Empty(troubles);
        Assert.Equal((JobState.Done, 1L, 1L, "no quorum"), (State.State, State.Rounds, State.Faults, State.LastFault));

        Task CountAsync(JobRound round)
        {
            (round.Pause, round.IsLast, troubles) = (TimeSpan.Zero, ++rounds == 2, [.. _jobs.Problems.Select(problem => problem.Message)]);
            return round.IsLast ? Task.CompletedTask : throw new IOException("no quorum");
        }
    }

    [Fact]
    public async Task Walk_should_go_on_after_a_restart_and_start_anew_if_its_cursor_leads_to_a_fault()
    {
        var cursors = new ListedCursors();
        List<string> starts = [];
        var job = new Job("walk", JobEffects.None, TimeSpan.Zero, WalkAsync) { CursorName = "walk" };

        _jobs.Cursors = cursors;
        await _jobs.RunAsync(job, _stop.Token).WaitAsync(WaitLimit.Seconds(60));
        await new BackgroundJobs(NullLogger.Instance, _time) { Cursors = cursors }.RunAsync(job, default)
            .WaitAsync(WaitLimit.Seconds(60));

        Assert.Equal(["", "b", ""], starts);
        Assert.Equal(["b", ""], cursors.Written);

        async Task WalkAsync(JobRound round)
        {
            starts.Add(round.Cursor);
            round.IsLast = starts.Count == 3;
            if (starts.Count == 1)
            {
                await round.ReachAsync("a");
                _time.Advance(TimeSpan.FromSeconds(10));
                await round.ReachAsync("b");
                await _stop.CancelAsync();
            }

            if (!round.IsLast)
                throw new IOException("cut short");
        }
    }

    private Task PassTimeUntilAsync(Func<bool> holds) => ScriptedMetadata.UntilAsync(() =>
    {
        if (holds())
            return true;
        _time.Advance(Second / 4);
        return false;
    });
}
