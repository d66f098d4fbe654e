namespace Predastore.Actors.Reconciliation;

/// <summary>Chooses the nodes that should vote. A move costs two restarts, so a replica stays unless a rule moves it.</summary>
public static class ReplicaPlacement
{
    private enum Fitness
    {
        Fit,
        DeadWithReplica,
        Unavailable,
    }

    /// <summary>The number of replicas that a cluster of this many nodes gets.</summary>
    public static int CountFor(int nodes) => nodes switch { <= 2 => nodes, <= 4 => 3, _ => 5 };

    /// <summary>Rounds down to an odd number, because an even one tolerates no more failures, and arises during a move.</summary>
    public static int OddCount(int replicas) => (replicas - 1) | 1;

    internal static List<WantedNode> Choose(WantedCluster wanted, ObservedCluster observed)
    {
        List<WantedNode> candidates = [.. wanted.Nodes.Where(node => !node.IsLeaving && !node.IsReplicaRemoved)];
        if (!wanted.MovesReplicas)
            return candidates.FindAll(node => node.HasReplica);

        // A file with three replicas has four during a move, and still wants three. So it does when a leaving witness has
        // lost its vote before a successor was assigned.
        int usual = wanted.HasPlacedReplicas
            ? OddCount(Math.Max(Assigned(wanted, observed), Math.Min(3, Listed(wanted))))
            : Math.Max(Recommended(wanted), Math.Min(3, candidates.Count(node => node.HasReplica)));
        int count = Math.Min(candidates.Count, Math.Max(Math.Max(usual, 1), candidates.Count(IsPinned)));

        // Hosts get their zones one restart at a time, and half of the labels would move replicas for nothing.
        bool hasZones = candidates.All(node => node.IsWitness || node.Zone.Length > 0);
        List<WantedNode> chosen = [];
        while (chosen.Count < count)
        {
            WantedNode best = candidates.OrderBy(node => FitnessOf(node, observed))
                .ThenByDescending(IsPinned)
                .ThenBy(node => hasZones && !node.IsWitness ? chosen.Count(other => other.Zone == node.Zone) : 0)
                .ThenByDescending(node => node.HasReplica)
                .ThenByDescending(node => observed.IsVoter(node.Node))
                .ThenByDescending(node => observed.Nodes.ContainsKey(node.Node))
                .ThenByDescending(node => node.Node == observed.Leader.Id.Node)
                .ThenByDescending(node => node.Node).First();
            chosen.Add(best);
            candidates.Remove(best);
        }

        return chosen;

        bool IsPinned(WantedNode node) => node.HasReplica && !IsDead(node.Node, observed)
            && (node.IsWitness || (wanted.HasPlacedReplicas && (!node.IsStandIn || IsOneOfTwoVoters(node.Node))));

        bool IsOneOfTwoVoters(uint node) => observed.Members.Voters.Length <= 2 && observed.IsVoter(node);
    }

    /// <summary>The nodes with a replica. A witness keeps its own even after it was replaced, and then does not count.</summary>
    internal static int Assigned(WantedCluster wanted, ObservedCluster observed) => wanted.Nodes.Count(
        node => node is { HasReplica: true, IsReplicaRemoved: false }
            && !(node.IsWitness && !observed.IsVoter(node.Node) && (node.IsLeaving || IsDead(node.Node, observed))));

    /// <summary>
    /// True while the replica of a node is in the group, or is one of the last three placed ones and its successor has no
    /// assignment. Only the assignments say how many placed replicas are wanted, so an earlier release would be permanent.
    /// </summary>
    internal static bool MustKeepReplica(uint node, WantedCluster wanted, ObservedCluster observed) => observed.IsInGroup(node)
        || (wanted.HasPlacedReplicas && wanted.Find(node) is { HasReplica: true, IsReplicaRemoved: false }
            && Listed(wanted) <= Math.Min(3, Choose(wanted, observed).Count));

    internal static bool IsAvailable(uint node, ObservedCluster observed)
        => observed.Nodes.ContainsKey(node) && !observed.InMaintenance.Contains(node);

    // After a restore, a host that is down may have the newest metadata.
    internal static bool IsDead(uint node, ObservedCluster observed)
        => observed.Dead.Contains(node) && !observed.InMaintenance.Contains(node) && !observed.Holds.PausesDeletions;

    private static int Listed(WantedCluster wanted)
        => wanted.Nodes.Count(node => node is { HasReplica: true, IsReplicaRemoved: false });

    // A replica that the operator has removed is not made up for on another node.
    private static int Recommended(WantedCluster wanted) => CountFor(wanted.Nodes.Count(node => !node.IsLeaving))
        - wanted.Nodes.Count(node => node is { IsReplicaRemoved: true, IsLeaving: false });

    private static Fitness FitnessOf(WantedNode node, ObservedCluster observed)
    {
        if (node.HasReplica)
            return IsDead(node.Node, observed) ? Fitness.DeadWithReplica : Fitness.Fit;
        return IsAvailable(node.Node, observed) ? Fitness.Fit : Fitness.Unavailable;
    }
}
