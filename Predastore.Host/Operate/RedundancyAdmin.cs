using System.Globalization;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Codes;
using Predastore.Http.Admin.Nodes;
using Predastore.Shards;
using Predastore.Shards.Striping;

namespace Predastore.Host.Operate;

/// <summary>The operator's say in how much redundancy objects have: the erasure code, and nodes that may be away.</summary>
internal sealed class RedundancyAdmin(ClusterNode node, ClusterSteps steps)
{
    private const int ShardsMax = 32;

    public IEnumerable<AdminAction> Actions() =>
    [
        CodeActions.Show.By(ShowAsync),
        CodeActions.Set.By(SetAsync),
        NodeActions.Maintenance.By(MaintainAsync),
    ];

    private async Task<CodeState> ShowAsync(CancellationToken cancel)
    {
        ClusterView cluster = ClusterView.From(await node.Maintenance.Storages.RowsAsync(cancel), node.Reports.LastSeen)
            ?? throw new AdminException(AdminFault.Unavailable, "The cluster has no ring yet: its nodes are still starting.");
        (long Rows, long Bytes)? left = cluster.Shapes is null ? null : Redundancy.OfOtherCodes(cluster);
        return new CodeState(
            cluster.Geometry.K, cluster.Geometry.M, Redundancy.Hosts(cluster.Ring),
            Redundancy.HostsSpared(cluster.Ring, cluster.Geometry), left?.Rows, left?.Bytes);
    }

    private async Task<CodeState> SetAsync(CodeChange change, CancellationToken cancel)
    {
        if (change.Data < 1 || change.Parity < 0 || (long)change.Data + change.Parity > ShardsMax)
        {
            throw new AdminException(
                AdminFault.Invalid,
                $"{change.Data}+{change.Parity} is not a valid erasure coding scheme: "
                + $"it needs at least 1 data shard, 0 or more parity shards, and at most {ShardsMax} shards in total.");
        }

        await node.Maintenance.Storages.SetCodeAsync(new Geometry(change.Data, change.Parity), change.AcceptFewer, cancel);
        await steps.KeepSchemeAsync(cancel);
        return await ShowAsync(cancel);
    }

    private async Task<NodeChange> MaintainAsync(NodeMaintenanceChange change, CancellationToken cancel)
    {
        if (change.Seconds > TimeSpan.SecondsPerDay)
            throw new AdminException(
                AdminFault.Invalid, "Maintenance mode lasts at most one day. Run the command again to extend it.");
        if (change.Seconds > 0)
            await RequireOthersCurrentAsync(change.Node, cancel);
        DateTimeOffset? until = change.Seconds == 0 ? null : TimeProvider.System.GetUtcNow().AddSeconds(change.Seconds);
        await node.Maintenance.Storages.SetMaintenanceAsync(change.Node, until, cancel);
        return new NodeChange(true, until is null
            ? $"Node {change.Node} has left maintenance mode."
            : string.Create(
                CultureInfo.InvariantCulture,
                $"Node {change.Node} is in maintenance mode until {TimeText.FormatMinute(until.Value)}. Until then, "
                + $"its shards are not rebuilt while it is offline. Check its /_/health/stoppable before you stop it."));
    }

    private async Task RequireOthersCurrentAsync(uint leaving, CancellationToken cancel)
    {
        // A node that is away already loses nothing more, and its maintenance may have to be extended.
        IReadOnlyDictionary<uint, NodeReport> reports = await node.Reports.AllAsync(cancel);
        if (ReplicaRoles.Votes(reports.GetValueOrDefault(leaving)?.Replica?.Role) && reports.Values.FirstOrDefault(
            one => one.Node != leaving && one.Replica is { Behind: true, Role: ReplicaRoles.Follower }) is { } behind)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The metadata replica of node {behind.Node} is behind, so it cannot stand in for node {leaving}. "
                + "Wait until it has caught up. 's3d status' says what keeps it from that.");
        }
    }
}
