using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Placement;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// The number of objects and parts that survive the loss of a given number of hosts; -1 hosts means unreadable now.
/// </summary>
public sealed record RedundancyLevel(int Hosts, long Objects);

/// <summary>What the stored data survives, from the counts of its shapes. It reads no row.</summary>
public static class Redundancy
{
    /// <summary>
    /// The levels that have objects, the worst first; null until the rows are counted. They are exact while no disk lacks shards.
    /// Else they are an estimate that never leaves out a level that may have an object.
    /// </summary>
    /// <param name="cluster">Has the counts.</param>
    /// <param name="lacking">How many of its shards each disk cannot give now.</param>
    /// <param name="nodes">Their reports tell on which disks the shards of the heal queue are.</param>
    public static IReadOnlyList<RedundancyLevel>? Levels(
        ClusterView cluster, IReadOnlyDictionary<uint, long> lacking, IEnumerable<NodeReport>? nodes = null)
        => cluster.Shapes is null ? null :
        [
            .. Left(cluster, lacking, nodes ?? [])
                .GroupBy(group => group.Shape.HostsSpared, group => group.Rows).OrderBy(level => level.Key)
                .Select(level => new RedundancyLevel(level.Key, Math.Max(1, (long)Math.Round(level.Sum())))),
        ];

    /// <summary>
    /// How many more disks every object can lose; negative if one may not be readable, and null without counted rows.
    /// </summary>
    public static int? DisksSpared(ClusterView cluster, IReadOnlyDictionary<uint, long> lacking, IEnumerable<NodeReport> nodes)
        => Left(cluster, lacking, nodes).Min(group => (int?)(group.Shape.Code.M - group.Shape.Lacks));

    /// <summary>
    /// True if objects are unreadable even if the queued shards are on the disks that lack shards, unless the reports rule that
    /// out. <see cref="Levels"/> may subtract those twice, because a shape does not say where they are.
    /// </summary>
    public static bool HasUnreadable(ClusterView cluster, IReadOnlyDictionary<uint, long> lacking, IEnumerable<NodeReport> nodes)
    {
        IReadOnlyList<ShapeCount> shapes = cluster.Shapes ?? [];
        bool areAllElsewhere = QueuedBeyond(shapes, nodes, disk => !lacking.ContainsKey(disk)) <= 0;
        IEnumerable<ShapeCount> judged =
            shapes.Where(rows => areAllElsewhere || rows.Shape is { Lacks: 0 } or { HostsSpared: < 0 });
        return Without(cluster, judged, lacking, int.MaxValue).Any(group => group.Shape.HostsSpared < 0);
    }

    /// <summary>How many hosts a new object of a code could lose on this ring.</summary>
    public static int HostsSpared(Ring ring, Shards.Striping.Geometry code)
    {
        string[] hosts =
            [.. ring.Place(ObjectHash.First, code.Total).Select(id => HostOf(ring.Members.First(disk => disk.StorageId == id)))];
        return DataShape.Of(code, isCopies: false, hosts.Select(host => (long)Array.IndexOf(hosts, host))).HostsSpared;
    }

    /// <summary>The hosts that have a disk in a ring.</summary>
    public static int Hosts(Ring ring) => ring.Members.Select(HostOf).Distinct().Count();

    /// <summary>The rows that have another code than a new write would get, and their plain bytes.</summary>
    public static (long Rows, long Bytes) OfOtherCodes(ClusterView cluster)
    {
        ShapeCount[] others = [.. cluster.Shapes?.Where(rows => !rows.Shape.Follows(cluster.Geometry)) ?? []];
        return (others.Sum(rows => rows.Rows), others.Sum(rows => rows.Bytes));
    }

    /// <summary>The rows that have more shards on one host than the ring gives it.</summary>
    public static long CrowdedRows(ClusterView cluster)
        => cluster.Shapes?.Where(rows => rows.Shape.OnHosts is [int most, ..] && most > cluster.Spread.PerHost)
            .Sum(rows => rows.Rows) ?? 0;

    /// <summary>The most shards of one object that these disks hold together, but no more than it can lose.</summary>
    internal static int ShardsOn(ClusterView cluster, IEnumerable<uint> disks) => Math.Min(
        cluster.Geometry.M, disks.CountBy(id => HostOf(cluster, id))
            .Sum(host => Math.Min(host.Value, cluster.Spread.PerHost ?? host.Value)));

    // The shapes without the shards that disks lack.
    private static IEnumerable<(DataShape Shape, double Rows)> Left(
        ClusterView cluster, IReadOnlyDictionary<uint, long> lacking, IEnumerable<NodeReport> nodes)
    {
        IReadOnlyList<ShapeCount> shapes = cluster.Shapes ?? [];

        // A shape already lacks its queued shards. If all of those are on these disks, they must not be subtracted twice.
        int lacksMax = QueuedBeyond(shapes, nodes, lacking.ContainsKey) == 0 ? lacking.Count : int.MaxValue;
        return Without(cluster, shapes, lacking, lacksMax);
    }

    // The queued shards that the reports do not place on the chosen disks; negative if the reports place more than that.
    private static long QueuedBeyond(IEnumerable<ShapeCount> shapes, IEnumerable<NodeReport> nodes, Func<uint, bool> isChosen)
        => shapes.Sum(rows => rows.Rows * rows.Shape.Lacks) - nodes.SelectMany(node => node.Maintenance?.UnhealedShards ?? [])
            .Where(disk => isChosen(disk.Key)).Sum(disk => disk.Value);

    private static IEnumerable<(DataShape Shape, double Rows)> Without(
        ClusterView cluster, IEnumerable<ShapeCount> shapes, IReadOnlyDictionary<uint, long> lacking, int lacksMax)
    {
        long all = cluster.Shapes?.Sum(rows => rows.Rows) ?? 0;
        IEnumerable<(DataShape Shape, double Rows)> groups = shapes.Select(rows => (rows.Shape, (double)rows.Rows));
        foreach (var host in lacking.Where(disk => disk.Value > 0).GroupBy(disk => HostOf(cluster, disk.Key)))
        {
            int disks = host.Count();
            double hit = Math.Min(1, (double)host.Sum(disk => disk.Value) / all);
            groups = [.. groups
                .SelectMany(group => Split(group.Shape, group.Rows, hit, Math.Clamp(lacksMax - group.Shape.Lacks, 0, disks)))
                .Where(group => group.Rows > 0)
                .GroupBy(group => group.Shape.ToBytes(), (_, same) => (same.First().Shape, same.Sum(group => group.Rows)))];
        }

        return groups;
    }

    // Nobody knows on which of its hosts a row loses shards, so take the one that has most.
    private static (DataShape Shape, double Rows)[] Split(DataShape shape, double rows, double hit, int disks)
    {
        IEnumerable<int> left = shape.OnHosts.Select((shards, host) => host == 0 ? shards - disks : shards)
            .Where(shards => shards > 0);
        return [(shape with { OnHosts = [.. left.OrderDescending()] }, rows * hit), (shape, rows * (1 - hit))];
    }

    private static string HostOf(ClusterView cluster, uint storageId)
    {
        uint? node = cluster.Storages.GetValueOrDefault(storageId)?.Node;
        return cluster.Ring.Members.Where(disk => disk.StorageId == storageId || disk.Node == node).Select(HostOf)
            .FirstOrDefault()
            ?? $"{node}";
    }

    private static string HostOf(Shards.Placement.RingMember disk) => $"{disk.Zone}/{disk.Host}";
}
