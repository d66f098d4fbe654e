using Akka.Event;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <content>
/// Copies and restored backups of a replica's folder have forgotten votes and acknowledgements. The group refuses them when they log their start, but
/// they could have voted before that. So every message carries the boot count of its sender's folder. This replica ignores a message if the count is
/// lower than one it has seen, or if another process has used the same count.
/// </content>
internal sealed partial class ReplicaLoop
{
    private readonly Dictionary<ReplicaId, ReplicaStart> _starts = [];
    private readonly HashSet<ReplicaStart> _reported = [];

    private void OnMessage(RaftMessage message)
    {
        if (IsOfAnotherCopy(message))
            return;
        if (_dismissed && IsFromLeader(message))
            _dismissed = false;

        // A heartbeat commits only what its receiver has acknowledged. This covers the time between two boot counts.
        if (message.Type == MessageType.MessageHeartbeat && message.Commit > _node.Log.LastIndex && IsFromLeader(message))
            ReportRollback($"its log ends at entry {_node.Log.LastIndex}, but it has acknowledged entry {message.Commit}");
        else if (_node.Role == RaftRole.Leader && _node.Log.Membership.Voters.Length == 1 && IsFromLeader(message)
            && _node.Log.MembershipIndex <= _node.Commit)
            ReportRollback($"it is the only voter that it knows, but node {message.From.Node} leads the cluster");

        // A sole voter has committed entries of its own since the rollback, so it cannot follow.
        if (_group.Fault is null || _node.Log.Membership.Voters.Length != 1)
            _node.Step(message);
    }

    private bool IsFromLeader(RaftMessage message) => message.Type is MessageType.MessageHeartbeat or MessageType.MessageAppend
        && message.Term >= _node.Term && ReplicaId.From(message.To) == _settings.Self
        && message.ClusterId == _settings.ClusterId;

    // Without a quorum nobody refuses a start, and enough restarts would raise the count of a copy above the recorded one.
    private void CompareOwnStart(GroupReply reply)
    {
        ReplicaStart own = _settings.Start();
        if (ReplicaId.From(reply.To) == _settings.Self
            && (reply.Boots > own.Boots || (reply.Boots == own.Boots && reply.Process != 0 && reply.Process != own.Process)))
            ReportRollback($"it has boot count {own.Boots}, and node {reply.From.Node} has seen {reply.Boots}");
    }

    private void ReportRollback(string evidence)
        => _group.Report(new ReplicaFault(ReplicaFaultKind.RolledBack, $"it is an older copy: {evidence}"));

    // The term in the request of a copy proves nothing, because the folder that was copied may have voted since.
    private void OnReadRequest(ReadRequest request)
    {
        bool proves = !IsOfAnotherCopy(ReplicaId.From(request.From), new ReplicaStart(request.Boots, request.Process));
        _book.OnForwarded(proves ? request : new ReadRequest { Id = request.Id, From = request.From });
    }

    private void SendOfBook(uint node, IMessage message)
    {
        if (message is ReadRequest read)
            (read.Boots, read.Process) = _settings.Start();
        _settings.Peers.Send(node, message);
    }

    private RaftMessage Stamped(RaftMessage message)
    {
        (message.Boots, message.Process) = _settings.Start();
        return message;
    }

    // A snapshot carries the count from its beginning, which was checked then. Its sender has counted on since, so only the start
    // of another process makes it outdated.
    private bool WasSenderReplaced(RaftMessage snapshot)
        => NewestStartOf(ReplicaId.From(snapshot.From)).Process != snapshot.Process && IsOfAnotherCopy(snapshot);

    private ReplicaStart NewestStartOf(ReplicaId replica)
        => _starts.TryGetValue(replica, out ReplicaStart known) ? known : _state.StartOf(replica);

    private bool IsOfAnotherCopy(RaftMessage message)
        => IsOfAnotherCopy(ReplicaId.From(message.From), new ReplicaStart(message.Boots, message.Process));

    private bool IsOfAnotherCopy(ReplicaId from, ReplicaStart start)
    {
        if (start.Boots == 0)
            return false;
        ReplicaStart known = NewestStartOf(from);

        // A process raises its count while its messages are under way, so a message may be one behind. If a machine was set back, its messages are
        // further behind.
        if (start.Process == known.Process && start.Boots + 1 == known.Boots)
            return false;
        if (start == known || start.Boots > known.Boots || (start.Boots == known.Boots && known.Process == 0))
        {
            // Bounded by the group: only members are remembered.
            if (_node.Log.Membership.Contains(from))
                _starts[from] = start;
            return false;
        }

        if (_reported.Count < RaftNode.MembersMax && _reported.Add(start))
            _log.Error("Ignoring replica {0}: its directory is a copy or an old backup (boot count {1} is out of date)",
                from, start.Boots);
        return true;
    }
}
