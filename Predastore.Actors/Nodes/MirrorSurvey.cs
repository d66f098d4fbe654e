using Predastore.Actors.Client;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Nodes;

/// <summary>
/// A voter that starts without one of its copies cannot tell whether that copy went on alone, with votes and acknowledgements
/// that the others lack. Only the other voters received those, so their reports decide. A voter whose node reports a failed
/// replica is not waited for: with the stale and the missing copy, that would be a third failed drive. Pure.
/// </summary>
internal sealed class MirrorSurvey
{
    public const string Waits = "it started without one of its copies, which may be newer, so it votes only after all hosts "
        + "with a replica have responded. Start them. If one is lost, start this node once with --new-disk ID of its lost disk.";

    /// <param name="own">The abstaining replica.</param>
    /// <param name="asked">The other nodes with a replica. This list may be as stale as the mirror.</param>
    /// <param name="reports">Of those that have responded.</param>
    public MirrorSurvey(RaftStatus own, IEnumerable<uint> asked, IReadOnlyList<NodeReport> reports)
    {
        NodeReport[] running = [.. reports.Where(one => one.Replica is { } replica && IsRunning(replica))];
        Membership newest = running.Select(one => (End: EndOf(one.Replica), Members: Membership.From(one.Replica.Members)))
            .Append((End: (own.LastTerm, own.LastIndex), own.Members)).MaxBy(log => log.End).Members;

        // A learner may not know of its promotion yet, but it votes.
        ReplicaReport[] voters = [.. running.Where(one => one.Replica.Role != ReplicaRoles.Learner || IsVoter(one))
            .Select(one => one.Replica)];
        IsStale = own.HasForgotten || (own.Leader is null && voters.Any(voter => CountsOnMore(voter, own)));

        // Without a leader, the missing copy may have added a node that no log names.
        bool hasLeader = voters.Any(voter => voter.Role == ReplicaRoles.Leader && voter.Term >= own.Term);
        IEnumerable<uint> needed = newest.Voters.Select(voter => voter.Node).Where(node => node != own.Id.Node)
            .Union(asked.Where(node => !hasLeader || newest.Learners.Any(learner => learner.Node == node)));
        if (running.Count(IsVoter) + 1 < newest.Quorum || needed.Except(reports.Select(one => one.Node)).Any()
            || reports.Any(one => one.Replica is { Role: ReplicaRoles.Recovering, Reason: "" }))
            return;
        (ulong term, ulong index) = voters.Select(EndOf).DefaultIfEmpty().Max();
        Floor = new VoteFloor(voters.Select(voter => voter.Term).DefaultIfEmpty().Max(), term, index);

        bool IsVoter(NodeReport one) => newest.IsVoter(new ReplicaId(one.Node, one.Replica.Incarnation));
    }

    /// <summary>True if a leader counts on entries that this replica lacks, and so would never send them again.</summary>
    public bool IsStale { get; }

    /// <summary>Null while a report is missing.</summary>
    public VoteFloor? Floor { get; }

    // A removed voter leads and campaigns until its removal is committed.
    private static bool IsRunning(ReplicaReport replica)
        => replica.Abstains || ReplicaRoles.Votes(replica.Role) || replica.Role is ReplicaRoles.Learner or ReplicaRoles.Removed;

    private static (ulong Term, ulong Index) EndOf(ReplicaReport replica) => (replica.LastTerm, replica.LastIndex);

    private static bool CountsOnMore(ReplicaReport leader, RaftStatus own) => leader.Term >= own.Term && leader.Matches.Any(
        match => ReplicaId.From(match.Replica) == own.Id && match.Index > (own.LastTerm == leader.Term ? own.LastIndex : 0));
}
