using Predastore.Actors.Nodes;
using Predastore.Host.Config;

namespace Predastore.Host.Plans;

/// <summary>The nodes and disks as a running node knows them now. Its membership keeps them current.</summary>
internal sealed class CurrentCluster(NodePlan plan, IMembership membership, ClusterNode node)
{
    private volatile ClusterMap _now = plan.Cluster;

    public ClusterMap Now => _now;

    public InputFacts Facts => plan.Self.Facts;

    public IMembership Membership => membership;

    /// <summary>Takes the nodes and their addresses, and opens the disks that the operator has listed for this node.</summary>
    public void Take(ClusterMap map)
    {
        node.Take(map.Addresses());
        DiskPath[] disks = map.DisksOf(plan.Node, plan.Self.Folder);
        if (Facts.HasListedPaths && disks.Except(_now.DisksOf(plan.Node, plan.Self.Folder)).Any())
            node.DiskChanges.Take(disks);
        if (!map.Storages.Select(disk => (disk.Id, disk.Path)).SequenceEqual(_now.Storages.Select(disk => (disk.Id, disk.Path))))
            node.Reports.ForgetLast();
        _now = map;
    }
}
