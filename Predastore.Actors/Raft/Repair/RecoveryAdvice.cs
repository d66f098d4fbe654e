namespace Predastore.Actors.Raft.Repair;

/// <summary>Tells the operator what to run when a replica cannot repair itself. It never advises deleting anything.</summary>
/// <param name="Node">The node of the replica.</param>
public sealed record RecoveryAdvice(uint Node)
{
    /// <summary>Every node of a cluster may give the same advice, and two restored nodes would form two clusters.</summary>
    internal const string OneNodeOnly = "Recover the metadata on one node only, as docs/guides/recovery.md describes";

    /// <summary>The options of <c>s3d recover</c> that name this node's directories and keys; null if unknown.</summary>
    public string? Target { get; init; }

    /// <summary>The command that recovers the metadata, as a clause that begins with "run".</summary>
    public string Restore => Target is null ? "run 's3d recover' for this node" : $"run 's3d recover {Target}'";

    /// <summary>The damage, and what to do about it.</summary>
    public string For(string damage, bool isSoleVoter) => $"{damage.TrimEnd('.')}. " + (isSoleVoter
        ? $"No other node has the metadata, and nothing was deleted. Keep all files, and {Restore}"
        : ByHand);

    /// <summary>How the operator replaces a replica below feature level 5.</summary>
    internal string ByHand
        => "If the other replicas have a leader, move this node's metadata directory aside, start the node with --new-replica, "
            + $"and run 's3d admin replica replace --node {Node}'. If most of them are damaged, stop all nodes and {Restore}. "
            + OneNodeOnly;
}
