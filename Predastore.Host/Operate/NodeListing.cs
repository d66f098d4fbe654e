using Predastore.Actors.Nodes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;

namespace Predastore.Host.Operate;

/// <summary>The response of <c>node/list</c>. It is made of the status, so it needs no quorum. Pure.</summary>
internal static class NodeListing
{
    public static NodeList Of(ClusterStatus status) => new([.. status.Nodes.Select(node => new NodeEntry(
        node.Node, node.Name, node.Host, node.State, node.Replica?.Role,
        [.. status.Storages.Where(disk => disk.Node == node.Node && disk.State != DiskStates.Removed).Select(disk => disk.Id)])
    {
        Stopping = node.Stopping,
        MaintenanceUntil = node.MaintenanceUntil,
        Version = node.Version,
        StartedAt = node.StartedAt,
    })]);
}
