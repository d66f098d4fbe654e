using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Reconciliation;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Migration.Volume;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;
using RingMember = Predastore.Actors.Metadata.RingMember;

namespace Predastore.Host.Operate;

/// <summary>The inputs of the <see cref="Reconciler"/>.</summary>
internal sealed record ClusterState(WantedCluster Wanted, ObservedCluster Observed);

/// <summary>The I/O of the <see cref="Reconciler"/>: it observes the cluster, and takes steps. It works on any node.</summary>
internal sealed class ClusterSteps(CurrentCluster current, ClusterNode node)
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    /// <summary>True if the leader takes the steps. Below that feature level, commands and joining hosts do.</summary>
    public bool IsAutomatic => node.Store.FeatureLevel >= Feature.Reconciler;

    private IDefinedCluster? Defined => current.Membership.Defined;

    public static RingMember RingMemberOf(ClusterMap map, StorageEntry disk) => new()
    {
        StorageId = disk.Id,
        Node = disk.Node,
        Host = map.HostOf(disk.Node),
        Zone = disk.Zone ?? "",
        Weight = (uint)disk.Weight,
    };

    /// <summary>Tells the leader what is wanted of a node. Unless <see cref="IsAutomatic"/>, nothing is stored.</summary>
    public Task RecordAsync(uint number, Func<WantedNode, WantedNode> change, CancellationToken cancel)
        => IsAutomatic ? Defined!.ChangeAsync(number, change, cancel) : Task.CompletedTask;

    /// <inheritdoc cref="IDefinedCluster.KeepSchemeAsync"/>
    public Task KeepSchemeAsync(CancellationToken cancel) => IsAutomatic ? Defined!.KeepSchemeAsync(cancel) : Task.CompletedTask;

    /// <exception cref="StoreException">There is no leader.</exception>
    public async Task<ClusterState> ObserveAsync(CancellationToken cancel)
    {
        IReadOnlyDictionary<uint, NodeReport> reports = await node.Reports.AllAsync(cancel);
        QueryResult rows = await node.Maintenance.Storages.RowsAsync(cancel);
        Dictionary<uint, ObservedNode> nodes = reports.ToDictionary(report => report.Key, report => NodeOf(report.Value, rows));
        ReplicaView? leader = nodes.Values.Select(one => one.Replica).OfType<ReplicaView>()
            .Where(replica => replica.Condition == ReplicaCondition.Leading).MaxBy(replica => replica.Term);
        if (leader is null || rows.Rings.Count == 0)
            throw new StoreException(StoreFailure.Unavailable, "The metadata group is electing a leader. Try again.");

        // Read last, so that a removal that was just cancelled is not continued.
        WantedCluster wanted = Defined is { } defined ? await defined.ReadAsync(Listed, cancel) : Listed();
        Dictionary<uint, ulong> held = rows.StorageUse.ToDictionary(use => use.StorageId, use => use.DataRows);
        long nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        return new ClusterState(wanted with { MovesReplicas = IsAutomatic }, new ObservedCluster(leader, nodes)
        {
            Ring = rows.Rings[0],
            Disks = [.. rows.Storages.Select(
                row => new ObservedDisk(row.Id, row.Node, row.State, held.GetValueOrDefault(row.Id)))],
            InMaintenance = [.. rows.Storages.Where(disk => disk.MaintenanceUntilMs > nowMs).Select(disk => disk.Node)],
            Holds = rows.Holds ?? new(),
            GrowthObstacle = await GrowthObstacleAsync(reports, cancel),
        });
    }

    /// <summary>Tries a step once.</summary>
    public Task<ChangeResult> TakeAsync(ReconcileStep step, ClusterState state, CancellationToken cancel)
    {
        if (step is ReconcileStep.ChangeGroup group)
            return ChangeGroupAsync(group.Change, cancel);
        return OutcomeOfAsync(step switch
        {
            ReconcileStep.AssignReplica assign
                => RecordAsync(step.Node, one => one with { HasReplica = assign.HasReplica }, cancel),
            ReconcileStep.ChangeRing ring => node.Maintenance.Storages.SetAsync(
                state.Observed.Ring.Epoch, ring.Members, (now, next) => SchemeOf(state.Wanted, now, next), cancel),
            ReconcileStep.RemoveDisk remove => node.Maintenance.Storages.RemoveAsync(remove.Disk, cancel),
            ReconcileStep.Forget => Defined?.ForgetAsync(step.Node, cancel) ?? Task.CompletedTask,
            _ => throw new ArgumentException($"'{step.Text}' is no change.", nameof(step)),
        });
    }

    /// <summary>A step that is too early or unconfirmed is no error: the next observation shows if it is still needed.</summary>
    public static async Task<ChangeResult> OutcomeOfAsync(Task step)
    {
        try
        {
            await step;
            return ChangeResult.Done;
        }
        catch (StorageChangeException early)
        {
            // Gateways need some seconds to learn a new ring, and a disk with few shards is empty sooner.
            return ChangeResult.Later(early.Message.TrimEnd('.'));
        }
        catch (StoreException error) when (error.Failure is StoreFailure.Unknown or StoreFailure.Unavailable)
        {
            // The leader takes its own steps meanwhile: it may hand over, or remove the replica that waits for this result.
            return ChangeResult.Unknown(error.Message.TrimEnd('.'));
        }
    }

    public async Task<ChangeResult> ChangeGroupAsync(MembershipChange change, CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.Reconciler)
            change = change with { PlannedVoters = 0 };
        ChangeResult result = await node.ChangeReplicaAsync(change, StepTimeout, cancel);
        if (result.Outcome == ChangeOutcome.Done)
            await AdminAudit.WriteAsync(node.Store, $"{change.Step} replica {change.Replica.Incarnation:x16}");
        return result;
    }

    private static ObservedNode NodeOf(NodeReport report, QueryResult rows)
    {
        ReplicaView? replica = report.Replica is null ? null : ReplicaViews.Of(report.Node, report.Replica);
        if (replica is not null && report.Replica!.ClusterId != rows.Cluster?.ClusterId)
            replica = replica with { Condition = ReplicaCondition.Stopped };
        return new ObservedNode(replica, [.. report.Storages.Where(disk => disk.Failure.Length > 0).Select(disk => disk.Id)]);
    }

    private Geometry SchemeOf(WantedCluster wanted, ClusterView now, Ring next)
    {
        if (wanted.IsSchemeChosen || next.Members.Count <= now.Ring.Members.Count)
            return now.Geometry;
        if (wanted.HasPlacedReplicas)
        {
            var listed = new Geometry(current.Now.Rs.Data, current.Now.Rs.Parity);
            return IsAutomatic ? SchemeGrowth.Towards(listed, next, now.Geometry) : now.Geometry;
        }

        return IsAutomatic ? SchemeGrowth.After(now.Ring, next, now.Geometry) : SchemeGrowth.For(next, now.Geometry);
    }

    private WantedCluster Listed()
    {
        ClusterMap map = current.Now;
        IEnumerable<WantedNode> nodes = map.Nodes.Select(number => new WantedNode(
            number, map.DbOf(number) is not null, [.. map.StoragesOf(number).Select(disk => RingMemberOf(map, disk))]));
        return new WantedCluster([.. nodes]) { HasPlacedReplicas = true };
    }

    private async Task<string?> GrowthObstacleAsync(IReadOnlyDictionary<uint, NodeReport> reports, CancellationToken cancel)
    {
        // A node that does not know the new one could neither store on it nor count its vote.
        byte[] digest = current.Now.SharedDigest();
        uint[] others = [.. reports.Keys.Where(number => !reports[number].FileDigest.Span.SequenceEqual(digest)).Order()];
        if (others.Length > 0)
            return $"the configuration of node {string.Join(" and ", others)} differs from that of node {node.Node}";
        return reports.Count > 1 && await VolumeImport.BlocksJoinsAsync(node.Store, cancel)
            ? "the import of a MinIO volume has not ended"
            : null;
    }
}
