using Microsoft.Extensions.Logging;

namespace Predastore.Actors.Hosting;

/// <summary>Runs the rounds of one job, and keeps its state.</summary>
internal sealed partial class JobRun(Job job, BackgroundJobs host, ILogger log, TimeProvider time)
{
    public static readonly TimeSpan IdlePause = TimeSpan.FromSeconds(4), IdleAfter = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan LogAgainAfter = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan AwaitChangeMax = TimeSpan.FromMinutes(1);

    // A loop has no rounds that could succeed. It works again once it has run this long.
    private static readonly TimeSpan ProvenAfter = TimeSpan.FromMinutes(2);

    private volatile JobState _state = new(job.Name, job.Place) { Failure = job.Failure };
    private readonly HashSet<Type> _loggedTypes = [];
    private long _loggedAt;
    private (ulong Changes, long Since, TimeSpan Max)? _awaited;
    private (ulong? Changes, long Since) _seen;
    private Task? _wake;

    // How long the last round held its thread before its first wait. Null until a round has run.
    private TimeSpan? _blocked;

    public JobState State => _state;

    private bool IsMine => job.Place != JobPlace.Leader || host.Leads();

    private bool CanPause => job.Effects != JobEffects.None && !job.Effects.HasFlag(JobEffects.PausesItself);

    private bool IsHeld => host.IsPaused() || (job.Effects.HasFlag(JobEffects.DeletesData) && host.PausesDeletions());

    private bool MayRun => IsMine && !(CanPause && IsHeld);

    private bool AwaitsChange
        => _awaited is (var changes, var since, var max) && changes == host.Changes() && time.GetElapsedTime(since) < max;

    /// <summary>Runs until the job is done or cancelled. A job without a first pause always gets its first round.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        TimeSpan pause = job.FirstPause;
        bool goesOn = pause == TimeSpan.Zero || await PauseAsync(pause, cancel).ConfigureAwait(false);
        for (; goesOn; goesOn = await PauseAsync(pause, cancel).ConfigureAwait(false))
        {
            if (!MayRun)
                pause = StandBy();
            else if (AwaitsChange)
                pause = job.Pause;
            else if (await RoundAsync(pause, cancel).ConfigureAwait(false) is { } next)
                pause = next;
            else
                return;
        }
    }

    private TimeSpan StandBy()
    {
        _state = _state with { Phase = IsMine ? JobState.Paused : JobState.Standby, IsFailing = false, Round = null };
        _awaited = null;
        return JobTimer.Interval;
    }

    // Returns the pause before the next round; null if there is none.
    private async Task<TimeSpan?> RoundAsync(TimeSpan paused, CancellationToken cancel)
    {
        using var mine = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var round = new JobRound(mine.Token) { Progress = _state.Progress };
        _state = _state with { Phase = JobState.Running, Round = round };
        ulong? changes = host.Changes();
        if (changes != _seen.Changes)
            _seen = (changes, time.GetTimestamp());
        _awaited = null;
        try
        {
            await WatchAsync(round, mine, JobTimer.Shares(paused) && _blocked < JobTimer.QuickMax).ConfigureAwait(false);
            _wake = round.Wake;
            if (round.AwaitsChange && changes is not null)
                _awaited = (changes.Value, time.GetTimestamp(), AwaitChangeMax);
            else if (round.SlowsWhenIdle && changes is not null && time.GetElapsedTime(_seen.Since) >= IdleAfter)
                _awaited = (changes.Value, time.GetTimestamp(), IdlePause - (JobTimer.Interval / 2));
            Succeed();
            _state = _state.After(round.Fault, time);
        }
        catch (Exception) when (mine.IsCancellationRequested || cancel.IsCancellationRequested)
        {
            // Whatever a cancelled round throws is no fault of the job. It may have seen the outer token before its own.
        }
        catch (Exception error)
        {
            _state = _state.After(error.Message, time);
            if (!job.Tolerates(error))
                Fail(error);
        }

        _state = _state with { Phase = round.IsLast ? JobState.Done : JobState.Idle };
        return round.IsLast ? null : round.Pause ?? job.Pause;
    }

    private async Task WatchAsync(JobRound round, CancellationTokenSource mine, bool sharesThread)
    {
        long began = time.GetTimestamp();
        Action look = Look;
        if (job.Place == JobPlace.Leader || CanPause || (job.IsLoop && _state.IsFailing))
            host.Timer.Add(look);
        try
        {
            await (sharesThread ? RunRoundAsync() : Task.Run(RunRoundAsync, CancellationToken.None)).ConfigureAwait(false);
        }
        finally
        {
            host.Timer.Remove(look);
        }

        Task RunRoundAsync()
        {
            _blocked = null;
            Task running = job.CursorName is { } name && host.Cursors is { } cursors
                ? new JobWalk(name, cursors, time).RunAsync(job.Round, round)
                : job.Round(round);
            _blocked = time.GetElapsedTime(began);
            return running;
        }

        void Look()
        {
            if (!MayRun)
                _ = mine.CancelAsync();
            else if (job.IsLoop && time.GetElapsedTime(began) >= ProvenAfter)
                Succeed();
        }
    }

    private void Succeed()
    {
        if (!_state.IsFailing)
            return;
        _state = _state with { IsFailing = false };
        LogWorks(log, job.Name);
    }

    private void Fail(Exception error)
    {
        // A job that keeps failing for one reason must not hide another.
        if (_loggedTypes.Add(error.GetType()) || !_state.IsFailing || time.GetElapsedTime(_loggedAt) >= LogAgainAfter)
        {
            _loggedAt = time.GetTimestamp();
            LogFails(log, error is ExpectedFault ? null : error, job.Name, _state.LastFault);
        }

        _state = _state with { IsFailing = true };
    }

    private async Task<bool> PauseAsync(TimeSpan pause, CancellationToken cancel)
    {
        Task paused = _wake?.WaitAsync(pause, time, cancel) ?? host.Timer.PauseAsync(pause, cancel);
        _wake = null;
        await paused.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancel.IsCancellationRequested;
    }

    [LoggerMessage(40, LogLevel.Error, "The background job '{Job}' failed and will be retried: {Reason}")]
    private static partial void LogFails(ILogger log, Exception? error, string job, string reason);

    [LoggerMessage(41, LogLevel.Information, "The background job '{Job}' has recovered")]
    private static partial void LogWorks(ILogger log, string job);
}
