using Predastore.Actors.Problems;

namespace Predastore.Actors.Hosting;

/// <summary>Where the rounds of a job run.</summary>
public enum JobPlace
{
    /// <summary>On each node that starts the job.</summary>
    EachNode,

    /// <summary>On the leader of the metadata group. For a moment two nodes may both believe that they lead.</summary>
    Leader,

    /// <summary>On one node of the cluster, in the <see cref="JobActor"/> of a singleton.</summary>
    OneNode,
}

/// <summary>Work that a node does in the background, round after round. <see cref="BackgroundJobs"/> runs it.</summary>
/// <param name="Name">Reads like "check of the clocks". Status, log and metrics show it.</param>
/// <param name="Effects">Decides whether it is paused after a restore.</param>
/// <param name="Pause">Between two rounds, also after a fault.</param>
/// <param name="Round">Does the work once. If it throws, the job counts as failing until a round succeeds.</param>
public sealed record Job(string Name, JobEffects Effects, TimeSpan Pause, Func<JobRound, Task> Round)
{
    /// <inheritdoc cref="JobPlace"/>
    public JobPlace Place { get; init; }

    /// <summary>Before the first round.</summary>
    public TimeSpan FirstPause { get; init; } = Pause;

    /// <summary>Faults that pass by themselves, such as a lost quorum. They are shown, but the job does not fail.</summary>
    public Func<Exception, bool> Tolerates { get; init; } = static _ => false;

    /// <summary>
    /// For a job that walks on one node at a time: the name under which the cluster stores its cursor. It never changes.
    /// A round walks from <see cref="JobRound.Cursor"/> to the end, and the next one starts at the beginning.
    /// </summary>
    public string? CursorName { get; init; }

    /// <summary>Makes the problem from a message while the job fails; null for the usual problem of a failing job.</summary>
    public Func<string, Problem>? Failure { get; init; }

    internal bool IsLoop { get; private init; }

    /// <summary>A job whose one round serves a queue. It starts again after a fault, and ends when the loop returns.</summary>
    public static Job Loop(string name, JobEffects effects, Func<CancellationToken, Task> loop)
    {
        return new Job(name, effects, TimeSpan.FromSeconds(1), RunAsync) { FirstPause = TimeSpan.Zero, IsLoop = true };

        async Task RunAsync(JobRound round)
        {
            await loop(round.Cancel).ConfigureAwait(false);
            round.IsLast = true;
        }
    }
}

/// <summary>What one round gets from its host, and tells it.</summary>
/// <param name="cancel">Ends when the job stops, or moves to another node.</param>
public sealed class JobRound(CancellationToken cancel)
{
    /// <summary>Ends when the job stops, or moves to another node.</summary>
    public CancellationToken Cancel => cancel;

    /// <summary>The pause after this round, if it is not that of the job.</summary>
    public TimeSpan? Pause { get; set; }

    /// <summary>Ends the pause after this round early.</summary>
    public Task? Wake { get; set; }

    /// <summary>
    /// True if only a change of the metadata can give the job work. Until then it has one round a minute, because each query
    /// wakes all replicas.
    /// </summary>
    public bool AwaitsChange { get; set; }

    /// <summary>
    /// True if the next round may wait for <see cref="JobRun.IdlePause"/> while the metadata has not changed for a while.
    /// </summary>
    public bool SlowsWhenIdle { get; set; }

    /// <summary>True if the job is done for good.</summary>
    public bool IsLast { get; set; }

    /// <summary>How far the job is. It stays until a round changes it.</summary>
    public JobProgress? Progress { get; set; }

    /// <summary>A fault that the round has dealt with itself. It is shown, but the job does not fail.</summary>
    public string? Fault { get; set; }

    /// <summary>Where a walk that was cut short goes on, also on another node; empty for the beginning.</summary>
    public string Cursor { get; internal set; } = "";

    internal JobWalk? Walk { get; set; }

    /// <summary>Says that all up to this cursor is done. Call it often: the host stores one now and then.</summary>
    public Task ReachAsync(string cursor) => Walk?.ReachAsync(cursor, cancel) ?? Task.CompletedTask;
}

/// <summary>How far a job is: in words, and from 0 to 1 where the job knows that.</summary>
public sealed record JobProgress(string Text, double? Share = null);
