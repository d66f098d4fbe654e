using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// Spreads the copies over the nodes without a coordinator: each node polls the counts of the others, and computes the same
/// placement (<see cref="MetadataCopyRules.Place"/>) to find its own share. The share of a node that stops responding goes to
/// the others after <see cref="TakeOverAfter"/>. Thread-safe.
/// </summary>
internal sealed class MetadataCopyDistribution(uint self, Func<uint, bool> hasReplica, TimeProvider time)
{
    // A restart of a node should neither move its copy nor raise a warning.
    public static readonly TimeSpan TakeOverAfter = TimeSpan.FromSeconds(20), WarnAfter = TimeSpan.FromSeconds(45);

    private readonly ConcurrentDictionary<uint, (CopyCount? Count, long Since)> _others = [];
    private long _enoughAt;
    private volatile string? _shortage;

    /// <summary>A status warning if the cluster has had too few current copies for a while.</summary>
    public string? Warning => _shortage is { } text && time.GetElapsedTime(_enoughAt) >= WarnAfter ? text : null;

    public IEnumerable<uint> OthersIn(ClusterView cluster) => cluster.Ring.Nodes.Values.Distinct().Where(node => node != self);

    /// <summary>Records the response of another node; null if it did not respond.</summary>
    public void Record(uint node, CopyCount? count)
    {
        if (count is not null || !_others.TryGetValue(node, out var known) || known.Count is not null)
            _others[node] = (count, time.GetTimestamp());
    }

    /// <summary>How many disks of this node should have a copy.</summary>
    public int ShareOf(ClusterView cluster, int usable) => MetadataCopyRules
        .Place(cluster.Ring.Members, MetadataCopyRules.DisksWanted(cluster), node => node == self ? usable : UsableOn(node),
            hasReplica, avoidsReplicas: cluster.FeatureLevel >= Feature.VoterDisks)
        .Count(node => node == self);

    /// <summary>Records how many disks of this node have a current copy. Returns true if the cluster has enough.</summary>
    public bool RecordOwn(ClusterView cluster, int own)
    {
        int current = own + OthersIn(cluster).Sum(node => CountOf(node)?.Current ?? 0);
        int wanted = MetadataCopyRules.DisksWanted(cluster);
        if (_shortage is null)
            _enoughAt = time.GetTimestamp();

        // Only the lowest node that responds warns, so that the status shows the warning once.
        bool isLowest = !OthersIn(cluster).Any(node => node < self && CountOf(node) is not null);
        _shortage = current < wanted && isLowest
            ? $"the metadata has a current copy on {current} of {wanted} data disks, so 's3d recover' may not "
                + "recover it: bring offline disks back, or free some space. The nodes then write the missing copies"
            : null;
        return current >= wanted;
    }

    private CopyCount? CountOf(uint node) => _others.GetValueOrDefault(node).Count;

    // A node is assumed to hold its share until it has been unresponsive for TakeOverAfter.
    private int UsableOn(uint node)
    {
        if (!_others.TryGetValue(node, out var known))
            return int.MaxValue;
        if (known.Count is { } count)
            return count.Usable;
        return time.GetElapsedTime(known.Since) < TakeOverAfter ? int.MaxValue : 0;
    }
}
