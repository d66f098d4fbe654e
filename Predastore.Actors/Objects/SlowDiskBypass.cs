using Predastore.Actors.Client;
using Predastore.Shards.Crypto;
using Predastore.Shards.Placement;

namespace Predastore.Actors.Objects;

/// <summary>
/// Plans an upload without slow disks, because it would wait for its slowest shard. Redundancy comes first: the plan keeps all
/// parity shards, and survives the loss of as many zones, hosts and nodes as it would with them. Otherwise slow disks are used.
/// </summary>
internal static class SlowDiskBypass
{
    private static readonly Func<RingMember, string>[] FailureDomains =
        [disk => disk.Zone, disk => $"{disk.Zone}/{disk.Host}", disk => $"{disk.Node}"];

    /// <summary>As <see cref="UploadPlan.Make"/>.</summary>
    public static UploadPlan Plan(ClusterView cluster, ObjectHash hash, Func<uint, bool> usable, UploadTries tries, bool small)
    {
        UploadPlan usual = UploadPlan.Make(cluster, hash, usable, tries.Avoided, small);
        if (!usual.Placement.Any(tries.IsSlow))
            return usual;

        // A slow disk is better than one that has failed this upload.
        HashSet<uint> fast = [.. cluster.Ring.Nodes.Keys.Where(id => usable(id) && !tries.IsSlow(id)).Except(tries.Avoided)];
        if (!cluster.Spread.AllowsUpload(fast))
            return usual;
        UploadPlan bypass = UploadPlan.Make(cluster, hash, fast.Contains, tries.Avoided, small);
        if (cluster.Spread.IsCrowded(bypass.Placement) || FailureDomains.Any(domain
            => LossesSurvived(cluster, bypass.Placement, domain) < LossesSurvived(cluster, usual.Placement, domain)))
            return usual;

        // Fewer data shards take more space, and a full disk would also prevent the re-encoding that frees it.
        if (bypass.Narrow && cluster.LowDisks.Count > 0)
            return usual;
        return bypass with { Spares = () => bypass.Spares().Union(usual.Placement.Except(fast)) };
    }

    // How many failure domains may be lost in the worst case.
    private static int LossesSurvived(ClusterView cluster, IReadOnlyList<uint> placement, Func<RingMember, string> domain)
    {
        int lost = 0;
        return cluster.Ring.Members.Where(disk => placement.Contains(disk.StorageId)).CountBy(domain)
            .Select(shards => shards.Value).OrderDescending().Count(shards => (lost += shards) <= cluster.Geometry.M);
    }
}
