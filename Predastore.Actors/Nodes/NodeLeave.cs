using Predastore.Actors.Hosting;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Systems;

namespace Predastore.Actors.Nodes;

/// <summary>An orderly stop: first the others learn to do without this node, then it goes.</summary>
internal sealed class NodeLeave(ActorSystemKeeper keeper, RaftReplica? replica, ShardGuard guard)
{
    // Between two looks.
    private static readonly TimeSpan LeavePoll = TimeSpan.FromMilliseconds(20);

    // Others that do not see each other, or one that is dead and still counted, do not hold up a stop for longer.
    private static readonly TimeSpan SpareMax = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan TransferMax = TimeSpan.FromSeconds(3);

    /// <summary>Does what <see cref="ClusterNode.RetireAsync"/> describes.</summary>
    public async Task<int> RunAsync(bool joined, Task served, CancellationToken limit)
    {
        keeper.Leave();
        if (joined && keeper.IsUp)
        {
            await WaitAsync(() => keeper.IsSpared, SpareMax, limit).ConfigureAwait(false);
            await HandOverAsync(limit).ConfigureAwait(false);
        }

        await served.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        guard.Refuse();
        await WaitAsync(() => guard.Writing == 0, Timeout.InfiniteTimeSpan, limit).ConfigureAwait(false);
        return guard.Writing;
    }

    // Without it the group has no leader for an election's time, and every request waits.
    private async Task HandOverAsync(CancellationToken limit)
    {
        if (replica is not { Group: var group } || group.Status is not { Role: RaftRole.Leader } status)
            return;
        ReplicaId heir = status.Members.Voters.Where(voter => voter != status.Id && keeper.Topology.IsUsable(voter.Node))
            .OrderBy(voter => keeper.Topology.Slow.Nodes.Contains(voter.Node))
            .ThenByDescending(voter => status.Matches.GetValueOrDefault(voter)).FirstOrDefault();
        if (heir == ReplicaId.None)
            return;
        try
        {
            if (await group.Transfer(heir.Node, TransferMax).ConfigureAwait(false))
                await WaitAsync(() => group.Status is { Role: not RaftRole.Leader, Leader: not null }, TransferMax, limit).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The others elect a leader when this one is gone.
        }
    }

    private static async Task WaitAsync(Func<bool> condition, TimeSpan atMost, CancellationToken limit)
    {
        long started = TimeProvider.System.GetTimestamp();
        while (!condition() && !limit.IsCancellationRequested
            && (atMost == Timeout.InfiniteTimeSpan || TimeProvider.System.GetElapsedTime(started) < atMost))
            await Task.Delay(LeavePoll, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
