namespace Predastore.Actors.Raft.Core;

/// <summary>A follower needs entries that the log has dropped.</summary>
/// <param name="To">The follower.</param>
/// <param name="After">It needs those after this index.</param>
public readonly record struct HistoryRequest(ReplicaId To, ulong After);

/// <summary>Committed entries that the log has dropped.</summary>
/// <param name="TermBefore">Term of the entry before the first.</param>
/// <param name="Entries">At least one, and few enough for one message.</param>
public sealed record OldEntries(ulong TermBefore, IReadOnlyList<Entry> Entries);

/// <content>
/// Feeding a follower from the caller's history. These entries are committed, so they are right in every term, and the follower
/// gets them as ordinary appends.
/// </content>
public sealed partial class RaftNode
{
    // A follower applies what it gets in one turn, so a wide window would hold it up for seconds.
    private const int OldInflightMax = 16;

    private readonly Queue<HistoryRequest> _historyWanted = [];

    /// <summary>Takes a request that the caller answers with <see cref="HistoryRead"/>. It need not wait for a Ready.</summary>
    public bool TryTakeHistoryRequest(out HistoryRequest request) => _historyWanted.TryDequeue(out request);

    /// <summary>Answers a request. Without entries, the follower gets a snapshot.</summary>
    public void HistoryRead(HistoryRequest request, OldEntries? found)
    {
        if (!_progress.TryGetValue(request.To, out Progress? progress) || !progress.AwaitsHistory)
            return;
        progress.AwaitsHistory = false;
        if (progress.Next - 1 == request.After && progress.CanSend(_settings.InflightMax))
        {
            if (found is null)
                WantSnapshot(request.To, progress);
            else
                SendAppend(request.To, progress, found.TermBefore, found.Entries);
        }

        SendAppends(request.To);
    }

    private void WantDropped(ReplicaId to, Progress progress)
    {
        // A snapshot is less work than the whole life of the group.
        if (!_settings.HasHistory || progress.Next == 1)
        {
            WantSnapshot(to, progress);
        }
        else if (!progress.AwaitsHistory && progress.Inflight.Count < OldInflightMax)
        {
            progress.AwaitsHistory = true;
            _historyWanted.Enqueue(new HistoryRequest(to, progress.Next - 1));
        }
    }

    private void WantSnapshot(ReplicaId to, Progress progress)
    {
        progress.BecomeSnapshot();
        _snapshotsWanted.Add(to);
    }
}
