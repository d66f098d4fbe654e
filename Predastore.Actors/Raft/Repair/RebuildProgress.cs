namespace Predastore.Actors.Raft.Repair;

/// <summary>
/// Tells whether a replica is getting its state back: by reopening it, from a copy, or by replaying its journal. If it is the
/// only replica, requests wait for it instead of failing. They stop waiting once it makes no more progress. Thread-safe.
/// </summary>
public sealed class RebuildProgress(TimeProvider time)
{
    /// <summary>What the replica tells the nodes that have none.</summary>
    public const string Refusal = "the only metadata replica is being rebuilt";

    /// <summary>How long a request waits for a rebuild: as long as a write waits for its outcome.</summary>
    public static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(30);

    // One step may open a database, which takes seconds on a busy machine.
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(15);

    private long _advancedAt = long.MinValue;

    /// <summary>True for a while after each step. After the last one, the replica still has to elect itself.</summary>
    public bool IsAdvancing
        => Volatile.Read(ref _advancedAt) is not long.MinValue and var at && time.GetElapsedTime(at) < StepMax;

    /// <summary>Notes that a step is done.</summary>
    public void Advance() => Volatile.Write(ref _advancedAt, time.GetTimestamp());
}
