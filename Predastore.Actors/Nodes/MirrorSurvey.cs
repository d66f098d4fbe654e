using Predastore.Actors.Client;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Nodes;

/// <summary>
/// A voter that starts without one of its copies cannot tell whether that copy went on alone, with votes and acknowledgements
/// that the others lack. Only the other voters received those, so their reports decide. A voter whose node reports a failed
/// replica is not waited for: with the stale and the missing copy, that would be a third failed drive. Pure.
/// </summary>
/// <param name="own">The abstaining replica.</param>
/// <param name="others">Of each other node with a replica; null if it does not respond.</param>
internal sealed class MirrorSurvey(RaftStatus own, IReadOnlyList<NodeReport?> others)
{
    public const string Waits = "it started without one of its copies, which may be newer, so it votes only after all hosts "
        + "with a replica have responded. Start them. If one is lost, start this node once with --new-disk ID of its lost disk.";

    private readonly ReplicaReport[] _voters = [.. others.Select(report => report?.Replica).OfType<ReplicaReport>()
        .Where(replica => replica.Abstains || ReplicaRoles.Votes(replica.Role))];

    /// <summary>True if a leader counts on entries that this replica lacks, and so would never send them again.</summary>
    public bool IsStale => own.Leader is null && _voters.Any(leader => leader.Term >= own.Term && leader.Matches.Any(
        match => ReplicaId.From(match.Replica) == own.Id && match.Index > (own.LastTerm == leader.Term ? own.LastIndex : 0)));

    /// <summary>Null while a report is missing.</summary>
    public VoteFloor? Floor
    {
        get
        {
            if (_voters.Length + 1 < own.Members.Quorum
                || others.Any(report => report is null or { Replica: { Role: ReplicaRoles.Recovering, Reason: "" } }))
                return null;
            (ulong term, ulong index) = _voters.Select(voter => (voter.LastTerm, voter.LastIndex)).DefaultIfEmpty().Max();
            return new VoteFloor(_voters.Select(voter => voter.Term).DefaultIfEmpty().Max(), term, index);
        }
    }

    /// <summary>
    /// Leaves out the silent nodes that no configuration names, once a leader has responded. Without one, the missing copy may
    /// have added them.
    /// </summary>
    public static MirrorSurvey Of(RaftStatus own, IEnumerable<uint> asked, IReadOnlyList<NodeReport?> reports)
    {
        ReplicaReport[] heard = [.. reports.Select(report => report?.Replica).OfType<ReplicaReport>()];
        bool hasLeader = heard.Any(replica => replica.Role == ReplicaRoles.Leader && replica.Term >= own.Term);
        HashSet<uint> members = [.. heard.SelectMany(replica => Membership.From(replica.Members).All)
            .Concat(own.Members.All).Select(member => member.Node)];
        return new(own, [.. asked.Zip(reports)
            .Where(one => !hasLeader || one.Second is not null || members.Contains(one.First)).Select(one => one.Second)]);
    }
}
