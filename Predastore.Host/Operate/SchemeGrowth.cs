using Predastore.Actors.Maintenance;
using Predastore.Host.Config;
using Predastore.Shards.Placement;
using Predastore.Shards.Striping;

namespace Predastore.Host.Operate;

/// <summary>
/// Objects that spread over more disks or hosts are less safe than before, unless they survive the loss of one. This chooses the
/// erasure coding scheme for a ring that grows. Pure.
/// </summary>
internal static class SchemeGrowth
{
    /// <summary>A scheme that was already weaker than its ring allowed is the choice of an operator, and stays.</summary>
    public static Geometry After(Ring before, Ring after, Geometry current)
        => For(before, current) == current ? For(after, current) : current;

    /// <summary>The scheme of a cluster file, once it fits and gives the redundancy that the current one lacks.</summary>
    public static Geometry Towards(Geometry listed, Ring ring, Geometry current)
        => listed.Total <= ring.Members.Count && listed.M >= current.M
            && For(ring, current) != current && For(ring, listed) == listed ? listed : current;

    /// <summary>The current scheme if it survives such a loss, or else the widest one that does, with no less parity.</summary>
    public static Geometry For(Ring ring, Geometry current)
    {
        int[] disks = [.. ring.Nodes.CountBy(disk => disk.Value).Select(host => host.Value)];
        ClusterLayout layout = ClusterLayout.For(disks.Length, disks.Min());
        if (disks.Length == 1)
            return current.M == 0 ? new Geometry(layout.Data, layout.Parity) : current;
        return Enumerable.Range(1, Math.Max(layout.Data, current.K)).Reverse()
            .Select(data => new Geometry(data, Math.Max(layout.Parity, current.M))).Prepend(current)
            .FirstOrDefault(scheme => scheme.K + scheme.M <= disks.Sum() && Redundancy.HostsSpared(ring, scheme) > 0, current);
    }
}
