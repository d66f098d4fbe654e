using Akka.Event;
using Google.Protobuf;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <content>
/// Clones and restored backups of a replica's directory have forgotten votes and acknowledgements. The group refuses them when
/// they log their start, but they could have voted before that. So every message carries the boot count of its sender's
/// directory, and its <see cref="LogMark"/>. This replica ignores a message that its <see cref="KnownStarts"/> do not admit, and
/// tells the sender why.
/// </content>
internal sealed partial class ReplicaLoop
{
    private readonly KnownStarts _starts;
    private readonly HashSet<(ulong Boots, ulong Process)> _reported = [];

    // Where the log ended at the start. A replica that started without one of its mirrors may lack entries, and abstains instead.
    private readonly ulong _opened;

    private (ulong Opened, ulong Held) LogClaim => _group.SharesLogMarks() ? (_opened, Applied) : default;

    private void OnMessage(RaftMessage message)
    {
        if (IsOfClone(message))
            return;
        if (_dismissed && IsFromLeader(message))
            _dismissed = false;

        // A heartbeat commits only what its receiver has acknowledged. This covers the time between two boot counts.
        if (message.Type == MessageType.MessageHeartbeat && message.Commit > _node.Log.LastIndex && IsFromLeader(message))
            ReportRollback($"its log ends at entry {_node.Log.LastIndex}, but it has acknowledged entry {message.Commit}");
        else if (_node.IsSoleVoter && IsFromLeader(message) && !HasElected(message))
            ReportRollback($"it is the only voter that it knows, but node {message.From.Node} leads the cluster");
        if (MayStep(message))
            _node.Step(message);
    }

    // A sole voter may have committed entries of its own since the rollback, so it cannot follow. No older copy may vote.
    private bool MayStep(RaftMessage message) => _group.Fault is not { } fault || (_node.Log.Membership.Voters.Length != 1
        && !(fault.Kind == ReplicaFaultKind.RolledBack && message.Type is MessageType.MessagePreVote or MessageType.MessageVote));

    // A sole voter of an older version may have voted for a replica whose promotion it had sent, but not yet written.
    private bool HasElected(RaftMessage message) => message.Term == _node.Term
        && ReplicaId.From(message.From) is var leader && (leader == _node.VotedFor || leader == _node.Leader);

    private bool IsFromLeader(RaftMessage message) => message.Type is MessageType.MessageHeartbeat or MessageType.MessageAppend
        && message.Term >= _node.Term && ReplicaId.From(message.To) == _settings.Self
        && message.ClusterId == _settings.ClusterId;

    // Without a quorum nobody refuses a start, and enough restarts would raise the count of a copy above the recorded one.
    private void CompareOwnStart(GroupReply reply)
    {
        ReplicaStart own = _settings.Start();
        if (ReplicaId.From(reply.To) != _settings.Self)
            return;
        if (reply.Boots > own.Boots || (reply.Boots == own.Boots && reply.Process != 0 && reply.Process != own.Process))
            ReportRollback($"it has boot count {own.Boots}, and node {reply.From.Node} has seen {reply.Boots}");
        else if (new LogMark(reply.Held, reply.HeldBy).Exposes(own.Process, _opened))
            ReportRollback($"its log ended at entry {_opened}, and node {reply.From.Node} knows that it had entry {reply.Held}");
    }

    private void ReportRollback(string evidence)
        => _group.Report(new ReplicaFault(ReplicaFaultKind.RolledBack, $"it is an older copy: {evidence}"));

    // The term in the request of a copy proves nothing, because the folder that was copied may have voted since.
    private void OnReadRequest(ReadRequest request)
    {
        bool proves = !IsOfClone(request.From, request.Boots, request.Process, (request.Opened, 0));
        _book.OnForwarded(proves ? request : new ReadRequest { Id = request.Id, From = request.From });
    }

    private void SendOfBook(uint node, IMessage message)
    {
        if (message is ReadRequest read)
            ((read.Boots, read.Process), (read.Opened, _)) = (_settings.Start(), LogClaim);
        _settings.Peers.Send(node, message);
    }

    private RaftMessage Stamped(RaftMessage message)
    {
        ((message.Boots, message.Process), (message.Opened, message.Held)) = (_settings.Start(), LogClaim);
        return message;
    }

    // By the pings, a follower knows the other followers when it has to choose a new leader among them.
    private ReachPing Stamped(ReachPing ping)
    {
        if (_group.SharesLogMarks())
            ((ping.Boots, ping.Process), (ping.Opened, ping.Held)) = (_settings.Start(), LogClaim);
        return ping;
    }

    // A snapshot carries the count from its beginning, which was checked then. Its sender has counted on since, so only the start
    // of another process makes it outdated.
    private bool WasSenderReplaced(RaftMessage snapshot)
        => _starts.NewestOf(ReplicaId.From(snapshot.From)).Process != snapshot.Process && IsOfClone(snapshot);

    private bool IsOfClone(RaftMessage message) => IsOfClone(
        message.From, message.Boots, message.Process, (message.Opened, message.Held),
        message.Type is MessageType.MessagePreVote or MessageType.MessagePreVoteReply
            or MessageType.MessageVote or MessageType.MessageVoteReply);

    private bool IsOfClone(
        Replica sender, ulong boots, ulong process, (ulong Opened, ulong Held) log, bool isOfElection = false)
    {
        var from = ReplicaId.From(sender);
        var start = new ReplicaStart(boots, process) { Mark = new LogMark(log.Held, process) };
        if (_starts.TryAdmit(from, start, log.Opened, isOfElection))
            return false;
        if (_reported.Count < RaftNode.MembersMax && _reported.Add((boots, process)))
            _log.Error("Ignoring replica {0}: its directory is a copy or an old backup (boot count {1})", from, boots);

        // A copy that has a leader never asks, and its next starts could raise its count above the known one.
        DescribeGroup(from);
        return true;
    }
}
