using System.Globalization;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replicas;

namespace Predastore.Host.Operate;

/// <content>Changes of the group by hand. A step that the reconciler has already taken counts as done.</content>
internal sealed partial class ReplicaAdmin
{
    /// <summary>A step that cannot be done right now is asked for again for this long; then the operator is told why.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private readonly ClusterSteps _steps = new(current, node);

    private string HowToStart => _steps.IsAutomatic ? "Start it" : "Start it with an empty metadata directory and --new-replica";

    private async Task<ReplicaChange> AddAsync(ReplicaTarget target, CancellationToken cancel)
    {
        await RestoreAsync(target.Node, cancel);
        Replica waiting = Find(await ListWithNodeAsync(target.Node, cancel), target,
            replica => (replica.Member == ReplicaMembers.None && replica.Incarnation.Length > 0) || IsReconciled(replica),
            $"no replica waiting to be added. {HowToStart}, and repeat this command");
        await _steps.RecordAsync(target.Node, one => one with { HasReplica = true }, cancel);
        await StepAsync(MembershipStep.AddLearner, waiting, false, cancel);
        return new ReplicaChange(true, $"replica {waiting.Incarnation} of node {target.Node} is now a "
            + (waiting.Member == ReplicaMembers.Voter ? "voter" : "learner; promote it once it has caught up"));
    }

    private async Task<ReplicaChange> PromoteAsync(ReplicaTarget target, CancellationToken cancel)
    {
        Replica learner = Find(await ListAsync(cancel), target,
            replica => replica.Member == ReplicaMembers.Learner || IsReconciled(replica), "no learner");
        await StepAsync(MembershipStep.Promote, learner, false, cancel);
        return new ReplicaChange(true, $"replica {learner.Incarnation} of node {target.Node} is now a voter");
    }

    private async Task<ReplicaChange> RemoveAsync(ReplicaTarget target, CancellationToken cancel)
    {
        ReplicaList list = await ListAsync(cancel);
        Replica[] own = [.. list.Replicas.Where(replica => replica.Node == target.Node && replica.Member != ReplicaMembers.None)];
        if (own is [var successor] && IsReconciled(successor) && !IsSelected(successor, target))
        {
            return new ReplicaChange(true,
                $"replica {target.Incarnation} is not in the group; node {target.Node} has replica {successor.Incarnation}");
        }

        Replica member = Find(list, target, own.Contains, "no replica in the group");
        await StepAsync(MembershipStep.Remove, member, target.AcceptFewer, cancel);
        if (own.Length == 1)
            await _steps.RecordAsync(target.Node, one => one with { HasReplica = false, IsReplicaRemoved = true }, cancel);
        return new ReplicaChange(true, $"replica {member.Incarnation} of node {target.Node} has left the group");
    }

    private async Task<ReplicaChange> ReplaceAsync(ReplicaTarget target, CancellationToken cancel)
    {
        await RestoreAsync(target.Node, cancel);
        ReplicaList list = await ListWithNodeAsync(target.Node, cancel);
        Replica[] own = [.. list.Replicas.Where(replica => replica.Node == target.Node)];

        // The command repeats its request, so the replica that it names may have been replaced by now.
        bool isGone = target.Incarnation is not null && !own.Any(replica => IsSelected(replica, target));
        if (isGone && own is not [{ Member: not ReplicaMembers.None, Role: not ReplicaRoles.Unreachable }])
            throw new AdminException(AdminFault.NotFound, $"node {target.Node} has no replica {target.Incarnation}");
        Replica? old = own.FirstOrDefault(replica => replica.Member == ReplicaMembers.Voter);
        if (old is { Role: not ReplicaRoles.Unreachable } && !_steps.IsAutomatic)
            throw Refused($"the replica of node {target.Node} is healthy, so there is nothing to replace");
        Replica fresh = own.FirstOrDefault(replica => replica.Member == ReplicaMembers.Learner || IsReconciled(replica))
            ?? Find(list, target, replica => replica.Member == ReplicaMembers.None && replica.Role == ReplicaRoles.Waiting,
                $"no new replica yet. {HowToStart} (on another machine if the old one is lost), and repeat this command. "
                + $"If the node never comes back, run 's3d admin node remove --node {target.Node}'");
        if (list.Replicas.Count(one => one is { Member: ReplicaMembers.Voter, Role: not ReplicaRoles.Unreachable }) < list.Quorum
            && await WithoutLeaderAsync(cancel) is { } leaderless)
            throw Refused(leaderless);

        await _steps.RecordAsync(target.Node, one => one with { HasReplica = true }, cancel);
        var steps = new NodeSteps(_steps, target.Node) { Adjust = WithoutDisks };
        string? pending = await steps.AdvanceAsync(cancel);
        return pending is null && (await steps.ObserveAsync(cancel)).Observed.HasWorkingVoter(target.Node)
            ? new ReplicaChange(true, (isGone ? $"replica {target.Incarnation} is not in the group; " : "")
                + $"replica {fresh.Incarnation} of node {target.Node} is now a voter, replacing "
                + (old is null || old == fresh ? "the previous replica" : old.Incarnation))
            : new ReplicaChange(false, $"the cluster is {pending ?? $"waiting for the replica of node {target.Node}"}");

        ClusterState WithoutDisks(ClusterState state) => new(
            state.Wanted.With(target.Node, one => new WantedNode(one.Node, true, [])),
            state.Observed with { GrowthObstacle = _steps.IsAutomatic ? state.Observed.GrowthObstacle : null });
    }

    // Undoes 'replica remove'. Without a leader nothing can be recorded, and the command then says which nodes to start.
    private async Task RestoreAsync(uint number, CancellationToken cancel)
    {
        if (await WithoutLeaderAsync(cancel) is null)
        {
            await _steps.RecordAsync(
                number, one => one.IsReplicaRemoved ? one with { HasReplica = true, IsReplicaRemoved = false } : one, cancel);
        }
    }

    private bool IsReconciled(Replica replica)
        => _steps.IsAutomatic && replica is { Member: not ReplicaMembers.None, Role: not ReplicaRoles.Unreachable };

    // A node that has just started may already show in the status of another node, and not yet respond to this one.
    private async Task<ReplicaList> ListWithNodeAsync(uint number, CancellationToken cancel)
    {
        long started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            ReplicaList list = await ListAsync(cancel);
            Replica[] own = [.. list.Replicas.Where(replica => replica.Node == number)];
            bool isAwaited = own.Length > 0 && own.All(replica => replica.Member != ReplicaMembers.Learner
                && replica.Role is ReplicaRoles.Unreachable or ReplicaRoles.Bootstrapping or ReplicaRoles.Recovering);
            if (!isAwaited || TimeProvider.System.GetElapsedTime(started) >= Patience)
                return list;
            await Task.Delay(Pause, cancel);
        }
    }

    private async Task StepAsync(MembershipStep step, Replica replica, bool acceptLess, CancellationToken cancel)
    {
        ulong incarnation = ulong.Parse(replica.Incarnation, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var change = new MembershipChange(step, new ReplicaId(replica.Node, incarnation), acceptLess);
        long started = TimeProvider.System.GetTimestamp();
        bool inDoubt = false;
        while (true)
        {
            ChangeResult result = await _steps.ChangeGroupAsync(change, cancel);
            inDoubt |= result.Outcome == ChangeOutcome.Unknown;
            switch (result.Outcome)
            {
                case ChangeOutcome.Done:
                    return;
                case ChangeOutcome.Refused:
                    throw Refused(result.Reason);
                case ChangeOutcome.Unknown or ChangeOutcome.Later when TimeProvider.System.GetElapsedTime(started) < Patience:
                    // It is harmless to repeat a step. If it was carried out already, it counts as done.
                    await Task.Delay(Pause, cancel);
                    break;
                case ChangeOutcome.Later when !inDoubt:
                    throw Refused(await WithoutLeaderAsync(cancel) ?? $"{result.Reason}; try again later");
                default:
                    throw new AdminException(AdminFault.Unknown,
                        $"{result.Reason}; check 's3d admin replica list' before you repeat it");
            }
        }
    }

    // Null if there is a leader: then it is something else that passes.
    private async Task<string?> WithoutLeaderAsync(CancellationToken cancel)
    {
        ReplicaList list = await ListAsync(cancel);
        if (list.Leader is not null)
            return null;
        Replica[] voters = [.. list.Replicas.Where(replica => replica.Member == ReplicaMembers.Voter)];
        uint[] silent = [.. voters.Where(replica => replica.Role == ReplicaRoles.Unreachable).Select(replica => replica.Node)];
        int answer = voters.Length - silent.Length;
        return answer >= list.Quorum
            ? "the metadata group is electing a leader; repeat this command in a few seconds"
            : $"the metadata group has no leader: {list.Quorum} of {voters.Length} voters are needed, and it reaches {answer}; "
                + $"start node {string.Join(" or ", silent)}";
    }

    private static Replica Find(ReplicaList list, ReplicaTarget target, Func<Replica, bool> wanted, string none)
    {
        Replica[] found = [.. list.Replicas.Where(replica => IsSelected(replica, target) && wanted(replica))];
        return found switch
        {
            [var one] => one,
            [] => throw new AdminException(AdminFault.NotFound, $"node {target.Node} has {none}"),
            _ => throw new AdminException(AdminFault.Invalid,
                $"node {target.Node} has several replicas ({string.Join(", ", found.Select(replica => replica.Incarnation))}): "
                    + "select one with --replica"),
        };
    }

    private static bool IsSelected(Replica replica, ReplicaTarget target) => replica.Node == target.Node
        && (target.Incarnation?.Equals(replica.Incarnation, StringComparison.OrdinalIgnoreCase) ?? true);

    private static AdminException Refused(string reason) => new(AdminFault.Refused, reason);
}
