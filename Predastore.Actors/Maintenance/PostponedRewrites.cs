using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Caching;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Keeps objects in the heal queue while their re-encoding would need a slow disk. Otherwise every upload that avoids the disk
/// would be written to it a moment later. An object that lacks redundancy is never postponed. Thread-safe.
/// </summary>
internal sealed class PostponedRewrites(MaintenanceParts parts)
{
    private const int RowsMax = 1 << 16;

    // Saves reading the same rows in every round. The value is the ring epoch of the decision.
    private readonly BoundedCache<ByteString, ulong> _postponed = new(RowsMax);

    /// <summary>The entries of a page of the heal queue that are not known to be postponed.</summary>
    public IReadOnlyList<HealRow> Due(IReadOnlyList<HealRow> heals)
    {
        if (_postponed.Count == 0 || heals.Count == 0)
            return heals;
        ClusterView cluster = parts.Cluster.Require();
        if (!NeedsSlowDisk(cluster))
            _postponed.Clear();
        return [.. heals.Where(heal => heal.Shards.Count > 0 || !IsPostponed(heal))];

        bool IsPostponed(HealRow heal) => _postponed.TryGet(heal.DataId, out ulong epoch) && epoch == cluster.Epoch;
    }

    /// <summary>True if the re-encoding of an object that has all its shards should wait.</summary>
    public bool TryPostpone(DataRow row)
    {
        ClusterView cluster = parts.Cluster.Require();
        if (!NeedsSlowDisk(cluster) || row.ParityShards < cluster.Geometry.M || cluster.Spread.IsCrowded(row.Placement))
            return false;
        _postponed.Set(row.DataId, cluster.Epoch);
        return true;
    }

    private bool NeedsSlowDisk(ClusterView cluster) => cluster.LowDisks.Count == 0 && cluster.Ring.Nodes.Keys.Any(parts.IsSlow)
        && !UploadPlan.IsFullWidth(cluster, id => parts.TakesWrites(id) && !parts.IsSlow(id));
}
