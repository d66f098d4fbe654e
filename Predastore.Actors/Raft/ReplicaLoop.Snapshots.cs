using Akka.Actor;
using Akka.Event;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <content>Snapshots to and from other replicas.</content>
internal sealed partial class ReplicaLoop
{
    // Ticks between two requests. A second one during a snapshot would be refused anyway.
    private const int FetchTicks = 20;

    private static readonly TimeSpan ResendPauseMin = TimeSpan.FromMilliseconds(100), ResendPauseMax = TimeSpan.FromSeconds(10);

    private readonly HashSet<ReplicaId> _filling = [];

    // By node, the snapshots that have failed for good. Each new one costs a flush and a checkpoint.
    private readonly Dictionary<uint, (TimeSpan At, TimeSpan Pause)> _failedSnapshots = [];

    // Index of the snapshot that a replica was sent, until it has caught up with what came after it.
    private readonly Dictionary<ReplicaId, ulong> _snapshots = [];

    // Cancels running transfers when the loop stops. They keep the state open, and the restarted replica could not open it.
    private readonly CancellationTokenSource _ending = new();
    private readonly CutTransfers<Outgoing> _cut;
    private int _fetchTicks;
    private ulong _transfers;
    private SnapshotFailure? _snapshotFailure;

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
        if (_failedSnapshots.TryGetValue(to.Node, out (TimeSpan At, TimeSpan Pause) failed) && Now - failed.At < failed.Pause)
        {
            _node.SnapshotSent(to, index: 0, delivered: false);
            return;
        }

        if (!_filling.Add(to))
            return;
        Outgoing? cut = _cut.Take(to.Node);
        if (cut is not null && (cut.To != to || cut.Term != _node.Term))
        {
            cut.Dispose();
            cut = null;
        }

        if (cut is null && _settings.SendsTables())
            TakeTables(to);
        else
            SendSnapshot(cut ?? BeginTransfer(to, tables: null));
    }

    // That takes a flush, so it runs on another thread. The log keeps everything from here on meanwhile.
    private void TakeTables(ReplicaId to)
    {
        var taken = new TablesTaken(to, _node.Term, _node.Log.MembershipAt(_snapshots[to] = Applied));
        _host.RunAside(() =>
        {
            try
            {
                taken.Tables = _state.TakeTables();
            }
            catch (Exception error)
            {
                _log.Warning("Replica {0} gets its snapshot record by record, which is slower: {1}", to, error.Message);
            }

            // A loop that stops takes no more messages.
            taken.Abandoned = _ending.Token.Register(() => taken.Tables?.Dispose());
            _host.Post(taken);
            return Task.CompletedTask;
        });
    }

    private void OnTablesTaken(TablesTaken taken)
    {
        // The message of an earlier loop may reach this one.
        if (!taken.Abandoned.Unregister())
            return;

        // The log may have been cut beyond the snapshot. Its members are then known only if they have not changed.
        Membership oldest = _node.Log.MembershipAt(_node.Log.BaseIndex);
        bool knowsMembers = !(taken.Tables?.Position.Index < _node.Log.BaseIndex)
            || oldest.ToWire().Equals(taken.Members.ToWire());
        if (_node.Role == RaftRole.Leader && _node.Term == taken.Term && knowsMembers)
        {
            SendSnapshot(BeginTransfer(taken.To, taken.Tables));
            return;
        }

        _host.RunAside(() =>
        {
            taken.Tables?.Dispose();
            return Task.CompletedTask;
        });
        OnSent(new RaftRequests.Sent(taken.To, 0, Delivered: false));
    }

    private void SendSnapshot(Outgoing transfer)
    {
        ReplicaId to = transfer.To;
        RaftMessage message = Stamped(new RaftMessage
        {
            Type = MessageType.MessageSnapshot,
            ClusterId = _settings.ClusterId,
            From = _settings.Self.ToWire(),
            To = to.ToWire(),
            Term = _node.Term,
            Snapshot = transfer.Meta,
        });
        _snapshots[to] = transfer.Meta.Index;

        // Send on another thread. While the peer accepts everything at once, the sending code would otherwise run on the replica's own thread.
        _host.RunAside(() => SendSnapshotAsync(transfer, message));
    }

    private Outgoing BeginTransfer(ReplicaId to, ISnapshotSource? tables)
    {
        ISnapshotSource snapshot = tables ?? _state.TakeSnapshot();
        (ulong index, ulong term) = snapshot.Position;
        Membership members = Planted.Has(PlantedBug.SnapshotWithoutConfiguration) ? Membership.Empty
            : _node.Log.MembershipAt(Math.Max(index, _node.Log.BaseIndex));
        _log.Info("Sending a snapshot at {1} to replica {0}, because the log no longer reaches back to it", to, snapshot.Position);

        // A replica leads a term in one life only, so the term and a count name the transfer.
        if (tables is not null || _settings.KeepsMore())
            snapshot = new ResumableSnapshot(snapshot, (_node.Term << 32) + ++_transfers) { HasTables = tables is not null };
        return new Outgoing(to, _node.Term, new SnapshotMeta { Index = index, Term = term, Configuration = members.ToWire() }, snapshot);
    }

    private async Task SendSnapshotAsync(Outgoing transfer, RaftMessage message)
    {
        (ReplicaId to, bool delivered) = (transfer.To, false);
        try
        {
            try
            {
                // Set no time limit. The data plane aborts the transfer if it makes no progress.
                delivered = await _settings.Peers.SendSnapshotAsync(to.Node, message, transfer.Source, _ending.Token).ConfigureAwait(false);
            }
            finally
            {
                // Tries that move no byte must not pin the state for ever.
                if (!delivered && transfer.Source is ResumableSnapshot { MayResume: true } source
                    && transfer.StandsFor(source.ReadBytes, Now) < _cut.Patience)
                    _cut.Keep(to.Node, transfer);
                else
                    transfer.Dispose();
            }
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
        uint node = message.To.Node;
        if (message.Delivered)
        {
            _failedSnapshots.Remove(node);
        }
        else if (!_cut.Has(node))
        {
            _snapshots.Remove(message.To);
            TimeSpan before = _failedSnapshots.GetValueOrDefault(node).Pause;
            _failedSnapshots[node] = (Now, ExponentialBackoff.Next(before, ResendPauseMin, ResendPauseMax));
        }

        _node.SnapshotSent(message.To, message.Index, message.Delivered);
    }

    // A transfer that was cut pins the state, and only the leader that began it can go on with it.
    private void DropCutTransfers()
    {
        if (_snapshots.Count > 0 && _node.Role != RaftRole.Leader)
            _cut.DropAll();
    }

    private void OnNotReceived(SnapshotFailure failure)
    {
        _log.Warning("Replica {0} cannot store the snapshot that it needs to catch up: {1}", _settings.Self, failure.Reason);
        _snapshotFailure = failure;
        Publish();
    }

    private void OnReceived(RaftRequests.Received received)
    {
        _snapshotFailure = null;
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
        _applier.Install(_folder);
        _book.AnswerApplied();
    }

    // The last entry that no catching-up replica needs. One that needs entries before the given start does not count.
    private ulong LastUnneeded(ulong start)
    {
        ulong needed = ulong.MaxValue;
        if (_snapshots.Count == 0)
            return needed;
        IReadOnlyDictionary<ReplicaId, ulong> matches = _node.Matches;
        foreach ((ReplicaId replica, ulong sent) in _snapshots)
        {
            ulong has = Math.Max(sent, matches.GetValueOrDefault(replica));
            bool filling = _filling.Contains(replica) || _cut.Has(replica.Node)
                || (matches.ContainsKey(replica) && has + (ulong)_settings.Compaction.Tail < Applied);
            if (!filling)
                _snapshots.Remove(replica);
            else if (has >= start)
                needed = Math.Min(needed, has);
        }

        return needed;
    }

    private sealed record TablesTaken(ReplicaId To, ulong Term, Membership Members) : INoSerializationVerificationNeeded
    {
        public ISnapshotSource? Tables { get; set; }

        public CancellationTokenRegistration Abandoned { get; set; }
    }

    private sealed record Outgoing(ReplicaId To, ulong Term, SnapshotMeta Meta, ISnapshotSource Source) : IDisposable
    {
        private (long Bytes, TimeSpan Since) _stand;

        public TimeSpan StandsFor(long bytes, TimeSpan now)
        {
            if (bytes != _stand.Bytes)
                _stand = (bytes, now);
            return now - _stand.Since;
        }

        public void Dispose() => Source.Dispose();
    }
}
