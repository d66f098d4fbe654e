using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Reconciliation;

/// <summary>The condition of a replica, in its own opinion.</summary>
public enum ReplicaCondition
{
    /// <summary>It is starting, damaged or halted.</summary>
    Stopped,

    /// <summary>It is empty, and waits to be added.</summary>
    Waiting,

    /// <summary>It has a log, but is not in the group. A learner is here too until it has received its own addition.</summary>
    Outside,

    /// <summary>It is a voter that hears no leader.</summary>
    Campaigning,

    /// <summary>It is a voter or a learner.</summary>
    Following,

    Leading,
}

/// <summary>What a replica has said of itself.</summary>
/// <param name="Id">Its incarnation is 0 if it does not know it.</param>
/// <param name="Condition">How it is.</param>
/// <param name="Term">The newest term that it has seen.</param>
/// <param name="Members">The newest configuration in its log.</param>
public sealed record ReplicaView(ReplicaId Id, ReplicaCondition Condition, ulong Term, Membership Members)
{
    public ulong LastIndex { get; init; }

    /// <summary>When its metadata was last restored; 0 for never. Logs from different restores cannot be compared.</summary>
    public long RestoredMs { get; init; }

    /// <summary>On the leader, the last log index that each member is known to hold.</summary>
    public IReadOnlyDictionary<ReplicaId, ulong> Matches { get; init; } = new Dictionary<ReplicaId, ulong>();

    /// <summary>True until the group has accepted its boot count. It may still turn out to be rolled back.</summary>
    public bool IsUnverified { get; init; }

    /// <summary>True if it follows, and does not keep up with its group.</summary>
    public bool IsBehind { get; init; }

    public bool Works => Condition is ReplicaCondition.Following or ReplicaCondition.Leading;

    /// <summary>True if it could stand in for another voter.</summary>
    public bool KeepsUp => Works && !IsBehind;
}
