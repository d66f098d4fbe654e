using Akka.Actor;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <content>
/// Compaction of the journal, and the history that takes what it drops. Another thread writes the history and flushes the state,
/// because a slow disk would stop the heartbeats.
/// </content>
internal sealed partial class ReplicaLoop
{
    private const int TrimTicks = 100;
    private static readonly TimeSpan AsideTimeout = TimeSpan.FromSeconds(30);

    private readonly RaftHistory? _history;

    // Held by the thread that writes the history or flushes the state.
    private readonly Lock _aside = new();

    // True from the beginning of a flush until the journal is cut.
    private bool _compacting;
    private bool _rewriteDue;
    private bool _trimming;
    private int _trimTicks;

    // A flush that has ended, until the journal is cut for it.
    private Flushed? _flushed;

    // A replica that is alone has nobody to keep it for.
    private bool KeepsHistory => _history is not null && _settings.KeepsMore() && _node.Log.Membership.All.Count() > 1;

    // Call this only while no Ready is out. The event of a cut would drop the entries that are being written.
    private void CompactIfDue()
    {
        if (_flushed is { } flushed)
            Cut(flushed);
        if (_node.AwaitsState || _compacting)
            return;
        if (_rewriteDue && Applied >= _node.Log.BaseIndex)
        {
            _rewriteDue = false;
            JournalEvent whole = Compaction.Event(_node.Log, _node.Log.BaseIndex, _node.Term, _node.VotedFor, _folder);
            _host.Persist(whole, static () => { });
        }

        FlushIfDue();
    }

    // It writes no event, so any thread that has the turn may call it.
    private void FlushIfDue()
    {
        if (_node.AwaitsState || _compacting)
            return;
        ulong? to = _settings.Compaction.Times(_state.Scale).Due(_node.Log, Applied, LastUnneededInMemory());
        if (to is null && (_replayTo == 0 || Applied < _replayTo))
            return;
        if (Applied >= _replayTo)
            _replayTo = 0;
        Flush(to ?? 0);
    }

    // Flush the state before the entries that produced it are deleted.
    private void Flush(ulong to)
    {
        RaftLog log = _node.Log;
        IReadOnlyList<Entry> dropped = KeepsHistory ? log.Slice(log.BaseIndex + 1, to, long.MaxValue) : [];
        (ulong termBefore, string folder, ulong needed) = (log.BaseTerm, _folder, LastUnneeded(0));
        _compacting = true;
        RunAside(failure => new Flushed(to, folder, failure), () =>
        {
            if (dropped.Count > 0)
                _history!.Append(termBefore, dropped, needed);
            if (!Planted.Has(PlantedBug.CutBeforeFlush))
                _state.Flush();
            if (to > 0)
                _settings.Copy?.Reach(to, _ending.Token);
        });
    }

    private void OnRewrite()
    {
        _rewriteDue = true;
        if (!_node.IsReadyOut)
            CompactIfDue();
    }

    private void OnFlushed(Flushed flushed)
    {
        _flushed = flushed.Failure is null ? flushed : throw new IOException(flushed.Failure);
        WatchStall(ticked: false);
        if (!_node.IsReadyOut)
            CompactIfDue();
    }

    private void Cut(Flushed flushed)
    {
        (ulong to, _flushed) = (flushed.To, null);
        bool IsStillDue() => flushed.Folder == _folder && to > _node.Log.BaseIndex && to <= _node.Log.Persisted;
        if (!IsStillDue())
        {
            _compacting = false;
            return;
        }

        _host.Persist(Compaction.Event(_node.Log, to, _node.Term, _node.VotedFor, _folder), () =>
        {
            _compacting = false;

            // A snapshot may have been installed meanwhile and have reset the log. Its own event follows and replaces this one.
            if (IsStillDue())
                _node.Log.Compact(to);
            _host.DeleteEarlierEvents();
        });
    }

    // Entries wait in memory for a replica that gets a snapshot only if the history does not take them.
    private ulong LastUnneededInMemory()
    {
        ulong needed = LastUnneeded(_node.Log.BaseIndex);
        return needed != ulong.MaxValue && KeepsHistory && _history!.Takes ? ulong.MaxValue : needed;
    }

    // Files grow old, and others fill the disk, also while nothing is written here.
    private void TrimHistory()
    {
        if (++_trimTicks % TrimTicks != 0 || _trimming || _history is not { MayHaveFiles: true } history)
            return;
        ulong needed = LastUnneeded(0);
        _trimming = true;
        RunAside(_ => new Trimmed(), () => history.Trim(needed));
    }

    private void ReadHistory()
    {
        while (_node.TryTakeHistoryRequest(out HistoryRequest request))
        {
            (HistoryRequest asked, ulong last) = (request, _node.Log.BaseIndex);
            _host.RunAside(() =>
            {
                OldEntries? found = null;
                try
                {
                    found = _history!.Read(asked.After, last);
                }
                finally
                {
                    _host.Post(new HistoryAnswer(asked, found));
                }

                return Task.CompletedTask;
            });
        }
    }

    private void RunAside(Func<string?, object> ended, Action work) => _host.RunAside(() =>
    {
        string? failure = "the state of the replica could not be flushed";
        try
        {
            lock (_aside)
            {
                if (!_ending.IsCancellationRequested)
                    work();
            }

            failure = null;
        }
        catch (IOException error)
        {
            failure = error.Message;
        }
        finally
        {
            if (!_ending.IsCancellationRequested)
                _host.Post(ended(failure));
        }

        return Task.CompletedTask;
    });

    // The next loop opens the same state and history, so wait for the thread that may still write them.
    private void AwaitAside()
    {
        if (_aside.TryEnter(AsideTimeout))
            _aside.Exit();
    }

    private sealed record Flushed(ulong To, string Folder, string? Failure) : INoSerializationVerificationNeeded;

    private sealed record HistoryAnswer(HistoryRequest Request, OldEntries? Found) : INoSerializationVerificationNeeded;

    private sealed class Trimmed : INoSerializationVerificationNeeded;
}
