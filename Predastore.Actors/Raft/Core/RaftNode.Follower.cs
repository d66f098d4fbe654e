namespace Predastore.Actors.Raft.Core;

/// <content>Following: appends, heartbeats, snapshots.</content>
public sealed partial class RaftNode
{
    // The highest committed entry that, by a leader's word, this replica has acknowledged.
    private ulong _acknowledged;

    /// <summary>True once an append has shown that its log lacks an entry which it has acknowledged.</summary>
    public bool HasForgotten { get; private set; }

    /// <summary>
    /// Takes a snapshot that was received and verified, if it is newer than the state. The caller installs it once the Ready that names it is
    /// durable.
    /// </summary>
    public bool InstallSnapshot(SnapshotMeta snapshot, ReplicaId from)
    {
        if (AwaitsState && Log.TermOf(snapshot.Index) == snapshot.Term)
            return InstallState(snapshot, from);
        if (snapshot.Index <= Commit)
        {
            Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, LogIndex = Commit });
            return false;
        }

        if (Log.TermOf(snapshot.Index) == snapshot.Term)
        {
            // The log already reaches the snapshot. Later entries may have been acknowledged and counted, so none may be dropped.
            AdvanceCommitTo(snapshot.Index);
            Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, LogIndex = snapshot.Index });
            return false;
        }

        if (Role == RaftRole.Leader)
            throw new InvalidOperationException($"{Id} leads term {Term} without the committed entry {snapshot.Term}:{snapshot.Index}.");
        if (Role != RaftRole.Follower)
            BecomeFollower(Term, ReplicaId.None);
        Log.Reset(snapshot.Index, snapshot.Term, Membership.From(snapshot.Configuration));
        Commit = snapshot.Index;
        _handedOut = snapshot.Index;
        _firstUnsaved = 0;
        _install = snapshot;
        AwaitsState = false;
        Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, LogIndex = snapshot.Index });
        return true;
    }

    // The log is whole, and only the state was lost. The log now starts after the snapshot and keeps all later entries.
    private bool InstallState(SnapshotMeta snapshot, ReplicaId from)
    {
        if (snapshot.Index > Log.Persisted)
            return false;
        Log.Compact(snapshot.Index);
        AdvanceCommitTo(snapshot.Index);
        _handedOut = snapshot.Index;
        _firstUnsaved = Log.LastIndex > snapshot.Index ? snapshot.Index + 1 : 0;
        _install = snapshot;
        AwaitsState = false;
        Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, LogIndex = snapshot.Index });
        return true;
    }

    private void StepFromLeader(RaftMessage message, ReplicaId from)
    {
        if (Role == RaftRole.Leader)
            throw new InvalidOperationException($"Two leaders in term {Term}: {Id} and {from}.");
        if (Role != RaftRole.Follower || Leader != from)
            BecomeFollower(Term, from);
        _pauseTicks = (int)Math.Min(message.PauseTicks, _settings.ElectionTicks);
        _electionElapsed = -_pauseTicks;
        switch (message.Type)
        {
            case MessageType.MessageAppend:
                StepAppend(message, from);
                break;
            case MessageType.MessageHeartbeat:
                _acknowledged = Math.Max(_acknowledged, message.Commit);

                // A lost copy may have given the acknowledgement, and this copy may hold other entries of older terms.
                if (!Abstains || Log.LastTerm == Term)
                    AdvanceCommitTo(Math.Min(message.Commit, Log.LastIndex));
                GroupCommit = Math.Max(GroupCommit, message.LogIndex);
                if (message.Quiet)
                    break;
                Reply(from, new RaftMessage
                {
                    Type = MessageType.MessageHeartbeatReply,
                    Round = message.Round,
                    LogIndex = Log.LastIndex,
                    KnowsPauses = true,
                });
                break;
        }
    }

    private void StepAppend(RaftMessage message, ReplicaId from)
    {
        if (message.LogIndex < Commit)
        {
            // Entries up to the commit index always agree. They may be gone from the log after a compaction.
            Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, LogIndex = Commit });
            return;
        }

        if (Log.TermOf(message.LogIndex) != message.LogTerm)
        {
            HasForgotten |= message.LogIndex <= _acknowledged;
            ulong hint = Math.Min(message.LogIndex, Log.LastIndex);
            while (hint > Commit && Log.TermOf(hint) is { } term && term > message.LogTerm)
                hint--;
            Reply(from, new RaftMessage
            {
                Type = MessageType.MessageAppendReply,
                Reject = true,
                LogIndex = message.LogIndex,
                HintIndex = hint,
                HintTerm = Log.TermOf(hint) ?? 0,
            });
            return;
        }

        ulong first = Log.Merge(message.Entries, Commit, Has(RaftFault.TruncateOnEqual));
        if (first != 0 && (_firstUnsaved == 0 || first < _firstUnsaved))
            _firstUnsaved = first;
        ulong last = message.LogIndex + (ulong)message.Entries.Count;
        AdvanceCommitTo(Math.Min(message.Commit, last));
        if (!UnsentMessages.TryRaiseAcknowledgement(_replies, from, Term, last))
            Reply(from, new RaftMessage { Type = MessageType.MessageAppendReply, LogIndex = last });
    }

    private void AdvanceCommitTo(ulong index) => Commit = Math.Max(Commit, index);
}
