namespace Predastore.Actors.Raft.Core;

/// <content>Elections: who may lead. Pre-vote first, so that a replica that cannot win changes nobody's term.</content>
public sealed partial class RaftNode
{
    private readonly Dictionary<ReplicaId, bool> _votes = [];
    private VoteFloor? _floor;

    /// <summary>
    /// True while its journal may be an older copy. It ignores all messages until <see cref="Rejoin"/>. Then, until its own log
    /// has reached the floor, it does not campaign, and votes only for a log that has.
    /// </summary>
    public bool Abstains { get; private set; }

    /// <summary>
    /// True if it is the only voter of every configuration that may be in force. It then votes for nobody else, so another leader
    /// proves that its journal is an older copy from before the group grew.
    /// </summary>
    public bool IsSoleVoter => Members.Voters.Length == 1
        && Log.MembershipsFrom(Commit).All(members => members.Voters is [var only] && only == Id);

    /// <summary>Call it before the first message or tick.</summary>
    public void Abstain() => Abstains = true;

    /// <summary>Takes what the other voters have reported since this replica began to abstain.</summary>
    public void Rejoin(VoteFloor floor)
    {
        // The lowest floor counts, or a busy group would stay ahead for ever.
        if (!Abstains || _floor?.IsReachedBy(floor.LogTerm, floor.LogIndex) == true)
            return;
        _floor = floor;
        if (floor.Term > Term)
            BecomeFollower(floor.Term, ReplicaId.None);

        // It may already have voted in this term.
        if (VotedFor == ReplicaId.None)
            VotedFor = Id;
        EndAbstentionIfDurable();
    }

    private void EndAbstentionIfDurable()
    {
        if (_floor is { } floor && !_readyOut && _install is null && (Term, VotedFor) == (_durableTerm, _durableVote)
            && floor.IsReachedBy(Log.TermOf(Log.Persisted) ?? 0, Log.Persisted))
            (Abstains, _floor) = (false, null);
    }

    private void Campaign(bool preVote, bool transfer)
    {
        Leader = ReplicaId.None;
        ResetElectionTimer();
        _votes.Clear();
        if (preVote)
        {
            Role = RaftRole.PreCandidate;
        }
        else
        {
            Role = RaftRole.Candidate;
            Term++;
            VotedFor = Id;
        }

        _votes[Id] = true;
        if (CountVotes())
            return;
        foreach (ReplicaId voter in Members.Voters)
        {
            if (voter == Id)
                continue;
            Reply(voter, new RaftMessage
            {
                Type = preVote ? MessageType.MessagePreVote : MessageType.MessageVote,
                Term = preVote ? Term + 1 : Term,
                LogIndex = Log.LastIndex,
                LogTerm = Log.LastTerm,
                Transfer = transfer,
            });
        }
    }

    private void StepVote(RaftMessage message, ReplicaId from)
    {
        bool preVote = message.Type == MessageType.MessagePreVote;
        bool upToDate = message.LogTerm > Log.LastTerm
            || (message.LogTerm == Log.LastTerm && message.LogIndex >= Log.LastIndex)
            || Has(RaftFault.VoteForShorterLog);
        bool free = preVote
            ? message.Term > Term || VotedFor == from
            : VotedFor == from || (VotedFor == ReplicaId.None && Leader == ReplicaId.None);

        // The candidate decides who is a voter, because this replica's configuration may be older, or newer and never committed. A learner that does
        // not know of its promotion must vote, or the group could stop although a quorum is alive. A replica without a configuration never votes.
        bool grant = Members.Voters.Length > 0 && upToDate && free
            && _floor?.IsReachedBy(message.LogTerm, message.LogIndex) != false;
        if (grant && !preVote)
        {
            VotedFor = from;
            ResetElectionTimer();
        }

        // Two candidates of one term may split the votes. One of them tries again early, so that this costs no second timeout.
        if (!preVote && Role == RaftRole.Candidate && Id.Node < from.Node)
            _electionElapsed = Math.Max(_electionElapsed, _electionTimeout - (_settings.ElectionTicks / 2));

        Reply(from, new RaftMessage
        {
            Type = preVote ? MessageType.MessagePreVoteReply : MessageType.MessageVoteReply,
            Term = grant ? message.Term : Term,
            Reject = !grant,
        });
    }

    private void StepVoteReply(RaftMessage message, ReplicaId from)
    {
        bool preVote = message.Type == MessageType.MessagePreVoteReply;
        RaftRole asked = preVote ? RaftRole.PreCandidate : RaftRole.Candidate;

        // A granted pre-vote carries the term that it was asked for, so that a vote of an older campaign does not count for this one.
        if (Role != asked || (preVote && !message.Reject && message.Term != Term + 1))
        {
            Ignored = $"{message.Type} as {Role}";
            return;
        }

        _votes[from] = !message.Reject;
        CountVotes();
    }

    private bool CountVotes()
    {
        int granted = Members.Voters.Count(voter => _votes.GetValueOrDefault(voter));
        int refused = Members.Voters.Count(voter => _votes.TryGetValue(voter, out bool yes) && !yes);
        if (granted >= Members.Quorum)
        {
            if (Role == RaftRole.PreCandidate)
                Campaign(preVote: false, transfer: false);
            else
                BecomeLeader();
            return true;
        }

        if (refused >= Members.Quorum)
            BecomeFollower(Term, ReplicaId.None);
        return false;
    }
}
