using Google.Protobuf;

namespace Predastore.Actors.Raft.Core;

/// <summary>
/// One replica as a pure state machine (Ongaro and Ousterhout 2014; Ongaro's dissertation 2014 for pre-vote, check-quorum, ReadIndex,
/// learners and one-at-a-time membership). Messages and ticks go in, a <see cref="Ready"/> comes out; disk, network, clock and threads
/// are the caller's. Not thread-safe.
/// <list type="bullet">
/// <item>At most one leader in a term; a leader never changes entries of its log, only adds.</item>
/// <item>Logs that agree on (index, term) agree on everything before; committed entries are in the log of every later leader.</item>
/// <item>Only entries of the leader's own term commit by counting; those before commit with them.</item>
/// <item>Term, vote and entries are durable before anybody is told of them; the leader counts itself only when they are.</item>
/// <item>A read is served at an index that was committed when a quorum, asked after the read, still followed the leader.</item>
/// <item>A configuration counts from when it is in the log; the next one only after it and an entry of this term are committed.</item>
/// </list>
/// </summary>
public sealed partial class RaftNode
{
    private readonly RaftSettings _settings;
    private readonly ByteString _clusterId;
    private readonly List<RaftMessage> _appends = [];
    private readonly List<RaftMessage> _replies = [];
    private SplitMix _random;
    private ulong _durableTerm;
    private ReplicaId _durableVote;
    private ulong _firstUnsaved;
    private SnapshotMeta? _install;
    private bool _readyOut;
    private bool _voteOut;
    private bool _installOut;
    private int _writeTicks;
    private int _signs;
    private int _electionElapsed;
    private int _electionTimeout;
    private int _heartbeatElapsed;

    /// <summary>Restores a replica.</summary>
    /// <param name="id">Who it is.</param>
    /// <param name="clusterId">16 B; messages of another cluster are ignored.</param>
    /// <param name="state">What was durable.</param>
    /// <param name="applied">
    /// Index up to which the state machine has applied; entries after it are handed out again. Before the log's start: nothing is handed
    /// out until a snapshot is installed.
    /// </param>
    /// <param name="settings">Timings and bounds.</param>
    /// <param name="seed">Of the election timeouts.</param>
    public RaftNode(
        ReplicaId id, ByteString clusterId, RaftState state, ulong applied, RaftSettings settings, ulong seed)
    {
        Id = id;
        _clusterId = clusterId;
        _settings = settings;
        _random = new SplitMix(seed);
        Log = state.Log;
        (Term, VotedFor) = (_durableTerm, _durableVote) = (state.Term, state.VotedFor);
        _handedOut = Math.Max(applied, Log.BaseIndex);
        AwaitsState = applied < Log.BaseIndex;

        // Applied entries were committed. If the commit index began at the start of the log, compaction could move the start beyond it.
        Commit = Math.Max(Log.BaseIndex, Math.Min(applied, Log.LastIndex));
        ResetElectionTimer();
    }

    /// <summary>Who this is.</summary>
    public ReplicaId Id { get; }

    /// <summary>The log.</summary>
    public RaftLog Log { get; }

    /// <summary>Newest term seen.</summary>
    public ulong Term { get; private set; }

    /// <summary>Vote in this term.</summary>
    public ReplicaId VotedFor { get; private set; }

    /// <summary>What it does.</summary>
    public RaftRole Role { get; private set; }

    /// <summary>The leader it follows, or <see cref="ReplicaId.None"/>.</summary>
    public ReplicaId Leader { get; private set; }

    /// <summary>Everything up to here is committed.</summary>
    public ulong Commit { get; private set; }

    /// <summary>
    /// The commit index that a leader has announced. This replica may not hold these entries yet, so the number only shows how far it is behind.
    /// Nothing is applied, answered or compacted because of it.
    /// </summary>
    public ulong GroupCommit { get; private set; }

    /// <summary>
    /// True if the state machine lacks entries that the log no longer holds. The log itself is whole, so this replica votes and acknowledges. It does
    /// not campaign, because a leader without a state could not send snapshots.
    /// </summary>
    public bool AwaitsState { get; private set; }

    /// <summary>True between <see cref="TakeReady"/> and <see cref="Persisted"/>.</summary>
    public bool IsReadyOut => _readyOut;

    /// <summary>Why the last message was ignored, for tests and logs; null if none was.</summary>
    public string? Ignored { get; private set; }

    private bool Has(RaftFault fault) => Shards.Planted.Possible && _settings.Fault == fault;

    private Membership Members => Log.Membership;

    // A configuration may remove the only voter that holds it. Until that configuration is committed, the removed voter still campaigns for the votes
    // of the others, or nobody could ever win (dissertation, section 4.2.2). After a restart the replica does not know what was committed, so it may
    // be a voter in any configuration since then.
    private bool MayCampaign => !AwaitsState && !Abstains && Log.MembershipsFrom(Commit).Any(members => members.IsVoter(Id));

    // A leader serves nothing before it has applied its backlog, so the other replicas get the first chance.
    private int BacklogTicks => HasBulkBacklog ? 2 * _settings.ElectionTicks : 0;

    /// <summary>Time passes.</summary>
    public void Tick()
    {
        _electionElapsed++;
        _writeTicks = _readyOut || AwaitsApplier ? _writeTicks + 1 : 0;
        if (Role == RaftRole.Leader)
            TickLeader();
        else if (_electionElapsed >= _electionTimeout + BacklogTicks && MayCampaign)
            Campaign(preVote: true, transfer: false);
    }

    /// <summary>Takes a message.</summary>
    public void Step(RaftMessage message)
    {
        Ignored = Refusal(message);
        if (Ignored is not null)
            return;
        ReplicaId from = ReplicaId.From(message.From);
        if (message.Type == MessageType.MessagePreVote)
            Wake();
        if (message.Term > Term && !StepHigherTerm(message, from))
            return;
        if (message.Term < Term)
        {
            StepLowerTerm(message, from);
            return;
        }

        switch (message.Type)
        {
            case MessageType.MessagePreVote or MessageType.MessageVote:
                StepVote(message, from);
                break;
            case MessageType.MessagePreVoteReply or MessageType.MessageVoteReply:
                StepVoteReply(message, from);
                break;
            case MessageType.MessageAppend or MessageType.MessageHeartbeat or MessageType.MessageSnapshot:
                StepFromLeader(message, from);
                break;
            case MessageType.MessageAppendReply or MessageType.MessageHeartbeatReply when Role == RaftRole.Leader:
                StepFromFollower(message, from);
                break;
            case MessageType.MessageTimeoutNow when MayCampaign && Role == RaftRole.Follower && !HasBulkBacklog:
                Campaign(preVote: false, transfer: true);
                break;
            default:
                Ignored = $"{message.Type} as {Role}";
                break;
        }
    }

    /// <summary>True if <see cref="TakeReady"/> has something to do and none is out.</summary>
    public bool HasReady => !_readyOut && !AwaitsApplier && (HasOutput || Applicable > _handedOut);

    /// <summary>True if <see cref="TakeSigns"/> has something: news that need wait for no write.</summary>
    public bool HasSigns => !(_readyOut && _voteOut) && Term == _durableTerm && _writeTicks <= _settings.WriteTicksMax
        && (_signs > 0 || _reads.Count > 0);

    private bool HasOutput => _appends.Count > 0 || _replies.Count > 0 || _reads.Count > 0 || _snapshotsWanted.Count > 0
        || _install is not null || Term != _durableTerm || VotedFor != _durableVote || _firstUnsaved != 0;

    // With many short writes one is under way at every tick. Only a write that lasts from one tick to the next is slow.
    private bool WritesLong => _writeTicks > 1;

    /// <summary>Takes everything that is to be done. <see cref="Persisted"/> must follow before the next one.</summary>
    public Ready TakeReady()
    {
        if (_readyOut)
            throw new InvalidOperationException("The last Ready is not persisted yet.");
        bool voteChanged = Term != _durableTerm || VotedFor != _durableVote;
        JournalEvent? persist = null;
        if (voteChanged || _firstUnsaved != 0 || _install is not null)
        {
            ReplicaId vote = Has(RaftFault.VoteNotPersisted) ? ReplicaId.None : VotedFor;
            persist = new JournalEvent { Term = Term, VotedFor = vote.ToWire(), Installed = _install };
            if (_firstUnsaved != 0)
            {
                persist.FirstIndex = _firstUnsaved;
                persist.Entries.AddRange(Log.Slice(_firstUnsaved, Log.LastIndex, long.MaxValue));
            }
        }

        // Apply at least twice as many bytes as are written meanwhile. A replica that applies less than it receives would fall behind for ever.
        long bytes = Math.Max(_settings.AppliedBytesMax, persist?.Entries.Sum(entry => 2L * entry.Data.Length) ?? 0);
        var ready = new Ready
        {
            Persist = persist,
            // Appends of a new term wait until the term is durable. Otherwise followers could count them, and the leader could restart in an older
            // term.
            SendNow = Has(RaftFault.AckBeforePersist) ? [.. _appends, .. _replies] : voteChanged ? [] : [.. _appends],
            SendAfterPersist = Has(RaftFault.AckBeforePersist) ? [] : voteChanged ? [.. _appends, .. _replies] : [.. _replies],
            Committed = TakeCommitted(bytes),
            Reads = [.. _reads],
            SnapshotsWanted = [.. _snapshotsWanted],
            Install = _install,
            LastIndex = _firstUnsaved != 0 ? Log.LastIndex : 0,
            LastTerm = Log.LastTerm,
        };
        (_durableTerm, _durableVote) = (Term, VotedFor);
        _firstUnsaved = 0;
        (_installOut, _install) = (_install is not null, null);
        _appends.Clear();
        _replies.Clear();
        _reads.Clear();
        _snapshotsWanted.Clear();
        (_readyOut, _voteOut, _signs) = (true, voteChanged, 0);
        return ready;
    }

    /// <summary>
    /// Takes heartbeats, answers to them and confirmed reads without a Ready, also while one is being persisted. They depend only on this term, which is already
    /// durable.
    /// </summary>
    public LifeSigns TakeSigns()
    {
        if (!HasSigns)
            return new LifeSigns([], []);
        RaftMessage[] messages = [.. _appends.Concat(_replies).Where(IsSign)];
        _appends.RemoveAll(IsSign);
        _replies.RemoveAll(IsSign);
        foreach (RaftMessage message in messages)
            message.Writing = message.Type == MessageType.MessageHeartbeatReply && WritesLong;
        ReadState[] reads = [.. _reads];
        _reads.Clear();
        _signs = 0;
        return new LifeSigns(messages, reads);
    }

    /// <summary>The event of the Ready that is out is durable (or it had none).</summary>
    public void Persisted(Ready ready)
    {
        (_readyOut, _installOut, _writeTicks) = (false, false, 0);
        EndAbstentionIfDurable();
        if (ready.LastIndex == 0)
            return;
        // A new leader may have replaced entries while they were written. The entries before those are durable and are not written again.
        if (_firstUnsaved == 0 || _firstUnsaved > ready.LastIndex)
            Log.MarkPersisted(ready.LastIndex, ready.LastTerm);
        else if (Log.TermOf(_firstUnsaved - 1) is { } term)
            Log.MarkPersisted(_firstUnsaved - 1, term);
        EndAbstentionIfDurable();
        if (Role == RaftRole.Leader && _progress.TryGetValue(Id, out Progress? own))
        {
            own.Acknowledge(Log.Persisted);
            AdvanceCommit();
        }
    }

    private string? Refusal(RaftMessage message)
    {
        if (message.ClusterId != _clusterId)
            return "message of another cluster";
        if (ReplicaId.From(message.To) != Id)
            return $"message for replica {ReplicaId.From(message.To)}, this is {Id}";
        if (message.Type is MessageType.MessagePreVote or MessageType.MessageVote && IsSoleVoter)
            return "the only voter elects itself";
        return Abstains && _floor is null ? "its journal may be an older copy" : null;
    }

    private bool StepHigherTerm(RaftMessage message, ReplicaId from)
    {
        bool asksVote = message.Type is MessageType.MessageVote or MessageType.MessagePreVote;
        if (asksVote && !message.Transfer && Leader != ReplicaId.None && _electionElapsed < _settings.ElectionTicks)
        {
            // A replica that was cut off or removed must not depose a leader that all others hear.
            Ignored = $"a leader is heard, {from} does not get a vote";
            return false;
        }

        if (message.Type == MessageType.MessagePreVote
            || (message.Type == MessageType.MessagePreVoteReply && !message.Reject))
            return true;
        bool fromLeader = message.Type is MessageType.MessageAppend or MessageType.MessageHeartbeat or MessageType.MessageSnapshot;
        BecomeFollower(message.Term, fromLeader ? from : ReplicaId.None);
        return true;
    }

    private void StepLowerTerm(RaftMessage message, ReplicaId from)
    {
        Ignored = $"term {message.Term} is over";
        switch (message.Type)
        {
            case MessageType.MessageAppend or MessageType.MessageHeartbeat or MessageType.MessageSnapshot:
                // Tell a leader of an older term that there is a newer one.
                Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, Reject = true });
                break;
            case MessageType.MessagePreVote:
                Reply(from, new RaftMessage { Type = MessageType.MessagePreVoteReply, Reject = true });
                break;
        }
    }

    private void BecomeFollower(ulong term, ReplicaId leader)
    {
        if (term > Term)
            (Term, VotedFor) = (term, ReplicaId.None);
        if (Role == RaftRole.Leader)
            FailReads();
        Role = RaftRole.Follower;
        Leader = leader;
        _progress.Clear();
        _snapshotsWanted.Clear();
        _historyWanted.Clear();
        ResetElectionTimer();
    }

    private void ResetElectionTimer()
    {
        _electionElapsed = 0;
        _electionTimeout = _settings.ElectionTicks + _random.Next(_settings.ElectionTicks);
    }

    private static bool IsSign(RaftMessage message) => message.Type is MessageType.MessageHeartbeat or MessageType.MessageHeartbeatReply;

    private RaftMessage Address(ReplicaId to, RaftMessage message)
    {
        if (IsSign(message))
            _signs++;
        message.ClusterId = _clusterId;
        message.From = Id.ToWire();
        message.To = to.ToWire();
        if (message.Term == 0)
            message.Term = Term;
        return message;
    }

    private void Reply(ReplicaId to, RaftMessage message) => _replies.Add(Address(to, message));
}
