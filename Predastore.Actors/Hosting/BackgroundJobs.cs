using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Predastore.Actors.Hosting;

/// <summary>
/// Runs the background work of a node that is no actor. A fault does not end a job: it is logged and counted, and the job counts
/// as failing until it works again. Names read like "check of the clocks". Thread-safe.
/// </summary>
public sealed partial class BackgroundJobs(ILogger log, TimeProvider time)
{
    private const int ReasonCharsMax = 300;

    private static readonly TimeSpan RestartAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogAgainAfter = TimeSpan.FromMinutes(10);

    // A loop has no rounds that could succeed. It works again once it has run this long.
    private static readonly TimeSpan ProvenAfter = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, State> _jobs = new(StringComparer.Ordinal);

    /// <summary>One sentence for each job that is failing.</summary>
    public IEnumerable<string> Troubles
        => _jobs.Where(job => job.Value.Reason is not null).OrderBy(job => job.Key, StringComparer.Ordinal)
            .Select(job => $"the {job.Key} fails, and is tried again: {job.Value.Reason}");

    /// <summary>Runs a round after each pause, until it is cancelled. Never throws.</summary>
    public async Task RepeatAsync(string name, TimeSpan pause, Func<Task> round, CancellationToken cancel)
    {
        _jobs.TryAdd(name, default);
        while (await PauseAsync(pause, cancel).ConfigureAwait(false))
            await TryAsync(name, round, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Runs a loop, and starts it again after each fault, until it ends by itself or is cancelled. Never throws.
    /// </summary>
    public async Task KeepAsync(string name, Func<Task> loop, CancellationToken cancel)
    {
        do
        {
            await using ITimer proven = time.CreateTimer(_ => Succeed(name), null, ProvenAfter, Timeout.InfiniteTimeSpan);
            if (await TryAsync(name, loop, cancel).ConfigureAwait(false))
                return;
        }
        while (await PauseAsync(RestartAfter, cancel).ConfigureAwait(false));
    }

    /// <summary>Adds the metrics of all jobs to a meter.</summary>
    public void Observe(Meter meter)
    {
        meter.CreateObservableGauge(
            "predastore.job.failing", () => Measure(job => job.Reason is null ? 0 : 1), null,
            "1 while a background job of this node fails.");
        meter.CreateObservableCounter(
            "predastore.job.faults", () => Measure(job => job.Faults), null, "Faults of a background job of this node.");

        // Prometheus keeps the label "job" for itself.
        IEnumerable<Measurement<long>> Measure(Func<State, long> value)
            => _jobs.Select(
                job => new Measurement<long>(value(job.Value), new KeyValuePair<string, object?>("job_name", job.Key)));
    }

    private async Task<bool> TryAsync(string name, Func<Task> work, CancellationToken cancel)
    {
        _jobs.TryAdd(name, default);
        try
        {
            await Task.Run(work, CancellationToken.None).ConfigureAwait(false);
            Succeed(name);
            return true;
        }
        catch (Exception error)
        {
            if (!cancel.IsCancellationRequested)
                Fail(name, error);
            return false;
        }
    }

    private void Succeed(string name)
    {
        if (_jobs[name] is { Reason: not null } job && _jobs.TryUpdate(name, job with { Reason = null }, job))
            LogWorks(log, name);
    }

    private void Fail(string name, Exception error)
    {
        State job = _jobs[name];
        string reason = string.Concat(error.Message.ReplaceLineEndings(" ").EnumerateRunes().Take(ReasonCharsMax)).TrimEnd('.');
        bool isNews = job.Reason is null || time.GetElapsedTime(job.LoggedAt) >= LogAgainAfter;
        _jobs[name] = new State(job.Faults + 1, reason, isNews ? time.GetTimestamp() : job.LoggedAt);
        if (isNews)
            LogFails(log, error, name, reason);
    }

    private async Task<bool> PauseAsync(TimeSpan pause, CancellationToken cancel)
    {
        await Task.Delay(pause, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancel.IsCancellationRequested;
    }

    [LoggerMessage(40, LogLevel.Error, "The {Job} failed, and is tried again: {Reason}")]
    private static partial void LogFails(ILogger log, Exception error, string job, string reason);

    [LoggerMessage(41, LogLevel.Information, "The {Job} works again")]
    private static partial void LogWorks(ILogger log, string job);

    private readonly record struct State(long Faults, string? Reason, long LoggedAt);
}
