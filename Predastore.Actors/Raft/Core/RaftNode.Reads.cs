namespace Predastore.Actors.Raft.Core;

/// <content>
/// Linearizable reads without a lease (dissertation, section 6.4): the commit index is taken after an entry of this term has
/// committed, then a round of heartbeats begun after the request confirms that this is still the leader.
/// </content>
public sealed partial class RaftNode
{
    private readonly List<ReadState> _reads = [];
    private readonly List<ulong> _readsWaiting = [];
    private readonly Queue<(ulong Round, ulong Index, ulong Context)> _readsAsked = new();
    private ulong _round;

    /// <summary>Asks for the index at which a read may be served; answered in <see cref="Ready.Reads"/>. Leader only.</summary>
    /// <returns>False if this is not the leader.</returns>
    public bool ReadIndex(ulong context)
    {
        if (Role != RaftRole.Leader)
            return false;
        Wake();
        if (Has(RaftFault.LeaseRead) && HasCommittedInTerm)
        {
            _reads.Add(new ReadState(context, Commit));
            return true;
        }

        _readsWaiting.Add(context);
        ReleaseReads();
        return true;
    }

    /// <summary>
    /// The index for a read of another replica, if that replica and this leader are a quorum, as in a group of three. Its request then says what its
    /// answer to a heartbeat would: it was still in this term after the read began. So no later leader was elected before the read.
    /// </summary>
    /// <param name="asker">The replica whose read it is.</param>
    /// <param name="term">Its term at a moment after the read began.</param>
    /// <returns>Null if the read needs <see cref="ReadIndex"/>.</returns>
    public ulong? ReadIndexOfTwo(ReplicaId asker, ulong term)
        => HasCommittedInTerm && (term == Term || Has(RaftFault.ReadOfOtherTerm))
            && Members.Voters.Count(voter => voter == Id || voter == asker) >= Members.Quorum ? Commit : null;

    // Starts one round for all waiting reads, unless a round is under way. Reads that arrive during a round need the next one.
    private void ReleaseReads()
    {
        if (_readsWaiting.Count == 0 || _readsAsked.Count > 0 || !(HasCommittedInTerm || Has(RaftFault.ReadBeforeOwnTerm)))
            return;
        _round++;
        foreach (ulong context in _readsWaiting)
            _readsAsked.Enqueue((_round, Commit, context));
        _readsWaiting.Clear();
        if (_progress.TryGetValue(Id, out Progress? own))
            own.Round = _round;
        BroadcastHeartbeats();
        ConfirmReads();
    }

    private void ConfirmReads()
    {
        Span<ulong> rounds = stackalloc ulong[Members.Voters.Length];
        for (int i = 0; i < rounds.Length; i++)
            rounds[i] = Members.Voters[i] == Id ? _round : _progress.TryGetValue(Members.Voters[i], out Progress? p) ? p.Round : 0;
        rounds.Sort();
        ulong confirmed = rounds[^Members.Quorum];
        while (_readsAsked.TryPeek(out (ulong Round, ulong Index, ulong Context) read) && read.Round <= confirmed)
        {
            _readsAsked.Dequeue();
            _reads.Add(new ReadState(read.Context, read.Index));
        }

        if (_readsAsked.Count == 0 && _readsWaiting.Count > 0)
            ReleaseReads();
    }

    private void FailReads()
    {
        foreach (ulong context in _readsWaiting.Concat(_readsAsked.Select(read => read.Context)))
            _reads.Add(new ReadState(context, 0));
        _readsWaiting.Clear();
        _readsAsked.Clear();
    }
}
