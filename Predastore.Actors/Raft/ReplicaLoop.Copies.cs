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
        if (!IsOfAnotherCopy(message))
            _node.Step(message);
    }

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
