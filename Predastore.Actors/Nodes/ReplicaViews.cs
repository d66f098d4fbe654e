using Predastore.Actors.Client;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;

namespace Predastore.Actors.Nodes;

/// <summary>Turns the report of a replica into the input of the <see cref="Reconciler"/>.</summary>
public static class ReplicaViews
{
    public static ReplicaView Of(uint node, ReplicaReport report)
        => new(new ReplicaId(node, report.Incarnation), ConditionOf(report.Role), report.Term, Membership.From(report.Members))
        {
            LastIndex = report.LastIndex,
            IsUnverified = report.Unverified,
            IsBehind = report.Behind,
            Matches = report.Matches.ToDictionary(match => ReplicaId.From(match.Replica), match => match.Index),
        };

    private static ReplicaCondition ConditionOf(string role) => role switch
    {
        ReplicaRoles.Leader => ReplicaCondition.Leading,
        ReplicaRoles.Follower or ReplicaRoles.Learner => ReplicaCondition.Following,
        ReplicaRoles.Candidate => ReplicaCondition.Campaigning,
        ReplicaRoles.Waiting => ReplicaCondition.Waiting,
        ReplicaRoles.Removed => ReplicaCondition.Outside,
        _ => ReplicaCondition.Stopped,
    };
}
