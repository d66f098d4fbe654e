namespace Predastore.Actors.Reconciliation;

/// <summary>Measures how long the replica of each node has been out of service. Each term begins at zero.</summary>
/// <param name="deadAfter">After this long, the replica moves to another node.</param>
public sealed class DeadNodes(TimeSpan deadAfter)
{
    private Dictionary<uint, TimeSpan> _since = [];
    private ulong _term;

    /// <summary>True if no replica was out of service at the last observation.</summary>
    public bool IsEmpty => _since.Count == 0;

    /// <summary>Takes an observation, and returns <see cref="ObservedCluster.Dead"/>.</summary>
    public uint[] Update(WantedCluster wanted, ObservedCluster observed, TimeSpan now)
    {
        if (observed.Leader.Term != _term)
            (_since, _term) = ([], observed.Leader.Term);
        _since = wanted.Nodes.Where(node => node.HasReplica).Select(node => node.Node)
            .Union(observed.Members.All.Select(replica => replica.Node)).Where(IsDown)
            .ToDictionary(node => node, node => _since.GetValueOrDefault(node, now));
        return [.. _since.Keys.Where(node => now - _since[node] >= deadAfter)];

        // A node that waits for its turn to restart, or whose new replica is being filled, is not down.
        bool IsDown(uint node) => observed.ReplicaOf(node) is { } replica
            ? replica.Condition is ReplicaCondition.Stopped or ReplicaCondition.Campaigning
            : !observed.Nodes.ContainsKey(node) || observed.IsVoter(node);
    }
}
