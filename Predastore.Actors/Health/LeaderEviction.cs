using Microsoft.Extensions.Logging;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;

namespace Predastore.Actors.Health;

/// <summary>
/// Transfers the leadership of a node that is slow or cut off, because every request waits for the leader. Its heartbeats still
/// arrive, so the followers would never replace it. Thread-safe.
/// </summary>
internal sealed partial class LeaderEviction(IRaftGroup group, ILogger log)
{
    // A leader accepts no writes during a transfer, so failed attempts back off.
    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(3), RetryMax = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private TimeSpan? _triedAt;
    private TimeSpan _pause;

    /// <summary>The replica of this node.</summary>
    public RaftStatus Replica => group.Status;

    /// <summary>If this node leads, transfers the leadership to the voter among the candidates with the longest log.</summary>
    public async Task TransferAsync(uint[] candidates, string reason, TimeSpan now)
    {
        if (group.Status is not { Phase: RaftPhase.Running, Role: RaftRole.Leader } status)
            return;
        ReplicaId successor = status.Members.Voters.Where(voter => candidates.Contains(voter.Node))
            .OrderByDescending(voter => status.Matches.GetValueOrDefault(voter)).FirstOrDefault();
        lock (_lock)
        {
            if (successor == ReplicaId.None || now - _triedAt < _pause)
                return;
            _pause = now - _triedAt < 2 * RetryMax ? ExponentialBackoff.Next(_pause, RetryMin, RetryMax) : RetryMin;
            _triedAt = now;
        }

        LogTransfer(log, successor.Node, reason);
        await ((Task)group.Transfer(successor.Node, RetryMin)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(LogLevel.Warning, "Transferring leadership to node {Successor}: {Reason}")]
    private static partial void LogTransfer(ILogger log, uint successor, string reason);
}
