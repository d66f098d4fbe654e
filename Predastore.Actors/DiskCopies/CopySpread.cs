using System.Collections.Concurrent;
using Predastore.Actors.Client;

namespace Predastore.Actors.DiskCopies;

/// <summary>What a node knows of the copies of the others, and so how many it must hold itself. Thread-safe.</summary>
internal sealed class CopySpread(uint self, Func<uint, bool> hasReplica, TimeProvider time)
{
    // A restart of a node should neither move its copy nor raise a warning.
    public static readonly TimeSpan TakeOverAfter = TimeSpan.FromSeconds(20), WarnAfter = TimeSpan.FromSeconds(45);

    private readonly ConcurrentDictionary<uint, (CopyCount? Count, long Since)> _others = [];
    private long _enoughAt;
    private volatile string? _shortage;

    /// <summary>A sentence for the status if there have been too few current copies for a while.</summary>
    public string? Warning => _shortage is { } text && time.GetElapsedTime(_enoughAt) >= WarnAfter ? text : null;

    public IEnumerable<uint> OthersIn(ClusterView cluster) => cluster.Ring.Nodes.Values.Distinct().Where(node => node != self);

    /// <summary>Takes the response of another node; null if there was none.</summary>
    public void Hear(uint node, CopyCount? count)
    {
        if (count is not null || !_others.TryGetValue(node, out var known) || known.Count is not null)
            _others[node] = (count, time.GetTimestamp());
    }

    /// <summary>How many disks of this node should have a copy.</summary>
    public int ShareOf(ClusterView cluster, int usable) => CopyRules
        .Place(cluster.Ring.Members, CopyRules.DisksWanted(cluster), node => node == self ? usable : UsableOn(node), hasReplica)
        .Count(node => node == self);

    /// <summary>Takes how many disks of this node have a current copy. True if the cluster has enough.</summary>
    public bool Count(ClusterView cluster, int own)
    {
        int current = own + OthersIn(cluster).Sum(node => CountOf(node)?.Current ?? 0), wanted = CopyRules.DisksWanted(cluster);
        if (_shortage is null)
            _enoughAt = time.GetTimestamp();

        // The lowest node that responds warns for all.
        _shortage = current >= wanted || OthersIn(cluster).Any(node => node < self && CountOf(node) is not null) ? null
            : $"the metadata has a current copy on {current} of {wanted} data disks, so 's3d restore --from-disks' may not "
                + "recover it: bring offline disks back, or free some space. The nodes then write the missing copies";
        return current >= wanted;
    }

    private CopyCount? CountOf(uint node) => _others.GetValueOrDefault(node).Count;

    private int UsableOn(uint node) => !_others.TryGetValue(node, out var known) ? int.MaxValue
        : known.Count?.Usable ?? (time.GetElapsedTime(known.Since) < TakeOverAfter ? int.MaxValue : 0);
}
