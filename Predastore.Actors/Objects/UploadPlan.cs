using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>Where the shards of one write go.</summary>
/// <param name="Geometry">K and M; narrower than the ring's while nodes are down.</param>
/// <param name="Placement">Storage id of every shard.</param>
/// <param name="Spares">Finds the usable storage ids that are left, nearest on the ring first. It ranks all disks.</param>
/// <param name="Narrow">True if the geometry is narrower than the ring's, or the placement is crowded: to be rewritten later.</param>
/// <param name="Epoch">Ring epoch placed with.</param>
internal sealed record UploadPlan(
    Geometry Geometry, IReadOnlyList<uint> Placement, Func<IEnumerable<uint>> Spares, bool Narrow, ulong Epoch)
{
    /// <summary>True if the object is small, and gets one data shard for that reason.</summary>
    public bool IsCopies { get; init; }

    /// <summary>
    /// True if a write may commit with shards on these disks: right after the acknowledgement, one more failure must be survived.
    /// </summary>
    public static bool IsDurable(ClusterView cluster, int dataShards, ReadOnlySpan<uint> disks)
        => Planted.Has(PlantedBug.QuorumTooSmall) ? disks.Length >= dataShards
            : Planted.Has(PlantedBug.HostsNotCounted) ? disks.Length >= dataShards + Math.Min(cluster.Geometry.M, 1)
            : cluster.Spread.SurvivesFailure(disks, dataShards);

    /// <summary>
    /// The geometry for a number of usable storage ids: the full one, else (R-M, M), down to (1, M); null below M+1.
    /// </summary>
    public static Geometry? GeometryFor(int usable, Geometry full)
        => usable >= full.Total ? full : usable >= full.M + 1 ? new Geometry(usable - full.M, full.M) : null;

    /// <summary>Chooses geometry and storage ids for a write.</summary>
    /// <param name="cluster">The ring and its geometry.</param>
    /// <param name="objectHash">What is placed.</param>
    /// <param name="usable">True for a storage id that may take a shard.</param>
    /// <param name="avoid">Storage ids that failed this write before: used only if there are not enough others.</param>
    /// <param name="small">True for an object that is stored as M+1 copies once the cluster has their feature level.</param>
    /// <exception cref="StoreException">Fewer than M+1 storage ids are usable, or they are all on one host.</exception>
    public static UploadPlan Make(ClusterView cluster, ObjectHash objectHash, Func<uint, bool> usable, IReadOnlySet<uint> avoid, bool small = false)
    {
        bool copies = small && cluster.FeatureLevel >= Feature.Copies;
        Geometry full = copies ? new Geometry(1, cluster.Geometry.M) : cluster.Geometry;

        Func<uint, bool>? fuller = cluster.Balance.AvoidedBy(objectHash);
        IReadOnlyList<uint> first = cluster.Ring.Place(objectHash, full.Total, IsWanted, fuller);
        if (first.Count == full.Total && !cluster.Spread.IsCrowded(first))
            return Plan(full, first, () => cluster.Ring.Place(objectHash, int.MaxValue, IsWanted, fuller).Except(first), narrow: false);

        // Read the usable disks only once. If a disk became suspect between counting and placing, the placement would be shorter than the geometry.
        HashSet<uint> ready = [.. cluster.Ring.Members.Select(member => member.StorageId).Where(usable)];
        if (cluster.Spread.AllowsUpload(ready.Except(avoid)))
            ready.ExceptWith(avoid);
        IReadOnlyList<uint> chosen = cluster.Ring.Place(objectHash, ready.Count, ready.Contains, fuller);
        List<uint> placement = Apart(cluster, chosen, full);

        // The last choice is several shards on a host, but never more than the parity.
        Geometry? safe = GeometryFor(placement.Count, full);
        if (safe is null)
            placement =
                [.. (Planted.Has(PlantedBug.HostsNotCounted) ? chosen : cluster.Spread.WithinParity(chosen)).Take(full.Total)];
        Geometry geometry = GeometryFor(placement.Count, full) ?? throw TooFewDisks(ready.Count, full.M);
        return Plan(geometry, placement, () => chosen.Except(placement), narrow: safe != full);

        bool IsWanted(uint storageId) => usable(storageId) && !avoid.Contains(storageId);

        UploadPlan Plan(Geometry code, IReadOnlyList<uint> places, Func<IEnumerable<uint>> spares, bool narrow) => new(
            code, places, spares, narrow, cluster.Epoch)
        {
            IsCopies = copies,
        };
    }

    /// <summary>True if a write would get all its shards now, as far apart as the ring wants them.</summary>
    public static bool IsFullWidth(ClusterView cluster, Func<uint, bool> usable)
        => Apart(cluster, cluster.Ring.Members.Select(member => member.StorageId).Where(usable), cluster.Geometry).Count == cluster.Geometry.Total;

    /// <summary>The first candidates that are far enough apart, up to the full width.</summary>
    public static List<uint> Apart(ClusterView cluster, IEnumerable<uint> candidates, Geometry full)
    {
        List<uint> apart = [];
        foreach (uint storageId in candidates)
        {
            if (apart.Count == full.Total)
                break;
            if (!cluster.Spread.IsCrowded(apart.Append(storageId)))
                apart.Add(storageId);
        }

        return apart;
    }

    private static StoreException TooFewDisks(int usable, int parity) => usable <= parity
        ? new(StoreFailure.Unavailable, $"Only {usable} disks are usable now, and an upload needs at least {parity + 1}.")
        : new(StoreFailure.Unavailable, $"All {usable} usable disks are on one host, and an upload must survive its loss.")
        {
            Advice = "This server reaches the disks of only one host. Retry the upload, if possible through another server.",
        };
}
