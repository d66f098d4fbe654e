using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Raft;

/// <summary>
/// Decides whether a follower keeps up with its group. One that only responds is no redundancy: if another voter fails, writes
/// wait until it has caught up, which may be never. Not thread-safe.
/// </summary>
internal sealed class ReplicaLag
{
    /// <summary>A follower is behind if it takes longer than this to apply what the group has committed.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(10);

    // A commit index of the group, and when the follower heard of it. Null until a leader has reported a new one.
    private (ulong Index, TimeSpan Since)? _awaited;
    private ulong _commitWithoutLeader;

    public bool IsBehind { get; private set; }

    /// <param name="applied">What the follower has applied.</param>
    /// <param name="committed">The highest commit index that a leader has reported.</param>
    /// <param name="hasLeader">True if it hears a leader.</param>
    /// <param name="now">A monotonic time.</param>
    public void Observe(ulong applied, ulong committed, bool hasLeader, TimeSpan now)
    {
        IsBehind &= applied < committed;
        if (!hasLeader)
        {
            (_awaited, _commitWithoutLeader) = (null, committed);
        }
        else if (_awaited is not { } awaited)
        {
            // A follower that returns from an outage must not count until the limit has passed.
            IsBehind |= applied + RaftNode.CaughtUpEntries < committed;
            _awaited = committed > Math.Min(applied, _commitWithoutLeader) ? (committed, now) : null;
        }
        else if (applied >= awaited.Index)
        {
            IsBehind &= now - awaited.Since >= Max;
            _awaited = (committed, now);
        }
        else
        {
            IsBehind |= now - awaited.Since >= Max;
        }
    }
}
