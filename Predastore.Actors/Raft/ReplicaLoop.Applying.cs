using Akka.Event;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <content>Applying what is committed, and stopping where this program cannot.</content>
internal sealed partial class ReplicaLoop
{
    // Where the journal ended at the start, if there was much to apply again; else 0.
    private ulong _replayTo;

    // The Ready that is out, until its entries are applied.
    private Ready? _unapplied;
    private int _stallTicks;

    /// <summary>Why the replica has stopped for good; null while it runs.</summary>
    public string? HaltReason { get; private set; }

    // Entries that follow a snapshot wait until the snapshot is installed.
    private void OnApplyDue()
    {
        if (_unapplied is not { Install: null })
            return;
        ApplyCommitted();
        if (HaltReason is null)
            Publish();
    }

    private void ApplyCommitted()
    {
        if (_unapplied is not { } ready)
            return;
        _unapplied = null;
        if (!TryApply(ready.Committed))
            return;
        _book.Confirm(ready.Reads);
        RefuseReadsIfBehind();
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

    private bool TryApply(IReadOnlyList<Entry> entries)
    {
        if (entries.Count == 0)
            return true;
        _group.Metrics?.Timeline.Applying(entries[^1].Index);
        ReadOnlyMemory<byte>[] results;
        try
        {
            results = _state.Apply([.. entries.Select(entry => new CommittedEntry(
                new LogPosition(entry.Index, entry.Term), entry.Kind == EntryKind.EntryCommand, entry.Data.Memory))]);
        }
        catch (UnknownCommandException unknown)
        {
            Halt(unknown.Message);
            return false;
        }

        _book.Applied(entries, results);
        _settings.Copy?.Applied(entries);
        return true;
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
