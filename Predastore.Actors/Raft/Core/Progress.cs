namespace Predastore.Actors.Raft.Core;

/// <summary>How a leader feeds a follower.</summary>
internal enum ProgressMode
{
    /// <summary>One append at a time, to find where the logs meet.</summary>
    Probe,

    /// <summary>Appends run ahead of their replies.</summary>
    Replicate,

    /// <summary>A snapshot is on its way; nothing is sent.</summary>
    Snapshot,
}

/// <summary>What a leader knows of one replica.</summary>
internal sealed class Progress
{
    private const int StalledRepliesMax = 4;

    private ulong _matchAtHeartbeat;
    private int _stalledReplies;
    private long _repliedAt = -1;

    public ulong Match { get; set; }

    public ulong Next { get; set; }

    public ProgressMode Mode { get; set; } = ProgressMode.Probe;

    /// <summary>In probe mode: an append is out and not answered.</summary>
    public bool Waiting { get; set; }

    /// <summary>The caller reads the history for it.</summary>
    public bool AwaitsHistory { get; set; }

    /// <summary>How far the next probe goes back where the leader does not know the terms. It doubles with each conflict.</summary>
    public ulong StepBack { get; set; }

    /// <summary>Appends out in replicate mode, by their last index.</summary>
    public Queue<ulong> Inflight { get; } = new();

    /// <summary>Heard from since the last quorum check.</summary>
    public bool Active { get; set; }

    /// <summary>Ticks since it was last heard; it has never been heard at first.</summary>
    public int SilentTicks { get; set; } = int.MaxValue / 2;

    /// <summary>Newest read round it has acknowledged.</summary>
    public ulong Round { get; set; }

    /// <summary>True if its last answer to a heartbeat came from a program that would not wait longer for an idle leader.</summary>
    public bool IsImpatient { get; set; }

    public bool CanSend(int inflightMax) => Mode switch
    {
        ProgressMode.Probe => !Waiting,
        ProgressMode.Replicate => Inflight.Count < inflightMax,
        _ => false,
    };

    /// <summary>True once for each tick of the leader: of several heartbeat replies within one only the first says that time has passed.</summary>
    public bool IsFirstReplyAt(long tick)
    {
        bool first = tick != _repliedAt;
        _repliedAt = tick;
        return first;
    }

    /// <summary>
    /// Ask this at the first heartbeat reply of a tick. True if several replies came while appends were under way and none was acknowledged: then the
    /// appends or their acknowledgements were lost, and a full window would block for ever. Fewer replies only mean a slow disk.
    /// </summary>
    public bool IsStalled()
    {
        if (Mode != ProgressMode.Replicate || Inflight.Count == 0 || Match != _matchAtHeartbeat)
            _stalledReplies = 0;
        _matchAtHeartbeat = Match;
        return ++_stalledReplies > StalledRepliesMax;
    }

    public void BecomeProbe()
    {
        Mode = ProgressMode.Probe;
        Next = Match + 1;
        Waiting = false;
        Inflight.Clear();
    }

    public void BecomeReplicate()
    {
        Mode = ProgressMode.Replicate;
        StepBack = 0;
        Next = Match + 1;
        Waiting = false;
        Inflight.Clear();
    }

    public void BecomeSnapshot()
    {
        Mode = ProgressMode.Snapshot;
        Inflight.Clear();
    }

    public void Acknowledge(ulong index)
    {
        Match = Math.Max(Match, index);
        Next = Math.Max(Next, Match + 1);
        while (Inflight.TryPeek(out ulong first) && first <= index)
            Inflight.Dequeue();
    }
}
