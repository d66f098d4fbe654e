using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Reconciliation;

/// <summary>One change that brings the cluster closer to its definition.</summary>
/// <param name="Node">The node that it concerns.</param>
/// <param name="Text">For the status, the log and the audit. It continues "the cluster is".</param>
public abstract record ReconcileStep(uint Node, string Text)
{
    /// <summary>A difference that no change can settle yet.</summary>
    public sealed record Wait(uint Node, string Text) : ReconcileStep(Node, Text);

    /// <summary>Changes the Raft configuration.</summary>
    public sealed record ChangeGroup(MembershipChange Change, string Text) : ReconcileStep(Change.Replica.Node, Text);

    /// <summary>Records in the definition whether a node opens a replica.</summary>
    public sealed record AssignReplica(uint Node, bool HasReplica, string Text) : ReconcileStep(Node, Text);

    /// <summary>Replaces the ring, unless it has changed since it was observed.</summary>
    public sealed record ChangeRing(uint Node, IReadOnlyList<RingMember> Members, string Text) : ReconcileStep(Node, Text);

    /// <summary>Removes an empty disk permanently.</summary>
    public sealed record RemoveDisk(uint Node, uint Disk) : ReconcileStep(Node, $"removing the empty disk {Disk} of node {Node}");

    /// <summary>Removes a leaving node from the definition.</summary>
    public sealed record Forget(uint Node) : ReconcileStep(Node, $"removing node {Node}, which is no longer needed");
}
