using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Reconciliation;

/// <summary>The cluster as it was a moment ago.</summary>
/// <param name="Leader">The replica of the leader.</param>
/// <param name="Nodes">The nodes that have responded.</param>
public sealed record ObservedCluster(ReplicaView Leader, IReadOnlyDictionary<uint, ObservedNode> Nodes)
{
    /// <summary>The nodes that have been down, or without a working replica, for so long that their replica moves.</summary>
    public IReadOnlyCollection<uint> Dead { get; init; } = [];

    public IReadOnlyCollection<uint> InMaintenance { get; init; } = [];

    public RingRow Ring { get; init; } = new();

    /// <summary>The registered disks.</summary>
    public IReadOnlyList<ObservedDisk> Disks { get; init; } = [];

    public SafetyHolds Holds { get; init; } = new();

    /// <summary>Why no further node or disk may be added now; null if they may.</summary>
    public string? GrowthObstacle { get; init; }

    public Membership Members => Leader.Members;

    public ReplicaView? ReplicaOf(uint node) => Nodes.GetValueOrDefault(node)?.Replica;

    public bool Works(ReplicaId replica) => ReplicaOf(replica.Node) is { Works: true } view && view.Id == replica;

    public bool KeepsUp(ReplicaId replica) => Works(replica) && ReplicaOf(replica.Node)!.KeepsUp;

    public bool IsVoter(uint node) => Members.Voters.Any(voter => voter.Node == node);

    public bool HasWorkingVoter(uint node) => Members.Voters.Any(voter => voter.Node == node && Works(voter));

    public bool IsInGroup(uint node) => Members.All.Any(replica => replica.Node == node);
}

/// <summary>What a node has reported.</summary>
/// <param name="Replica">Null if it runs without one.</param>
/// <param name="FailedDisks">The disks that it cannot use.</param>
public sealed record ObservedNode(ReplicaView? Replica, IReadOnlyCollection<uint> FailedDisks);

/// <summary>A registered disk, and the number of shards that the metadata places on it.</summary>
public sealed record ObservedDisk(uint Id, uint Node, StorageState State, ulong Shards);
