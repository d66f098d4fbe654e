using Akka.Event;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <content>This replica's own place in the group.</content>
internal sealed partial class ReplicaLoop
{
    private int _leaderlessTicks;
    private bool _dismissed;
    private int _lagTicks;
    private ulong _committedBefore;
    private bool _late;

    // The log of a removed replica may end before the entry that removes it, and nobody sends it the rest. Then only the other nodes can tell.
    private bool IsOutside => !_node.Log.Membership.Contains(_settings.Self) || _dismissed;

    // A replica that waits for a snapshot or for much of the log would delay reads that others can answer.
    private bool IsBehind => _node.Role != RaftRole.Leader && (_late || _node.HasBulkBacklog
        || (!_node.Log.Membership.IsVoter(_settings.Self) && _node.Commit - Math.Min(Applied, _node.Commit) > RaftNode.CaughtUpEntries));

    // True if this replica has not applied what the group had committed an election's time ago.
    private void WatchLag()
    {
        if (++_lagTicks % _settings.Core.ElectionTicks != 0)
            return;
        _late = Applied < _committedBefore;
        _committedBefore = Math.Max(_node.Commit, _node.GroupCommit);
    }

    private void WatchMembership()
    {
        if (_node.Leader != ReplicaId.None)
        {
            _leaderlessTicks = 0;
            _dismissed = false;
            return;
        }

        int period = 2 * _settings.Core.ElectionTicks;
        if (++_leaderlessTicks % period != 0)
            return;
        var request = new GroupRequest { From = _settings.Self.ToWire(), ClusterId = _settings.ClusterId };
        foreach (uint node in _settings.Nodes)
            if (node != _settings.Self.Node)
                _settings.Peers.Send(node, request);
    }

    private void OnGroupRequest(GroupRequest request)
    {
        if (request.ClusterId != _settings.ClusterId || request.From is null)
            return;
        var reply = new GroupReply
        {
            From = _settings.Self.ToWire(),
            Term = _node.Term,
            HasLeader = _node.Leader != ReplicaId.None,
            Commit = _node.Commit,
            Configuration = _node.Log.MembershipAt(_node.Commit).ToWire(),
        };
        if (_group.SharesDiskCondition() && _node.Log.Membership.Contains(ReplicaId.From(request.From)))
            (reply.To, (reply.Boots, reply.Process)) = (request.From, NewestStartOf(ReplicaId.From(request.From)));
        _settings.Peers.Send(request.From.Node, reply);
    }

    // This is only advice. The replica still votes and follows if it is asked to.
    private void OnGroupReply(GroupReply reply)
    {
        CompareOwnStart(reply);
        var members = Membership.From(reply.Configuration);
        if (_node.Leader != ReplicaId.None || !reply.HasLeader || reply.Commit < _node.Commit || !members.Contains(ReplicaId.From(reply.From)))
            return;
        bool dismissed = !members.Contains(_settings.Self);
        if (dismissed == _dismissed)
            return;
        _dismissed = dismissed;
        _log.Info("The metadata group now has {0}; replica {1} is {2} member", members, _settings.Self, dismissed ? "not a" : "a");
        Publish();
    }
}
