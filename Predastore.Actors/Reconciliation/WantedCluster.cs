using Predastore.Actors.Metadata;

namespace Predastore.Actors.Reconciliation;

/// <summary>The cluster as it is defined.</summary>
/// <param name="Nodes">Its members.</param>
public sealed record WantedCluster(IReadOnlyList<WantedNode> Nodes)
{
    /// <summary>False if no node may be given a replica, or lose one, unless a command says so.</summary>
    public bool MovesReplicas { get; init; } = true;

    /// <summary>True if the operator has placed the replicas. They then move only away from leaving and dead nodes.</summary>
    public bool HasPlacedReplicas { get; init; }

    /// <summary>True if the operator has chosen the erasure coding scheme, so that new disks do not change it.</summary>
    public bool IsSchemeChosen { get; init; }

    public WantedNode? Find(uint node) => Nodes.FirstOrDefault(one => one.Node == node);

    public WantedCluster With(uint node, Func<WantedNode, WantedNode> change)
        => this with { Nodes = [.. Nodes.Select(one => one.Node == node ? change(one) : one)] };
}

/// <summary>A member as it is defined.</summary>
/// <param name="Node">Its number.</param>
/// <param name="HasReplica">True if it opens a replica when it starts. This stays true for as long as it votes.</param>
/// <param name="Disks">Its disks, as the ring should list them.</param>
public sealed record WantedNode(uint Node, bool HasReplica, IReadOnlyList<RingMember> Disks)
{
    public bool IsLeaving { get; init; }

    /// <summary>True if it may leave although the voters then tolerate fewer failures.</summary>
    public bool AcceptsFewer { get; init; }

    /// <summary>True if the operator has removed its replica, so that only a command brings it back.</summary>
    public bool IsReplicaRemoved { get; init; }

    /// <summary>True if no cluster file places a replica on it, so that it has one only in place of another node.</summary>
    public bool IsStandIn { get; init; }

    /// <summary>The disks to remove once they are drained.</summary>
    public IReadOnlyList<uint> LeavingDisks { get; init; } = [];

    public bool IsWitness => HasReplica && Disks.Count == 0;

    public string Zone => Disks.Count == 0 ? "" : Disks[0].Zone;
}
