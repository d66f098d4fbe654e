using Akka.Event;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <content>
/// A leader hands over if its disk or its links are much slower than those of others, because every write of the cluster waits for them. A disk that
/// hangs needs no measurement: the heartbeats stop soon, and the others elect a new leader.
/// A leader also hands over if its disk is full or returns errors.
/// </content>
internal sealed partial class ReplicaLoop
{
    private const int WritesMin = 5;
    private const double OvertakenMin = 0.9;

    // Hand over no more often than this, because the next leader may be as slow and hand back.
    private static readonly TimeSpan HandOverPause = TimeSpan.FromSeconds(60);

    // Try again this soon if the heir did not take over, because it had not caught up in time or a message was lost. Each failure doubles the time.
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(3);
    private const int FailuresMax = 4;
    private static readonly TimeSpan SlowWrite = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan PaceWindow = TimeSpan.FromSeconds(4);

    private readonly Reach _reach = new();
    private readonly VoterDisks _voterDisks = new();
    private TimeSpan? _leftDiskAt;
    private TimeSpan _pingedAt;
    private TimeSpan _windowFrom;
    private TimeSpan? _handedOverAt;
    private ulong _handedOverIn;
    private int _failures;
    private TimeSpan _writing;
    private int _writes;
    private int _overtaken;

    /// <summary>Counts a write of this replica's journal, before the core is told of it.</summary>
    private void Measure(ulong lastIndex, TimeSpan took)
    {
        if (_node.Role != RaftRole.Leader || lastIndex == 0)
            return;
        _writes++;
        _writing += took;
        if (_node.IsOvertaken(lastIndex))
            _overtaken++;
        if (Now - _windowFrom < PaceWindow)
            return;
        bool slow = _writes >= WritesMin && _overtaken >= OvertakenMin * _writes && _writing / _writes >= SlowWrite;
        if (slow && MayHandOver())
        {
            ReplicaId heir = _node.HandOver();
            if (heir != ReplicaId.None)
            {
                _log.Warning("Transferring leadership to replica {1}: "
                    + "a journal write takes {0:0} ms on this node's disk, and the others are faster",
                    (_writing / _writes).TotalMilliseconds, heir);
            }
        }

        (_writes, _overtaken, _writing, _windowFrom) = (0, 0, TimeSpan.Zero, Now);
    }

    private bool MayHandOver()
    {
        // If this replica still leads in the same term, nobody took over.
        bool again = _handedOverIn == _node.Term;
        TimeSpan pause = again ? ExponentialBackoff.Delay(_failures, RetryPause, TimeSpan.MaxValue) : HandOverPause;
        if (_handedOverAt is { } last && Now - last <= pause)
            return false;
        _failures = again ? Math.Min(_failures + 1, FailuresMax) : 0;
        (_handedOverAt, _handedOverIn) = (Now, _node.Term);
        return true;
    }

    private bool AllowsGrowth() => _voterDisks.AllowGrowth(_settings.HasRoom(), _node.Log.Membership, Now);

    private void PublishVoterDisks()
    {
        _group.AreOthersFull = !_voterDisks.AllowGrowth(leaderHasRoom: true, _node.Log.Membership, Now);
        _group.HaveOthersRoom = _voterDisks.AllowGrowth(leaderHasRoom: false, _node.Log.Membership, Now);
    }

    private DiskCondition OwnDisk()
    {
        if (_group.HasDiskFault())
            return DiskCondition.Failing;
        if (!_settings.HasRoom())
            return DiskCondition.Full;
        return IsBehind || _node.AwaitsState ? DiskCondition.Unknown : DiskCondition.Good;
    }

    private void LeaveBadDisk(ReplicaId heir)
    {
        if (Now - _leftDiskAt < RetryPause || OwnDisk() is not ((DiskCondition.Full or DiskCondition.Failing) and var disk)
            || !_node.Transfer(heir))
            return;
        _leftDiskAt = Now;
        _log.Warning("Transferring leadership to replica {0}: the metadata disk of this node is {1}",
            heir, disk == DiskCondition.Full ? "full" : "failing");
    }

    private TimeSpan PingInterval()
    {
        if (!_node.IsIdle)
            return Reach.Interval;

        // The reach of a follower matters only beside a slow link.
        if (_node.Role != RaftRole.Leader && !_reach.HasSlowLink(Now))
            return Reach.IdleInterval;

        // An idle replica sleeps between two heartbeats, so a ping that is almost due would be late by that much.
        return Reach.Interval * 0.9;
    }

    private void PingVoters()
    {
        Membership members = _node.Log.Membership;
        if (Now - _pingedAt < PingInterval() || !members.IsVoter(_settings.Self))
            return;
        _pingedAt = Now;
        PublishVoterDisks();
        ReachPing ping = Stamped(new ReachPing { From = _settings.Self.ToWire(), Sent = (ulong)_pingedAt.Ticks });
        foreach (ReplicaId voter in members.Voters.Where(voter => voter != _settings.Self))
            _settings.Peers.Send(voter.Node, ping);
    }

    private void OnPing(ReachPing ping)
    {
        if (ping.From is null || IsOfClone(ping.From, ping.Boots, ping.Process, (ping.Opened, ping.Held)))
            return;
        TimeSpan? reach = _reach.Own(_settings.Self, _node.Log.Membership, Now);
        _settings.Peers.Send(ping.From.Node, new ReachPong
        {
            From = _settings.Self.ToWire(),
            Sent = ping.Sent,
            Disk = _group.SharesDiskCondition() ? OwnDisk() : DiskCondition.Unknown,
            ReachUs = (uint)Math.Clamp(reach?.TotalMicroseconds ?? 0, reach is null ? 0 : 1, uint.MaxValue),
        });
    }

    private void OnPong(ReachPong pong)
    {
        var from = ReplicaId.From(pong.From);
        Membership members = _node.Log.Membership;
        TimeSpan now = Now, roundTrip = now - new TimeSpan((long)pong.Sent);
        if (!members.IsVoter(from) || roundTrip < TimeSpan.Zero || roundTrip >= Reach.Window)
            return;
        bool isUnfit = pong.ReachUs == 0 || pong.Disk is DiskCondition.Full or DiskCondition.Failing;
        _reach.Take(from, roundTrip, isUnfit ? null : TimeSpan.FromMicroseconds(pong.ReachUs), now);
        _voterDisks.Take(from, pong.Disk, now);
        PublishVoterDisks();
        if (_node.Role == RaftRole.Leader && pong.Disk == DiskCondition.Good)
            LeaveBadDisk(from);
        if (_node.Role != RaftRole.Leader
            || _reach.Better(_settings.Self, members, now) is not { Heir.Node: > 0 } better || !MayHandOver() || !_node.Transfer(better.Heir))
            return;
        _log.Warning("Transferring leadership to replica {2}: it reaches a majority in {1:0.0} ms, this node needs {0:0} ms",
            better.Own.TotalMilliseconds, better.Theirs.TotalMilliseconds, better.Heir);
    }
}
