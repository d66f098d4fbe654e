using Predastore.Actors.Backups;
using Predastore.Actors.Raft;

namespace Predastore.Host.Restores;

/// <summary>The metadata that a restore installs, wherever it comes from.</summary>
/// <param name="Rows">Not read yet. The caller disposes it.</param>
/// <param name="UntilMs">Up to when it has all changes; 0 if that is not known.</param>
/// <param name="Loss">Tells the operator what it is and what may be lost, before the confirmation.</param>
internal sealed record RestoreInput(ISnapshotSource Rows, long UntilMs, string Loss)
{
    public const string MoveOthersAway =
        "Stop all nodes. On every other node with a [[db]] entry, move the old metadata folder away, and keep it.";

    /// <summary>Opens the object data of a backup; null if there is only metadata.</summary>
    public Func<CancellationToken, IBackupData>? Data { get; init; }

    /// <summary>True if it comes from the store's own disks or replicas, and not from a backup.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>The node that gets the metadata, if it is not <see cref="RestoreTarget.Founder"/>.</summary>
    public uint? Founder { get; init; }

    /// <summary>What to do on the other nodes of a cluster file.</summary>
    public string OtherNodes { get; init; } = "Run this command with the same source for every other node, on its machine.";
}
