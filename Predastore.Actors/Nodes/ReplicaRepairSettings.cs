using Predastore.Actors.Raft.Repair;

namespace Predastore.Actors.Nodes;

/// <summary>What a node needs from its process to replace its metadata replica.</summary>
/// <param name="RestartAsync">Begins a restart of the node, with the reason.</param>
/// <param name="Backoff">The same object after each such restart.</param>
public sealed record ReplicaRepairSettings(Func<string, Task> RestartAsync, RepairBackoff Backoff)
{
    /// <summary>False if the replica is meant to be outside the group.</summary>
    public required Func<bool> ShouldVote { get; init; }

    /// <summary>True if a start chooses another drive for the replica when its own is dead.</summary>
    public bool CanMove { get; init; }

    /// <summary>True if hosts can join without a change of this node's configuration, so that a rollback forgets them.</summary>
    public bool MayHaveUnknownPeers { get; init; }
}
