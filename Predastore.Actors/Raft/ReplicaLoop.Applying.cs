using System.Runtime.ExceptionServices;
using Akka.Event;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <content>Applying what is committed, and stopping where this program cannot.</content>
internal sealed partial class ReplicaLoop
{
    // The last entry of the journal at the start.
    private readonly ulong _journalEnd;

    // Where the journal ended at the start, if there was much to apply again; else 0.
    private ulong _replayTo;
    private int _stallTicks;

    // Set while the replica waits to apply an entry again. The failure then ends this loop.
    private (TimeSpan At, ExceptionDispatchInfo Failure)? _retry;

    /// <summary>Why the replica has stopped for good; null while it runs.</summary>
    public string? HaltReason { get; private set; }

    private bool IsSilent => HaltReason is not null || _retry is not null;

    private bool IsSoleLeader => _node.Role == RaftRole.Leader && _node.Log.Membership.Voters.Length == 1;

    // Other replicas can serve the reads meanwhile. A leader waits longer, because its followers apply the same batch.
    private bool IsApplierBlocked => !IsSoleLeader
        && _applier.BusyTicks > (_node.Role == RaftRole.Leader ? 3 : 1) * _settings.Core.ElectionTicks;

    /// <summary>Sets or clears the fault of the group. No other replica can replace a sole voter, so it gets none.</summary>
    public void PublishApplyFault()
    {
        ReplicaFault? fault = _settings.ApplyFailures.Fault;
        _group.ApplyFailure = fault?.Reason;
        _group.Report(_node.Log.Membership.Voters.Length > 1 ? fault : null);
    }

    private void FeedApplier()
    {
        ApplyBackPressure();
        if (_node.HasCommitted)
            WatchStall(ticked: false);
        while (_node.HasCommitted)
            Apply(_node.TakeCommitted());
    }

    private void Apply(IReadOnlyList<Entry> entries)
    {
        _applier.Enqueue(entries);
        ApplyBackPressure();
        RefuseReadsIfBehind();
    }

    // A snapshot must not replace the state under a batch. A batch that hangs must end the heartbeats, even if no other follows.
    private void ApplyBackPressure()
    {
        bool drains = _node.IsInstalling || _node.HasBulkBacklog || _applier.BusyTicks > _settings.Core.ElectionTicks / 2;
        _node.AwaitsApplier = _applier.Pending >= (drains ? 1 : LogApplier.BatchesMax);
    }

    // A single server with one client has nothing else to do, and waking the applier would only add latency.
    private void ApplyLoneEntry()
    {
        if (IsSilent || !IsSoleLeader || _node.Log.LastIndex != Applied + 1)
            return;
        WatchStall(ticked: false);
        if (!_node.HasCommitted)
            return;
        _applier.ApplyNow(_node.TakeCommitted());
        OnApplied();
    }

    private void OnApplied()
    {
        try
        {
            while (_applier.TryTake(out LogApplier.Batch? batch))
                _book.Applied(batch.Entries, batch.Results);
        }
        catch (UnknownCommandException unknown)
        {
            Halt(unknown.Message);
            return;
        }
        catch (Exception error) when (_applier.FailedUpTo is { } index)
        {
            _settings.ApplyFailures.Note(index, error);
            if (_settings.ApplyFailures.Fault is not { } fault)
                throw;
            RetryLater(fault, error);
            return;
        }

        if (_settings.ApplyFailures.NoteApplied(Applied))
            PublishApplyFault();
        if (Applied < _journalEnd)
            _group.Rebuild.Advance();
        if (_node.IsInstalling)
            return;
        FlushIfDue();
        Publish();
    }

    // The supervisor would start a replica that has run for a moment again at once, and each start replays the journal.
    private void RetryLater(ReplicaFault fault, Exception error)
    {
        TimeSpan pause = _settings.ApplyFailures.Pause;
        _retry = (Now + pause, ExceptionDispatchInfo.Capture(error));
        _log.Error("The metadata replica has stopped, and tries again in {0} s, because {1}", pause.TotalSeconds, fault.Reason);
        PublishApplyFault();
        _group.Publish(_group.Status with { Phase = RaftPhase.Recovering, Reason = fault.Reason, Readable = false });
        FailPending(fault.Reason);
    }

    private void WatchApplier()
    {
        _applier.Tick();
        if (IsApplierBlocked)
            _group.LeaveReadsToOthers();
    }

    private void StopApplier()
    {
        // The wait is long if the disk hangs.
        if (_applier.Pending > 0)
            _group.LeaveReadsToOthers();
        _applier.Stop(AsideTimeout);
    }

    // A backlog can take minutes, and other replicas can serve these reads now.
    private void RefuseReadsIfBehind()
    {
        if (!IsBehind)
            return;

        // The next status is published after the journal write, which may hang.
        if (_group.Status.Readable)
            _group.Publish(_group.Status with { Readable = false });
        _book.RefuseWaitingReads(RequestBook.CatchingUp);
    }

    // An apply that waits for the disk would stop the heartbeats. So committed entries wait in the log instead, within limits.
    private void WatchStall(bool ticked)
    {
        bool stalled = Applied < _node.Commit && _state.IsStalled;
        _stallTicks = !stalled ? 0 : _stallTicks + (ticked ? 1 : 0);
        _node.HoldsCommitted = stalled && _stallTicks < _settings.StallTicksMax && _node.Log.Bytes <= _settings.Compaction.BytesMax;
    }

    // Stop here, because this replica would diverge from the others. It stays silent until its program is updated.
    private void Halt(string reason)
    {
        HaltReason = reason;
        _log.Error("The metadata replica has halted: {0}", reason);
        // Set this before the answers, because a caller that gets one may read it at once.
        _group.Publish(_group.Status with { Phase = RaftPhase.Halted, Reason = reason, Readable = false });
        FailPending(reason);
    }
}
