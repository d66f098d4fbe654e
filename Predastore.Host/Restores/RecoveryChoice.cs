using Predastore.Actors.Client;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;

namespace Predastore.Host.Restores;

/// <summary>Whether a recovery is needed, and from which source. Pure.</summary>
internal static class RecoveryChoice
{
    // Log entries carry the clocks of different nodes.
    private const long ClockSkewMs = 10_000;

    /// <summary>The best first. Equal sources keep their order.</summary>
    public static RecoverySource[] Rank(IEnumerable<RecoverySource> sources) =>
    [
        .. sources.OrderBy(source => source.IsPartial).ThenByDescending(source => ReplicaSeed.Order(source.Position))
            .ThenBy(source => source.Losses.Count),
    ];

    /// <summary>Why the operator has to choose; null if the first source is clearly the best.</summary>
    public static string? Doubt(RecoverySource[] ranked, IEnumerable<NodeReport> others, string? unread = null)
    {
        RecoverySource best = ranked[0];
        if (others.MaxBy(one => one.Replica?.LastIndex) is { } ahead && ahead.Replica?.LastIndex > best.Position.Index)
            return $"node {ahead.Node} has later changes, so it is better to stop that node and recover it instead";
        if (unread is not null && !best.WasInUse)
        {
            return $"{unread} was skipped and may be newer than {best.Name}; correct the error above (if the temporary directory "
                + "is full, set TMPDIR to a larger one)";
        }

        if (best.TimeMs != 0
            && Array.Find(ranked, one => one.Position != best.Position && one.TimeMs > best.TimeMs + ClockSkewMs) is { } later)
            return $"{best.Name} and {later.Name} may each have changes that the other lacks";
        return Array.FindIndex(ranked, one => one.Name == RecoverySource.Backup) > 0
            ? $"{best.Name} has newer metadata than the backup, but only a backup brings back lost shards"
            : null;
    }

    /// <summary>Why the cluster needs no recovery; null if the running nodes show no quorum.</summary>
    /// <param name="others">The other nodes that respond.</param>
    /// <param name="own">The replica of the stopped node, if it could start.</param>
    public static string? Quorum(IReadOnlyList<NodeReport> others, ReplicaId own)
    {
        if (LeaderOf(others) is { } leader)
            return $"the cluster still has a quorum, and node {leader.Node} is its leader";
        NodeReport[] voters = [.. others.Where(one => ReplicaRoles.Votes(one.Replica?.Role))];
        ReplicaId[] intact = [own, .. voters.Select(one => new ReplicaId(one.Node, one.Replica.Incarnation))];
        return voters.Select(one => Membership.From(one.Replica.Members))
            .FirstOrDefault(group => intact.Count(group.IsVoter) >= group.Quorum) is { } whole
            ? $"the replicas of nodes {string.Join(", ", intact.Where(whole.IsVoter).Select(id => id.Node).Order())} are a quorum"
            : null;
    }

    public static NodeReport? LeaderOf(IEnumerable<NodeReport> others)
        => others.FirstOrDefault(one => one.Replica?.Role == ReplicaRoles.Leader);
}
