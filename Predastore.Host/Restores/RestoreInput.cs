using Predastore.Actors.Backups;
using Predastore.Actors.Raft;

namespace Predastore.Host.Restores;

/// <summary>The metadata that a restore installs, wherever it comes from.</summary>
/// <param name="Rows">Not read yet. The caller disposes it.</param>
/// <param name="UntilMs">The recovery point: the time up to which it has all changes; 0 if unknown.</param>
/// <param name="Loss">Printed before the confirmation: what is restored, and what may be lost.</param>
internal sealed record RestoreInput(ISnapshotSource Rows, long UntilMs, string Loss)
{
    /// <summary>Opens the object data of a backup; null if there is only metadata.</summary>
    public Func<CancellationToken, IBackupData>? Data { get; init; }

    /// <summary>True if the backup could not read some of the data that its metadata refers to.</summary>
    public bool LacksData { get; init; }

    /// <summary>True if it comes from the cluster's own disks or replicas, and not from a backup.</summary>
    public bool IsCurrent { get; init; }

    /// <summary>True if another host has already recovered the metadata, so that only shards are written.</summary>
    public bool OnlyFills { get; init; }

    /// <summary>True if the master keys came out of the backup, so that the operator has no file with them.</summary>
    public bool UsesPassphrase { get; init; }

    /// <summary>The node that gets the metadata, if it is not <see cref="RestoreTarget.Founder"/>.</summary>
    public uint? Founder { get; init; }

    /// <summary>What the operator must run for the other nodes of the cluster; null for nothing.</summary>
    public string? OtherNodes { get; init; }
}
