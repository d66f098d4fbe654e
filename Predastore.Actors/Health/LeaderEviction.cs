using Microsoft.Extensions.Logging;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;

namespace Predastore.Actors.Health;

/// <summary>
/// Transfers the leadership of a slow node, because every request waits for the leader. Its stalls may be shorter than the
/// election timeout, so the followers would never replace it. One caller at a time.
/// </summary>
internal sealed partial class LeaderEviction(IRaftGroup group, ILogger log)
{
    // A leader accepts no writes during a transfer, so failed attempts back off.
    private static readonly TimeSpan RetryMin = TimeSpan.FromSeconds(3), RetryMax = TimeSpan.FromMinutes(1);

    private TimeSpan? _triedAt;
    private TimeSpan _pause;

    /// <summary>If this node leads, transfers the leadership to the voter among the candidates with the longest log.</summary>
    public async Task TransferAsync(uint[] candidates, TimeSpan now)
    {
        if (group.Status is not { Phase: RaftPhase.Running, Role: RaftRole.Leader } status || now - _triedAt < _pause)
            return;
        ReplicaId successor = status.Members.Voters.Where(voter => candidates.Contains(voter.Node))
            .OrderByDescending(voter => status.Matches.GetValueOrDefault(voter)).FirstOrDefault();
        if (successor == ReplicaId.None)
            return;
        _pause = now - _triedAt < 2 * RetryMax ? ExponentialBackoff.Next(_pause, RetryMin, RetryMax) : RetryMin;
        _triedAt = now;
        LogTransfer(log, successor.Node);
        await ((Task)group.Transfer(successor.Node, RetryMin)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [LoggerMessage(LogLevel.Warning, "Transferring leadership to node {Successor}: the other nodes report this node as slow")]
    private static partial void LogTransfer(ILogger log, uint successor);
}
