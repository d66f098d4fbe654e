using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Journal;
using Predastore.Actors.Raft.Repair;

namespace Predastore.Actors.Raft;

/// <summary>
/// Runs one replica: gives messages and ticks to the core, and carries out the result in the order send, persist, send, compact. Everything that
/// waits goes into one Ready, and that into one event. Votes and replies leave only after the event is durable, and heartbeats do not wait for it.
/// Committed entries go to the <see cref="LogApplier"/>. Nodes and the simulation run this same class. Not thread-safe.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "Its token source has no timer, and snapshots under way outlive the loop")]
internal sealed partial class ReplicaLoop
{
    private readonly RaftShellSettings _settings;
    private readonly RaftGroup _group;
    private readonly IReplicaHost _host;
    private readonly ILoggingAdapter _log;
    private readonly RaftNode _node;
    private readonly RequestBook _book;
    private readonly IStateMachine _state;
    private readonly LogApplier _applier;
    private string _folder;
    private string _whyStateless = "";
    private bool _pumping;
    private (RaftRole Role, ulong Term, ReplicaId Leader) _announced;

    /// <summary>Opens the state that the journal names, and publishes that the replica runs.</summary>
    /// <exception cref="JournalDamagedException">The journal and the state do not belong together.</exception>
    /// <exception cref="StateLostException">It is the only voter, and cannot rebuild its state.</exception>
    public ReplicaLoop(RaftShellSettings settings, RaftGroup group, JournalFold journal, IReplicaHost host, ILoggingAdapter log)
    {
        (_settings, _group, _host, _log, _state, _folder) = (settings, group, host, log, settings.Machine, journal.Folder);
        RaftState recovered = journal.State;
        RaftLog entries = recovered.Log;
        _state.Open(_folder, entries.BaseIndex);
        _applier = new LogApplier(_state, settings.Copy, host, group.Metrics?.Timeline, settings.PrefetchEntriesMin);
        RequireJournalOfState(entries);
        SnapshotMeta? rebuilt = Applied < entries.BaseIndex ? RebuildState(entries) : null;
        if (Applied > entries.BaseIndex)
            settings.Copy?.Applied(entries.Slice(entries.BaseIndex + 1, Applied, long.MaxValue));
        if (entries.LastIndex > Applied + (ulong)settings.ReplayMax)
            _replayTo = entries.LastIndex;
        _journalEnd = entries.LastIndex;
        _windowFrom = Now;
        var writer = new RaftMessage { ClusterId = settings.ClusterId, From = settings.Self.ToWire() };
        _history = settings.History is { } history ? new RaftHistory(history, writer, settings.Time, log) : null;
        group.History = _history;
        _cut = new CutTransfers<Outgoing>(settings.Time);
        RaftSettings core = settings.Core with { HasHistory = _history is not null, IsBulk = _state.IsBulk };
        _node = new RaftNode(settings.Self, settings.ClusterId, recovered, Applied, core, settings.Seed);
        if (group.MayBeStale)
            _node.Abstain();
        _opened = _node.Abstains ? 0 : _journalEnd;
        _starts = new KnownStarts(_state.StartOf, replica => _node.Log.Membership.Contains(replica));
        _book = new RequestBook(_node, settings.Self, SendOfBook, settings.PendingMax, () => Applied, AllowsGrowth);
        group.Attach(host.Offer, settings.PendingMax);
        Publish();
        _log.Info("Replica {0} is at term {1}, log ({2}, {3}], applied {4}: {5}",
            settings.Self, recovered.Term, entries.BaseIndex, entries.LastIndex, Applied, entries.Membership);
        if (rebuilt is not null && _node.InstallSnapshot(rebuilt, settings.Self))
            Wake();
    }

    /// <summary>The message that the host sends every <see cref="RaftShellSettings.TickInterval"/>.</summary>
    public static object Tick { get; } = new TickDue();

    /// <summary>The core, for those who only look.</summary>
    public RaftNode Node => _node;

    /// <summary>How many of the next ticks may come late, because the replica waits for nothing.</summary>
    public int IdleTicks => Applied == _node.Log.LastIndex && !_late ? _node.IdleTicks : 0;

    private ulong Applied => _applier.Applied.Index;

    private TimeSpan Now => _settings.Time.GetElapsedTime(0);

    /// <summary>Takes a message of a peer, of the <see cref="RaftGroup"/> or of this loop.</summary>
    /// <returns>False if the loop does not know the message.</returns>
    /// <exception cref="IOException">The state cannot be used any more. The host stops this loop and makes another one.</exception>
    public bool Receive(object message)
    {
        if (_retry is { } retry && Now >= retry.At)
            retry.Failure.Throw();
        if (IsSilent)
            return true;
        switch (message)
        {
            case RaftMessage raft: OnMessage(raft); break;
            case PumpDue: OnPump(); break;
            case LogApplier.Finished: OnApplied(); break;
            case TickDue: OnTick(); break;
            case RaftRequests.Propose propose: _book.OnPropose(propose); break;
            case RaftRequests.Read read: _book.OnRead(read); break;
            case ProposeRequest request: _book.OnForwarded(request); break;
            case ProposeReply reply: _book.OnForwardReply(reply); break;
            case ReadRequest request: OnReadRequest(request); break;
            case ReadReply reply: _book.OnForwardReply(reply); break;
            case RaftRequests.Change change: _book.OnChange(change); break;
            case ChangeRequest request: _book.OnForwarded(request); break;
            case ChangeReply reply: _book.OnForwardReply(reply); break;
            case RaftRequests.Transfer transfer: OnTransfer(transfer); break;
            case SnapshotRequest request: OnSnapshotRequest(request); break;
            case RaftRequests.Offered offer: offer.Answer.TrySetResult(!IsOfClone(offer.Message)); break;
            case RaftRequests.Received received: OnReceived(received); break;
            case SnapshotFailure failure: OnNotReceived(failure); break;
            case TablesTaken taken: OnTablesTaken(taken); break;
            case RaftRequests.Sent sent: OnSent(sent); break;
            case Flushed flushed: OnFlushed(flushed); break;
            case HistoryAnswer answer: _node.HistoryRead(answer.Request, answer.Found); break;
            case Trimmed: _trimming = false; break;
            case GroupRequest request: OnGroupRequest(request); break;
            case GroupReply reply: OnGroupReply(reply); break;
            case ReachPing ping: OnPing(ping); break;
            case ReachPong pong: OnPong(pong); break;
            case RaftRequests.Wake: _node.Wake(); break;
            case RaftRequests.Rejoin rejoin: _node.Rejoin(rejoin.Floor); break;
            case RaftRequests.Rewrite: OnRewrite(); break;
            case RaftRequests.Fail fail: throw new IOException(fail.Reason);
            default: return false;
        }

        Wake(message is TickDue);
        return true;
    }

    /// <summary>Ends snapshots under way, and answers everybody who waits.</summary>
    public void Stop()
    {
        _ending.Cancel();
        FailPending(RequestBook.Stopped);
        _cut.Dispose();
        StopApplier();
        AwaitAside();
    }

    // The state contains only entries of the journal. If the journal ends before the state or contradicts it, the journal was emptied or restored.
    // The replica has then forgotten votes, and a second vote in one term would break the guarantees of the group.
    private void RequireJournalOfState(RaftLog log)
    {
        LogPosition applied = _state.Applied;
        if (applied.Index > log.LastIndex)
            throw new JournalDamagedException($"its last entry is {log.LastIndex}, but the state already contains {applied}");
        if (log.TermOf(applied.Index) is { } term && term != applied.Term)
            throw new JournalDamagedException($"its entry {applied.Index} has term {term}, but the state has term {applied.Term} there");
    }

    // Returns null if the state has to come from the leader.
    private SnapshotMeta? RebuildState(RaftLog log)
    {
        List<string> failures = [_state.Damage ?? $"it ends at entry {Applied}, and the journal begins after {log.BaseIndex}"];
        if (_settings.Copy is { } copy && StateRebuild.TryReceive(copy, _state, log, failures, _group.Rebuild) is { } rebuilt)
        {
            _log.Warning("Rebuilt the state of replica {0} from the copy on the data disks: {1}", _settings.Self, failures[0]);
            return rebuilt;
        }

        string why = string.Join("; ", failures.Distinct());
        if (log.Membership.Voters is [var only] && only == _settings.Self)
            throw new StateLostException($"The metadata is damaged, and cannot be repaired without loss: {why}");
        string advice = $"If no replica has an intact state, stop all nodes and {_settings.Advice.Restore}";
        _whyStateless = $"its state was lost and is fetched from the leader; it serves no reads until then. {advice}";
        _log.Warning("Replica {0} fetches the state from the leader and serves no reads until then: {1}. {2}",
            _settings.Self, why, advice);
        return null;
    }

    // Queue one pump behind everything that waits now, so that all of it goes into one Ready.
    private void Wake(bool ticked = false)
    {
        if (IsSilent)
            return;
        do
        {
            LifeSigns signs = _node.TakeSigns();
            foreach (RaftMessage message in signs.Messages)
                Send(message);
            _book.Confirm(signs.Reads);
        }
        while (AskGatheredReads(overdue: false));
        ReadHistory();
        FeedApplier();
        if (_pumping)
            return;
        if (!_node.HasReady)
        {
            // Heartbeats need no Ready, and after a start the first one names the leader.
            if (!_node.IsInstalling && (ticked || _announced != (_node.Role, _node.Term, _node.Leader)))
                Publish();
            return;
        }

        _pumping = true;
        _host.Post(new PumpDue());
    }

    private bool AskGatheredReads(bool overdue)
    {
        if (_group.Reads.Take(overdue) is not { } read)
            return false;
        _book.OnRead(read);
        return true;
    }

    private void FailPending(string why)
    {
        _book.FailPending(why);
        _group.Reads.Take(overdue: true)?.Answer.TrySetException(RequestBook.Refused(why));
    }

    private void OnTick()
    {
        _node.Tick();
        _book.ExpireForwards();
        AskGatheredReads(overdue: true);
        WatchMembership();
        WatchLag();
        WatchApplier();
        RefuseReadsIfBehind();
        PingVoters();
        FetchState();
        WatchStall(ticked: true);
        TrimHistory();
        DropCutTransfers();
    }

    private void OnPump()
    {
        _pumping = false;
        WatchStall(ticked: false);
        if (!_node.HasReady)
            return;
        Ready ready = _node.TakeReady();
        foreach (RaftMessage message in ready.SendNow)
            Send(message);
        _book.Confirm(ready.Reads);

        // What is committed is durable already, so its clients need not wait for this write.
        if (ready.Install is null)
            Apply(ready.Committed);
        if (ready.Persist is not { } saved)
        {
            Carry(ready);
            return;
        }

        if (saved.Installed is not null)
            saved.Installed = new SnapshotMeta(saved.Installed);
        long from = _settings.Time.GetTimestamp();
        _host.Persist(saved, () =>
        {
            TimeSpan took = _settings.Time.GetElapsedTime(from);
            _group.Metrics?.Synced(took);
            _group.SyncTimed?.Invoke(took);
            _group.Metrics?.Timeline.Synced(ready.LastIndex, from);
            Measure(ready.LastIndex, took);
            Carry(ready);
            ApplyLoneEntry();
            Wake();
        });
    }

    private void Carry(Ready ready)
    {
        if (IsSilent)
            return;
        _node.Persisted(ready);
        if (ready.Install is { } install)
        {
            Install(install);
            Apply(ready.Committed);
        }

        foreach (RaftMessage message in ready.SendAfterPersist)
            Send(message);

        // Leadership may have been lost while the event was written. A snapshot names the leader of its term, so send none then.
        if (_node.Role == RaftRole.Leader)
            foreach (ReplicaId to in ready.SnapshotsWanted)
                SendSnapshot(to);
        CompactIfDue();
        Publish();
    }

    private void OnTransfer(RaftRequests.Transfer message)
    {
        ReplicaId to = _node.Log.Membership.Voters.FirstOrDefault(voter => voter.Node == message.Node);
        message.Answer.TrySetResult(_node.Transfer(to));
    }

    private void Send(RaftMessage message)
    {
        // The core acknowledges a snapshot to its sender, also one that this replica has rebuilt itself.
        if (ReplicaId.From(message.To) != _settings.Self)
            _settings.Peers.Send(message.To.Node, Stamped(message));
    }

    private void Publish()
    {
        bool lags = ObserveLag();
        _group.Publish(new RaftStatus
        {
            Phase = RaftPhase.Running,
            ClusterId = new Guid(_settings.ClusterId.Span, bigEndian: true),
            Id = _settings.Self,
            Boots = _settings.Start().Boots,
            LogClaim = LogClaim,
            Role = _node.Role,
            Leader = _node.Leader == ReplicaId.None ? null : _node.Leader.Node,
            Term = _node.Term,
            Commit = _node.Commit,
            Applied = Applied,
            BaseIndex = _node.Log.BaseIndex,
            LastIndex = _node.Log.LastIndex,
            LastTerm = _node.Log.LastTerm,
            Abstains = _node.Abstains,
            HasForgotten = _node.HasForgotten,
            Reason = _node.AwaitsState ? _whyStateless : "",
            Readable = !IsOutside && !IsBehind && !IsApplierBlocked && !_node.AwaitsState,
            IsBehind = lags,
            SnapshotFailure = _snapshotFailure,
            IsCaughtUpLeader = _node.Role == RaftRole.Leader && _applier.Applied.Term == _node.Term,
            Outside = IsOutside,
            Members = _node.Log.Membership,
            Matches = _node.Matches,
        });
        if (_announced == (_node.Role, _node.Term, _node.Leader))
            return;
        _announced = (_node.Role, _node.Term, _node.Leader);
        _log.Info("Replica {0} is {1} in term {2}, leader {3}", _settings.Self, _node.Role, _node.Term, _node.Leader);
    }

    private sealed class TickDue : INoSerializationVerificationNeeded;

    private sealed class PumpDue : INoSerializationVerificationNeeded;
}
