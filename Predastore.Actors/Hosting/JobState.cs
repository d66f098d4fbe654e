using Predastore.Actors.Problems;
using Predastore.Shards;

namespace Predastore.Actors.Hosting;

/// <summary>How a job stands on this node.</summary>
/// <param name="Name">Of the job.</param>
/// <param name="Place">Where it runs.</param>
public sealed record JobState(string Name, JobPlace Place)
{
    /// <summary>The words of <see cref="State"/>. A job of the leader is on standby on the other nodes.</summary>
    public const string Idle = "idle", Running = "running", Standby = "standby", Done = "done", Failing = "failing";

    /// <summary>The state of a job that waits for an administrator after a restore or a rollback.</summary>
    public const string Paused = "paused";

    private const int FaultCharsMax = 300;

    /// <summary>One word for the status and the metrics.</summary>
    public string State => IsFailing ? Failing : Phase;

    /// <summary>True from a round that throws until one succeeds.</summary>
    public bool IsFailing { get; init; }

    /// <inheritdoc cref="JobProgress"/>
    public JobProgress? Progress => Round?.Progress;

    /// <summary>Rounds that have ended without a fault.</summary>
    public long Rounds { get; init; }

    /// <summary>Rounds that have had a fault.</summary>
    public long Faults { get; init; }

    /// <summary>The last of them, in one line; empty before the first.</summary>
    public string LastFault { get; init; } = "";

    /// <summary>When that was, in Unix milliseconds; 0 before the first.</summary>
    public long LastFaultMs { get; init; }

    internal Func<string, Problem>? Failure { get; init; }

    internal string Phase { get; init; } = Idle;

    internal JobRound? Round { get; init; }

    /// <summary>The state after a round.</summary>
    internal JobState After(string? fault, TimeProvider time) => fault is null ? this with { Rounds = Rounds + 1 } : this with
    {
        Faults = Faults + 1,
        LastFault = ShortText.Cut(fault.ReplaceLineEndings(" "), FaultCharsMax).TrimEnd('.'),
        LastFaultMs = time.GetUtcNow().ToUnixTimeMilliseconds(),
    };
}
