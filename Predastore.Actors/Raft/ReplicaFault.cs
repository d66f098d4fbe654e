namespace Predastore.Actors.Raft;

/// <summary>The faults that a new replica repairs.</summary>
internal enum ReplicaFaultKind
{
    /// <summary>Its journal or its identity cannot be trusted.</summary>
    Damaged,

    /// <summary>It is an older copy, and has forgotten votes and entries.</summary>
    RolledBack,

    /// <summary>Its drive fails or is not mounted. The files may be sound.</summary>
    Unavailable,

    /// <summary>The group has dropped it, although its node should have a replica.</summary>
    Removed,

    /// <summary>Its state differs from that of the majority.</summary>
    Diverged,
}

/// <summary>Why a replica must not vote, or cannot.</summary>
internal sealed record ReplicaFault(ReplicaFaultKind Kind, string Reason);
