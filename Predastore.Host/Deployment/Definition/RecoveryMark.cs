namespace Predastore.Host.Deployment.Definition;

/// <summary>
/// Says that <c>s3d recover</c> has started a new Raft group, so that all earlier replicas must be set aside. It is part of the
/// definition, and so spreads without a quorum. Of two recoveries, all hosts follow the later one. Pure.
/// </summary>
/// <param name="TimeMs">Later than every recovery that its host knew of, even under a wrong clock.</param>
/// <param name="Node">The first voter of the new group.</param>
/// <param name="Incarnation">That of its replica.</param>
internal sealed record RecoveryMark(long TimeMs, uint Node, ulong Incarnation)
{
    /// <summary>Changes nothing if the definition has a later recovery, or if the cluster has removed the node.</summary>
    public ClusterDefinition AddTo(ClusterDefinition definition)
        => IsAfter(definition.Recovery) && definition.Find(Node) is { } voter
            ? definition.With(voter with { HasReplica = true, IsReplicaRemoved = false }) with { Recovery = this }
            : definition;

    private bool IsAfter(RecoveryMark? other) => other is null || (TimeMs, Node).CompareTo((other.TimeMs, other.Node)) > 0;
}
