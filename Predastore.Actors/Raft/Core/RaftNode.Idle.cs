namespace Predastore.Actors.Raft.Core;

/// <content>
/// An idle leader sends fewer heartbeats. Each says when the next one is due, and the election timer of its follower begins that
/// much later, so a busy machine causes no more elections than under load. Any request ends the pause. Safety rests on no timer.
/// </content>
public sealed partial class RaftNode
{
    private int _pauseTicks;
    private bool _asked;

    /// <summary>How many of the next ticks begin no heartbeat and no election; 0 unless the group is idle.</summary>
    public int IdleTicks
    {
        get
        {
            if (Leader == ReplicaId.None || _readyOut || HasOutput)
                return 0;
            int dueTicks = Role == RaftRole.Leader
                ? _settings.HeartbeatTicks + _pauseTicks - _heartbeatElapsed
                : _electionTimeout - _electionElapsed;
            return Math.Clamp(dueTicks - 1, 0, _pauseTicks);
        }
    }

    /// <summary>True while the leader sends fewer heartbeats.</summary>
    public bool IsIdle => _pauseTicks > 0 && Leader != ReplicaId.None;

    /// <summary>Ends the pause: a leader goes back to its usual heartbeats, and a follower to its usual patience.</summary>
    public void Wake() => (_asked, _pauseTicks, _electionElapsed) = (true, 0, Math.Max(0, _electionElapsed));

    private void TickHeartbeats()
    {
        if (++_heartbeatElapsed < _settings.HeartbeatTicks + _pauseTicks)
            return;

        // Lost appends are sent again when a heartbeat is answered, so do not pause while a replica is behind.
        bool idle = !_asked && _readsAsked.Count == 0 && Commit == Log.LastIndex
            && _progress.Values.All(progress => progress.Match == Commit && !progress.IsImpatient);
        (_asked, _pauseTicks) = (false, idle ? _settings.IdlePauseTicks : 0);
        BroadcastHeartbeats();
    }
}
