using Akka.Event;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <content>Snapshots to and from other replicas, and compaction of the journal.</content>
internal sealed partial class ReplicaLoop
{
    // Ticks between two requests. A second one during a snapshot would be refused anyway.
    private const int FetchTicks = 20;

    private readonly HashSet<ReplicaId> _filling = [];

    // Index of the snapshot that a replica was sent, until it has caught up with what came after it.
    private readonly Dictionary<ReplicaId, ulong> _snapshots = [];

    // Cancels running transfers when the loop stops. They keep the state open, and the restarted replica could not open it.
    private readonly CancellationTokenSource _ending = new();
    private int _fetchTicks;
    private bool _compacting;

    private void FetchState()
    {
        if (!_node.AwaitsState || _node.Leader == ReplicaId.None || _fetchTicks++ % FetchTicks != 0)
            return;
        _settings.Peers.Send(_node.Leader.Node, new SnapshotRequest { From = _settings.Self.ToWire() });
    }

    private void OnSnapshotRequest(SnapshotRequest request)
    {
        var from = ReplicaId.From(request.From);
        if (_node.Role == RaftRole.Leader && _node.Log.Membership.Contains(from))
            SendSnapshot(from);
    }

    private void SendSnapshot(ReplicaId to)
    {
        if (!_filling.Add(to))
            return;
        ISnapshotSource snapshot = _state.TakeSnapshot();
        var message = new RaftMessage
        {
            Type = MessageType.MessageSnapshot,
            ClusterId = _settings.ClusterId,
            From = _settings.Self.ToWire(),
            To = to.ToWire(),
            Term = _node.Term,
            Snapshot = new SnapshotMeta
            {
                Index = snapshot.Position.Index,
                Term = snapshot.Position.Term,
                Configuration = _node.Log.MembershipAt(snapshot.Position.Index).ToWire(),
            },
        };
        if (Planted.Has(PlantedBug.SnapshotWithoutConfiguration))
            message.Snapshot.Configuration = Membership.Empty.ToWire();
        _snapshots[to] = snapshot.Position.Index;
        _log.Info("Sending a snapshot at {1} to replica {0}, because the log no longer reaches back to it", to, snapshot.Position);
        Stamped(message);

        // Send on another thread. While the peer accepts everything at once, the sending code would otherwise run on the replica's own thread.
        _host.RunAside(() => SendSnapshotAsync(to, message, snapshot));
    }

    private async Task SendSnapshotAsync(ReplicaId to, RaftMessage message, ISnapshotSource snapshot)
    {
        bool delivered = false;
        try
        {
            // Set no time limit. The data plane aborts the transfer if it makes no progress.
            using (snapshot)
                delivered = await _settings.Peers.SendSnapshotAsync(to.Node, message, snapshot, _ending.Token).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // Tell the core that the snapshot has ended, whatever the error was. The leader then probes the follower again and may send another one.
            _log.Warning("Could not send a snapshot to replica {0}: {1}", to, error.Message);
        }

        // A peer that asked again meanwhile will ask once more.
        _host.Post(new RaftRequests.Sent(to, message.Snapshot.Index, delivered));
    }

    private void OnSent(RaftRequests.Sent message)
    {
        _filling.Remove(message.To);
        if (!message.Delivered)
            _snapshots.Remove(message.To);
        _node.SnapshotSent(message.To, message.Index, message.Delivered);
    }

    private void OnReceived(RaftRequests.Received received)
    {
        if (WasSenderReplaced(received.Message))
        {
            _state.Discard(received.Message.Snapshot.Folder);
            return;
        }

        _node.Step(received.Message);
        bool taken = _node.Ignored is null && received.Message.Term == _node.Term
            && _node.InstallSnapshot(received.Message.Snapshot, ReplicaId.From(received.Message.From));
        if (!taken)
            _state.Discard(received.Message.Snapshot.Folder);
    }

    // The event that names the folder is durable, so the folder now holds the state.
    private void Install(SnapshotMeta snapshot)
    {
        _log.Info("Replacing the state at {1} by a received snapshot at {0}", snapshot.Index, Applied);
        _folder = snapshot.Folder;
        _state.Install(_folder);
        _book.AnswerApplied();
    }

    private void CompactIfDue()
    {
        if (_node.AwaitsState || _compacting || _settings.Compaction.Due(_node.Log, Applied, LastUnneeded()) is not { } to)
            return;

        // Flush the state before the entries that produced it are deleted.
        _compacting = true;
        if (!Planted.Has(PlantedBug.CutBeforeFlush))
            _state.Flush();
        JournalEvent saved = Compaction.Event(_node.Log, to, _node.Term, _node.VotedFor, _folder);
        string folder = _folder;
        _host.Persist(saved, () =>
        {
            _compacting = false;

            // A snapshot was installed meanwhile and has reset the log. Its own event follows and replaces this one.
            if (folder == _folder && to > _node.Log.BaseIndex && to <= _node.Log.Persisted)
                _node.Log.Compact(to);
            _host.DeleteEarlierEvents();
        });
    }

    // The last entry that no catching-up replica needs. A replica that needs older entries gets another snapshot.
    private ulong LastUnneeded()
    {
        ulong needed = ulong.MaxValue;
        if (_snapshots.Count == 0)
            return needed;
        IReadOnlyDictionary<ReplicaId, ulong> matches = _node.Matches;
        foreach ((ReplicaId replica, ulong sent) in _snapshots)
        {
            ulong has = Math.Max(sent, matches.GetValueOrDefault(replica));
            bool filling = _filling.Contains(replica)
                || (matches.ContainsKey(replica) && has + (ulong)_settings.Compaction.Tail < Applied);
            if (!filling)
                _snapshots.Remove(replica);
            else if (has >= _node.Log.BaseIndex)
                needed = Math.Min(needed, has);
        }

        return needed;
    }
}
