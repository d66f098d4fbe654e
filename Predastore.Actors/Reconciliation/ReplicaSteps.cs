using Predastore.Actors.Raft.Core;
using static Predastore.Actors.Reconciliation.ReconcileStep;

namespace Predastore.Actors.Reconciliation;

/// <summary>
/// The steps that make the chosen nodes the voters. A replica moves in this order: the new node is assigned one, restarts, learns
/// and votes; then the old voter is removed, and its node loses the assignment.
/// </summary>
internal sealed class ReplicaSteps(WantedCluster wanted, ObservedCluster observed)
{
    private readonly List<WantedNode> _chosen = ReplicaPlacement.Choose(wanted, observed);

    private Membership Members => observed.Members;

    public IEnumerable<ReconcileStep> All()
    {
        ReconcileStep?[] steps =
        [
            .. Members.Learners.Where(IsStale).Select(learner => new ChangeGroup(
                new(MembershipStep.Remove, learner), $"removing the unused learner {learner} of node {learner.Node}")),
            .. Members.Voters.Where(voter => IsUnwanted(voter.Node)).OrderBy(observed.Works)
                .ThenByDescending(voter => wanted.Find(voter.Node)?.IsLeaving).Select(Retire),
            .. _chosen.Select(node => node.HasReplica ? Admit(node.Node) : Assign(node.Node)),
            .. wanted.Nodes.Where(HasSpareReplica).Select(node => new AssignReplica(
                node.Node, false, $"releasing the metadata replica of node {node.Node}")),
        ];
        return steps.OfType<ReconcileStep>();
    }

    private bool IsUnwanted(uint node) => wanted.Find(node) switch
    {
        null => wanted.MovesReplicas && ReplicaPlacement.IsDead(node, observed),
        { IsLeaving: true } => true,
        { IsReplicaRemoved: true } => false,
        _ => wanted.MovesReplicas && _chosen.All(one => one.Node != node),
    };

    private bool IsStale(ReplicaId learner) => IsUnwanted(learner.Node)
        || (observed.ReplicaOf(learner.Node) is { Id.Incarnation: not 0 } running && running.Id != learner);

    private bool HasSpareReplica(WantedNode node) => wanted.MovesReplicas && node is { HasReplica: true, IsWitness: false }
        && IsUnwanted(node.Node) && !ReplicaPlacement.MustKeepReplica(node.Node, wanted, observed);

    private ReconcileStep? Retire(ReplicaId voter)
    {
        WantedNode? node = wanted.Find(voter.Node);
        bool isLeaving = node is { IsLeaving: true }, acceptsFewer = wanted.Nodes.Any(one => one.IsLeaving && one.AcceptsFewer);
        int remaining = Members.Voters.Count(other => other != voter && (observed.KeepsUp(other) || !observed.Works(voter)));
        bool hasSuccessor = _chosen.Any(one => !observed.IsVoter(one.Node) && ReplicaPlacement.IsAvailable(one.Node, observed));

        // Consent to fewer than five voters is no consent to fewer than three.
        int voters = Members.Voters.Length;
        bool cannotWait = isLeaving && (!wanted.MovesReplicas || (node!.AcceptsFewer && !hasSuccessor && voters > 3));
        if (remaining < _chosen.Count && !cannotWait)
        {
            uint[] awaited = [.. _chosen.Select(one => one.Node).Where(one => !Members.Voters.Any(
                other => other.Node == one && observed.KeepsUp(other)))];
            uint down = Array.Find(awaited, one => !observed.Nodes.ContainsKey(one));
            return new Wait(voter.Node, $"keeping the voter of node {voter.Node} until one works on node "
                + string.Join(" and ", awaited)
                + (down == 0 ? "" : $"; if node {down} stays down, remove it too, or add a host"));
        }

        // Only the operator may accept fewer than three voters. For a leaving node, Raft's refusal says how.
        if (voters == 3 && !acceptsFewer && !isLeaving)
            return null;
        bool acceptsLess = voters % 2 == 1 && (acceptsFewer || (voters > 3 && wanted.MovesReplicas));
        return new ChangeGroup(
            new(MembershipStep.Remove, voter, acceptsLess) { PlannedVoters = voters },
            $"removing the voter {voter} of node {voter.Node}");
    }

    // An empty replica starts only if most assigned nodes confirm the cluster, so there is at most one assignment too many.
    private ReconcileStep Assign(uint node)
    {
        if (!ReplicaPlacement.IsAvailable(node, observed))
            return new Wait(node, $"waiting for node {node}, which is down or in maintenance mode, to take a metadata replica");
        return ReplicaPlacement.Assigned(wanted, observed) > _chosen.Count
            ? new Wait(node, $"moving another metadata replica before node {node} gets one")
            : new AssignReplica(node, true, $"assigning a metadata replica to node {node}");
    }

    // Only an empty replica is added. The log of any other may be from before a restore, or have forgotten votes.
    private ReconcileStep? Admit(uint node) => observed.ReplicaOf(node) switch
    {
        { } replica when Members.IsVoter(replica.Id) => null,
        { } replica when Members.Contains(replica.Id) => Promote(replica),
        { Condition: ReplicaCondition.Waiting } replica => AddLearner(replica.Id),
        not null => new Wait(node, $"waiting for node {node} to start a new metadata replica"),
        null when observed.Nodes.ContainsKey(node) => new Wait(node, $"waiting for node {node} to restart with its replica"),
        null => observed.IsVoter(node) ? null : new Wait(node, $"waiting for node {node} to respond, to make it a voter"),
    };

    private ReconcileStep? AddLearner(ReplicaId replica)
    {
        uint node = replica.Node;
        if (Members.Learners.Any(learner => learner.Node == node))
            return null;

        // A copy of the leader would outvote the replica that is right.
        if (observed.Holds.Divergence?.Nodes.Contains(observed.Leader.Id.Node) == true)
            return new Wait(node, $"not filling the replica of node {node}, because that of the leader differs from others");
        return observed.GrowthObstacle is { } obstacle && !observed.IsVoter(node)
            ? new Wait(node, $"not adding the metadata replica of node {node} yet, because {obstacle}")
            : new ChangeGroup(new(MembershipStep.AddLearner, replica), $"adding the replica {replica} of node {node}");
    }

    private ReconcileStep Promote(ReplicaView learner)
    {
        uint node = learner.Id.Node;
        ulong held = observed.Leader.Matches.GetValueOrDefault(learner.Id);
        if (!learner.Works || held == 0 || held + RaftNode.CaughtUpEntries < observed.Leader.LastIndex)
            return new Wait(node, $"copying the metadata to the new replica of node {node}");

        // A node has one vote. Its former replica does not run, so removing it first costs no working voter.
        return Members.Voters.FirstOrDefault(voter => voter.Node == node) is { Node: > 0 } former
            ? new ChangeGroup(new(MembershipStep.Remove, former, true), $"removing the lost voter {former} of node {node}")
            : new ChangeGroup(new(MembershipStep.Promote, learner.Id), $"making the replica {learner.Id} of node {node} a voter");
    }
}
