using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Reconciliation;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Migration.Volume;

namespace Predastore.Host.Operate;

/// <summary>Whole nodes for the operator. A command records what is wanted, and reports how far the reconciler is.</summary>
internal sealed class MemberAdmin(CurrentCluster current, ClusterNode node)
{
    // A node that has just started may miss a question, and the others need this long to read their cluster file.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ClusterSteps _steps = new(current, node);

    private string HowToContinue => _steps.IsAutomatic
        ? "This continues without another command, and 's3d status' shows the progress."
        : "Run the same command again to continue.";

    public IEnumerable<AdminAction> Actions() =>
    [
        NodeActions.Add.By(AddAsync),
        NodeActions.Remove.By(RemoveAsync),
    ];

    /// <summary>True once nothing is left to add of this node. It takes the steps itself if the leader may not.</summary>
    public async Task<bool> JoinAsync(CancellationToken cancel)
    {
        if (!_steps.IsAutomatic)
            return await new NodeSteps(_steps, node.Node).AdvanceAsync(cancel) is null;
        (WantedCluster wanted, ObservedCluster observed) = await _steps.ObserveAsync(cancel);
        return Reconciler.Plan(wanted, observed).All(step => step.Node != node.Node);
    }

    /// <summary>
    /// A definition that was made of a cluster file lacks the nodes that had left by then. The rows of their disks and replicas
    /// stay for ever.
    /// </summary>
    internal static bool NeverExisted(uint number, uint? highestNode, QueryResult rows) => (number == 0 || number > highestNode)
        && rows.Storages.All(disk => disk.Node != number) && rows.Replicas.All(replica => replica.Node != number);

    // A node that is no longer listed may still have disks or a vote. The leader's job leaves those alone.
    private static WantedCluster Listing(ClusterState state, uint number) => state.Wanted.Find(number) is not null
        ? state.Wanted
        : state.Wanted with
        {
            Nodes = [.. state.Wanted.Nodes, new WantedNode(number, state.Observed.IsInGroup(number), [])],
            MovesReplicas = false,
        };

    private async Task<NodeChange> AddAsync(NodeTarget target, CancellationToken cancel)
    {
        if (await VolumeImport.BlocksJoinsAsync(node.Store, cancel))
        {
            throw new AdminException(AdminFault.Invalid, "This store is still importing a MinIO volume, which a cluster cannot "
                + "do. First run it with 's3d server --import-minio' until the import has ended.");
        }

        var steps = new NodeSteps(_steps, target.Node);
        ClusterState state = await steps.ObserveAsync(cancel);
        if (state.Wanted.Find(target.Node) is { IsLeaving: true })
        {
            await KeepAsync(target.Node, state, cancel);
            return new NodeChange(true, $"The removal of node {target.Node} is cancelled, and its disks are in the ring.");
        }

        long started = TimeProvider.System.GetTimestamp();
        while (WhyNotAdd(target.Node, state) is { } refusal)
        {
            if (!current.Now.Nodes.Contains(target.Node) || TimeProvider.System.GetElapsedTime(started) >= Patience)
                throw refusal;
            await Task.Delay(Pause, cancel);
            state = await steps.ObserveAsync(cancel);
        }

        await KeepAsync(target.Node, state, cancel);
        if (await steps.AdvanceAsync(cancel) is { } pending)
            return new NodeChange(false, $"Node {target.Node} is not finished yet: the cluster is {pending}. {HowToContinue}");
        return Added(target.Node, await steps.ObserveAsync(cancel));
    }

    private static NodeChange Added(uint number, ClusterState state)
    {
        uint[] disks = [.. state.Observed.Ring.Members.Where(disk => disk.Node == number).Select(disk => disk.StorageId)];
        if (state.Observed.Nodes.GetValueOrDefault(number)?.FailedDisks.Except(disks).FirstOrDefault() is > 0 and var failed)
            return new NodeChange(false, $"Node {number} is not finished yet: it cannot open disk {failed}. See 's3d status'.");
        if (state.Observed.IsVoter(number) && !state.Observed.HasWorkingVoter(number))
            return new NodeChange(false, $"Node {number} is not finished yet: its replica does not work. See 's3d status'.");
        string votes = state.Observed.IsVoter(number) ? " Its metadata replica is a voter." : "";
        string stores = disks.Length == 0 ? "" : $" New objects are also stored on its disks ({string.Join(", ", disks)}), "
            + "and the cluster rebalances or rebuilds shards onto them. "
            + "This is finished when 's3d status' shows no healing disk and 's3d admin fsck' finds nothing missing.";
        return new NodeChange(true, $"Node {number} is part of the cluster.{votes}{stores}");
    }

    // Undoes 'node remove', 'replica remove' and 'disk drain', which the reconciler never does.
    private async Task KeepAsync(uint number, ClusterState state, CancellationToken cancel)
    {
        WantedNode wanted = state.Wanted.Find(number)!;
        if (wanted.IsLeaving && !state.Observed.IsInGroup(number) && state.Observed.Disks.Where(disk => disk.Node == number)
            .Select(disk => disk.State).Distinct().ToArray() is [StorageState.StorageRemoved])
        {
            throw new AdminException(AdminFault.Refused,
                $"The disks of node {number} are already removed. Empty its directories, and add it as a new host.");
        }

        bool isListed = state.Wanted.HasPlacedReplicas && current.Now.DbOf(number) is not null;
        await _steps.RecordAsync(
            number, one => new WantedNode(number, one.HasReplica || one.IsReplicaRemoved || isListed, one.Disks), cancel);

        // The leader may have drained them since they were observed.
        IEnumerable<uint> draining = (await node.Maintenance.Storages.RowsAsync(cancel)).Storages
            .Where(disk => disk.State == StorageState.StorageDraining).Select(disk => disk.Id);
        if (wanted.Disks.IntersectBy(draining, disk => disk.StorageId).ToArray() is [_, ..] drained)
            await node.Maintenance.Storages.AddAsync(drained, cancel);
    }

    private AdminException? WhyNotAdd(uint number, ClusterState state)
    {
        const string Reload = "Running nodes reload it within 20 seconds.";
        if (state.Wanted.Find(number) is not { } wanted)
        {
            return new(AdminFault.NotFound, state.Wanted.HasPlacedReplicas
                ? $"The cluster file of node {node.Node} does not list node {number}: add its [[db]] or [[storage]] entries, "
                    + $"and copy the file to every node. {Reload}"
                : $"The cluster has no node {number}: start a new host with --join, and it is added without a command.");
        }

        if (state.Observed.GrowthObstacle is { } obstacle)
        {
            return new(AdminFault.Refused, $"Node {number} cannot be added yet, because {obstacle}."
                + (state.Wanted.HasPlacedReplicas ? $" Copy the same cluster file to every node. {Reload}" : ""));
        }

        bool needsFlag = !_steps.IsAutomatic && state.Wanted.HasPlacedReplicas;
        string advice = needsFlag ? " If it replaces a lost server, start it with --new-replica." : "";
        if (!state.Observed.Nodes.ContainsKey(number))
        {
            return new(AdminFault.Refused, $"Node {number} does not respond: start it, and repeat this command.{advice}");
        }

        bool hasReplica = state.Observed.ReplicaOf(number) is { } replica
            && (replica.Condition == ReplicaCondition.Waiting || state.Observed.Members.Contains(replica.Id));
        return needsFlag && wanted.HasReplica && !hasReplica
            ? new(AdminFault.NotFound, $"Node {number} has no new replica yet: restart it.{advice}")
            : null;
    }

    private async Task<NodeChange> RemoveAsync(NodeTarget target, CancellationToken cancel)
    {
        uint number = target.Node;
        ClusterState state = await new NodeSteps(_steps, number).ObserveAsync(cancel);

        // A node that was removed is no error, because the command repeats its request until the node is gone.
        if (state.Wanted.Find(number) is null && !state.Observed.IsInGroup(number)
            && NeverExisted(number, current.Membership.Defined?.HighestNode, await node.Maintenance.Storages.RowsAsync(cancel)))
            throw new AdminException(AdminFault.NotFound, $"The cluster has no node {number}: 's3d admin node list' shows the nodes.");
        WantedCluster wanted = Listing(state, number);
        if (wanted.Find(number) is { IsLeaving: false }
            && Reconciler.WhyNotRemove(wanted, state.Observed, number, target.AcceptFewer) is { } refusal)
            throw new AdminException(AdminFault.Refused, refusal);
        if (wanted.Find(number) is { } before && Leave(before) != before)
            await _steps.RecordAsync(number, Leave, cancel);

        var steps = new NodeSteps(_steps, number)
        {
            Adjust = now => now with { Wanted = Listing(now, number).With(number, Leave) },
        };
        if (await steps.AdvanceAsync(cancel) is { } pending)
        {
            bool isHeld = state.Observed.Holds.PausesDeletions || state.Observed.Holds.KeepsUnknownShards;
            return new NodeChange(false, $"Node {number} is still needed: the cluster is {pending}. "
                + (state.Observed.Nodes.ContainsKey(number) ? "Leave the node running. " : "")
                + (isHeld ? "Run the same command again to continue, because deletions are on hold." : HowToContinue));
        }

        return new NodeChange(true, wanted.HasPlacedReplicas
            ? $"Node {number} is no longer needed: "
                + "stop it, remove it from the cluster file, and copy the file to all other nodes."
            : $"Node {number} is no longer needed, and stops by itself. "
                + "Disable its service, and erase its directories, because they hold the keys of the cluster.");

        WantedNode Leave(WantedNode one) => one with { IsLeaving = true, AcceptsFewer = one.AcceptsFewer || target.AcceptFewer };
    }
}
