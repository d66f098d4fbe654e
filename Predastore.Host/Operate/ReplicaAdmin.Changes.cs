using System.Globalization;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replicas;

namespace Predastore.Host.Operate;

/// <content>Changes of the group, one step at a time, so that an interrupted change can be repeated.</content>
internal sealed partial class ReplicaAdmin
{
    /// <summary>A step that cannot be done right now is asked for again for this long; then the operator is told why.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    public async Task<ReplicaChange> AddAsync(ReplicaTarget target, CancellationToken cancel)
    {
        Replica waiting = Find(await ListWithNodeAsync(target.Node, cancel), target,
            replica => replica.Member == ReplicaMembers.None && replica.Incarnation.Length > 0,
            "no replica waiting to be added; "
                + "start the node with an empty metadata directory and --new-replica, and repeat this command");
        await StepAsync(MembershipStep.AddLearner, waiting, false, cancel);
        return new ReplicaChange(true, $"replica {waiting.Incarnation} of node {target.Node} is now a learner; promote it once it has caught up");
    }

    public async Task<ReplicaChange> PromoteAsync(ReplicaTarget target, CancellationToken cancel)
    {
        Replica learner = Find(await ListAsync(cancel), target, replica => replica.Member == ReplicaMembers.Learner,
            "no learner");
        await StepAsync(MembershipStep.Promote, learner, false, cancel);
        return new ReplicaChange(true, $"replica {learner.Incarnation} of node {target.Node} is now a voter");
    }

    public async Task<ReplicaChange> RemoveAsync(ReplicaTarget target, CancellationToken cancel)
    {
        Replica member = Find(await ListAsync(cancel), target, replica => replica.Member != ReplicaMembers.None,
            "no replica in the group");
        await StepAsync(MembershipStep.Remove, member, target.AcceptFewer, cancel);
        return new ReplicaChange(true, $"replica {member.Incarnation} of node {target.Node} has left the group");
    }

    public async Task<ReplicaChange> ReplaceAsync(ReplicaTarget target, CancellationToken cancel)
    {
        ReplicaList list = await ListWithNodeAsync(target.Node, cancel);
        Replica[] own = [.. list.Replicas.Where(replica => replica.Node == target.Node)];
        Replica? old = own.FirstOrDefault(replica => replica.Member == ReplicaMembers.Voter);
        if (old is { Role: not ReplicaRoles.Unreachable })
            throw Refused($"the replica of node {target.Node} is healthy, so there is nothing to replace");
        Replica fresh = own.FirstOrDefault(replica => replica.Member == ReplicaMembers.Learner)
            ?? Find(list, target, replica => replica.Member == ReplicaMembers.None && replica.Role == ReplicaRoles.Waiting,
                "no new replica yet. Start it with an empty metadata directory and --new-replica (on another machine if the old "
                + "one is lost), and repeat this command. If the node never comes back, "
                + $"run 's3d admin replica remove --node {target.Node} --allow-reduced-redundancy'");
        if (fresh.Member == ReplicaMembers.None)
        {
            await StepAsync(MembershipStep.AddLearner, fresh, false, cancel);
            return new ReplicaChange(false, $"replica {fresh.Incarnation} of node {target.Node} was added and is catching up");
        }

        // Remove the old voter only when the new replica can replace it. Until then the group stays as it was.
        if (fresh.Behind is not { } behind || behind > RaftNode.CaughtUpEntries || fresh.Role != ReplicaRoles.Learner)
        {
            string how = fresh.Role != ReplicaRoles.Learner ? "does not respond"
                : $"is behind by {fresh.Behind?.ToString("N0", CultureInfo.InvariantCulture) ?? "some"} entries";
            return new ReplicaChange(false, $"replica {fresh.Incarnation} of node {target.Node} {how}");
        }

        if (old is not null)
            await StepAsync(MembershipStep.Remove, old, true, cancel);
        await StepAsync(MembershipStep.Promote, fresh, false, cancel);
        return new ReplicaChange(true, $"replica {fresh.Incarnation} of node {target.Node} is now a voter, replacing "
            + (old is null ? "the previous replica" : old.Incarnation));
    }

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
            ChangeResult result = await node.ChangeReplicaAsync(change, StepTimeout, cancel);
            inDoubt |= result.Outcome == ChangeOutcome.Unknown;
            switch (result.Outcome)
            {
                case ChangeOutcome.Done:
                    await AdminAudit.WriteAsync(node.Store, $"{step} replica {replica.Incarnation}", cancel);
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
        Replica[] found = [.. list.Replicas.Where(replica => replica.Node == target.Node && wanted(replica)
            && (target.Incarnation is null || string.Equals(target.Incarnation, replica.Incarnation, StringComparison.OrdinalIgnoreCase)))];
        return found switch
        {
            [var one] => one,
            [] => throw new AdminException(AdminFault.NotFound, $"node {target.Node} has {none}"),
            _ => throw new AdminException(AdminFault.Invalid,
                $"node {target.Node} has several replicas ({string.Join(", ", found.Select(replica => replica.Incarnation))}): "
                    + "select one with --replica"),
        };
    }

    private static AdminException Refused(string reason) => new(AdminFault.Refused, reason);
}
