using Predastore.Actors.Client;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>
/// Decides whether the cluster is nearly full. One disk is enough, because an object needs several disks: free space on the
/// others does not make up for it.
/// </summary>
internal static class LowSpace
{
    /// <summary>Other nodes register their free space once a minute. For its own disks a node knows better.</summary>
    public static bool IsInRing(ClusterView cluster, (uint Id, SegmentStore Store)[] own)
        => own.Any(disk => disk.Store.Space != SpaceState.Normal && cluster.Ring.Nodes.ContainsKey(disk.Id))
            || cluster.LowDisks.Any(id => own.All(disk => disk.Id != id));
}
