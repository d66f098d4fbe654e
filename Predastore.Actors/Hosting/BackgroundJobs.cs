using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Problems;

namespace Predastore.Actors.Hosting;

/// <summary>The host of a node's background jobs. It runs them, also after a fault, and says how each stands. Thread-safe.</summary>
public sealed class BackgroundJobs(ILogger log, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, Func<JobState>> _jobs = new(StringComparer.Ordinal);

    /// <summary>True while this node leads the metadata group.</summary>
    public Func<bool> Leads { get; init; } = static () => false;

    /// <summary>True while jobs with <see cref="JobEffects"/> must wait, and until the node knows whether they must.</summary>
    public Func<bool> IsPaused { get; init; } = static () => false;

    /// <summary>True while jobs with <see cref="JobEffects.DeletesData"/> must wait, even if the others run.</summary>
    public Func<bool> PausesDeletions { get; init; } = static () => false;

    /// <summary>A number that changes with the metadata; null if this node would not hear of a change.</summary>
    public Func<ulong?> Changes { get; init; } = static () => null;

    /// <summary>Stores the cursors of jobs that walk; null if every walk starts at the beginning.</summary>
    public IJobCursors? Cursors { get; set; }

    /// <summary>All jobs of this node, by name.</summary>
    public IEnumerable<JobState> States => _jobs.Select(job => job.Value()).OrderBy(job => job.Name, StringComparer.Ordinal);

    /// <summary>One for each job that is failing.</summary>
    public IEnumerable<Problem> Problems
        => from job in States
           where job.IsFailing
           let message = $"the background job '{job.Name}' is failing and will be retried: {job.LastFault}"
           select job.Failure?.Invoke(message) ?? ProblemKinds.JobFails.OfThisNode(message, job.Name);

    internal JobTimer Timer { get; } = new(time);

    /// <summary>A pause for a loop that polls. It shares a wake-up with the jobs, and may be half a second off.</summary>
    public Task PauseAsync(TimeSpan pause, CancellationToken cancel) => Timer.PauseAsync(pause, cancel);

    /// <summary>Runs jobs until they are done or cancelled. Never throws.</summary>
    public Task RunAsync(IEnumerable<Job> jobs, CancellationToken cancel) => Task.WhenAll(jobs.Select(job => RunAsync(job, cancel)));

    /// <summary>Runs a job until it is done or cancelled. A cancelled job leaves the list. Never throws.</summary>
    public async Task RunAsync(Job job, CancellationToken cancel)
    {
        var run = new JobRun(job, this, log, time);
        Func<JobState> state = _jobs[job.Name] = () => run.State;
        await run.RunAsync(cancel).ConfigureAwait(false);
        if (cancel.IsCancellationRequested)
            _jobs.TryRemove(KeyValuePair.Create(job.Name, state));
    }

    /// <summary>Adds the metrics of all jobs to a meter.</summary>
    public void Observe(Meter meter)
    {
        meter.CreateObservableGauge(
            "predastore.job.failing", () => Measure(job => job.IsFailing ? 1 : 0), null,
            "1 while a background job of this node is failing.");
        meter.CreateObservableCounter(
            "predastore.job.faults", () => Measure(job => job.Faults), null, "Failures of a background job of this node.");
        meter.CreateObservableCounter(
            "predastore.job.rounds", () => Measure(job => job.Rounds), null, "Successful runs of a background job.");
        meter.CreateObservableGauge(
            "predastore.job.running", () => Measure(job => job.Phase == JobState.Running ? 1 : 0), null,
            "1 while a background job is running on this node.");
        meter.CreateObservableGauge(
            "predastore.job.progress_ratio", () => Measure(job => job.Progress?.Share), null,
            "Progress of a background job, from 0 to 1.");
        meter.CreateObservableGauge(
            "predastore.job.last_fault_timestamp", () => Measure(job => job.LastFaultMs / 1000), "s",
            "When a background job last failed, as Unix time; 0 if it never has.");

        // Prometheus keeps the label "job" for itself.
        IEnumerable<Measurement<double>> Measure(Func<JobState, double?> of)
            => from job in States
               let value = of(job)
               where value is not null
               select new Measurement<double>(value.Value, new KeyValuePair<string, object?>("job_name", job.Name));
    }

    /// <summary>Lists work whose rounds actors run.</summary>
    internal void Show(Func<JobState> state) => _jobs[state().Name] = state;
}
