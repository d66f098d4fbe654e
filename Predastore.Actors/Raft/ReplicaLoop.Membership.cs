using Akka.Event;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <content>This replica's own place in the group.</content>
internal sealed partial class ReplicaLoop
{
    private readonly ReplicaLag _lag = new();
    private int _leaderlessTicks;
    private bool _dismissed;
    private Membership _committedMembers = Membership.Empty;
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

    // True if this replica is no redundancy.
    private bool ObserveLag()
    {
        bool leads = _node.Role == RaftRole.Leader;
        _lag.Observe(Applied, leads ? 0 : _node.GroupCommit, !leads && _node.Leader != ReplicaId.None, Now);
        if (!_node.AwaitsState && Applied >= _node.GroupCommit)
            _snapshotFailure = null;
        return _lag.IsBehind || _node.AwaitsState || _snapshotFailure is not null;
    }

    private void WatchMembership()
    {
        NotifyRemovedMembers();
        if (_dismissed || (IsOutside && _node.Leader == ReplicaId.None))
            _book.FailUncommitted();
        if (_node.Leader != ReplicaId.None)
        {
            _leaderlessTicks = 0;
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

    // A leader sends a replica nothing from the entry on that removes it. Its clients would wait until it misses the leader.
    private void NotifyRemovedMembers()
    {
        (Membership before, _committedMembers) = (_committedMembers, _node.Log.MembershipAt(_node.Commit));
        if (_node.Role != RaftRole.Leader || ReferenceEquals(before, _committedMembers))
            return;
        foreach (ReplicaId removed in before.All.Except(_committedMembers.All))
            DescribeGroup(removed);
    }

    private void OnGroupRequest(GroupRequest request)
    {
        if (request.ClusterId == _settings.ClusterId && request.From is not null)
            DescribeGroup(ReplicaId.From(request.From));
    }

    private void DescribeGroup(ReplicaId to)
    {
        var reply = new GroupReply
        {
            From = _settings.Self.ToWire(),
            Term = _node.Term,
            HasLeader = _node.Leader != ReplicaId.None,
            Commit = _node.Commit,
            Configuration = _node.Log.MembershipAt(_node.Commit).ToWire(),
        };
        if (_group.SharesDiskCondition() && _node.Log.Membership.Contains(to))
        {
            ReplicaStart known = _starts.NewestOf(to);
            (reply.To, (reply.Boots, reply.Process), (reply.Held, reply.HeldBy)) = (to.ToWire(), known, known.Mark);
        }

        _settings.Peers.Send(to.Node, reply);
    }

    // This is only advice. The replica still votes and follows if it is asked to.
    private void OnGroupReply(GroupReply reply)
    {
        CompareOwnStart(reply);
        var members = Membership.From(reply.Configuration);
        var from = ReplicaId.From(reply.From);
        bool followsAnother = _node.Leader != ReplicaId.None && _node.Leader != from;
        if (followsAnother || !reply.HasLeader || reply.Commit < _node.Commit || !members.Contains(from))
            return;
        bool dismissed = !members.Contains(_settings.Self);
        if (dismissed == _dismissed)
            return;
        _dismissed = dismissed;
        _log.Info("The metadata group now has {0}; replica {1} is {2} member", members, _settings.Self, dismissed ? "not a" : "a");
        Publish();
    }
}
