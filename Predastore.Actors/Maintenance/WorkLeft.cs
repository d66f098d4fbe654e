using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>Background work of one kind that is left, and how much of it the cluster does in a second.</summary>
public sealed record WorkLeft(string Kind, long Left, double PerSecond)
{
    public const string Healing = "healing";
    public const string Moving = "moving";
    public const string Rewriting = "rewriting";

    private const double YearsMax = 100;

    /// <summary>The time that it takes at this rate; null while nothing gets done.</summary>
    public TimeSpan? Takes => Left / PerSecond is double seconds && seconds < YearsMax * 365 * TimeSpan.SecondsPerDay
        ? TimeSpan.FromSeconds(Math.Ceiling(seconds))
        : null;

    /// <summary>All three kinds, also those with nothing left.</summary>
    /// <param name="cluster">The counts of the metadata.</param>
    /// <param name="nodes">The reports of the nodes that answer.</param>
    public static IReadOnlyList<WorkLeft> Of(ClusterView cluster, IReadOnlyCollection<NodeReport> nodes)
    {
        MaintenanceReport[] work = [.. nodes.Select(node => node.Maintenance).OfType<MaintenanceReport>()];
        HashSet<uint> lost = [.. work.SelectMany(node => node.LostDisks)];
        long rewrites = Redundancy.OfOtherCodes(cluster).Rows;
        // The heal queue also has objects that only wait for a rewrite, and lost ones.
        long queued = cluster.Shapes?.Where(rows => rows.Shape.HostsSpared >= 0 || cluster.Counters.Loss is not { LostRows: > 0 })
            .Sum(rows => rows.Rows * rows.Shape.Lacks) ?? (long)cluster.Counters.HealBacklog;
        long unhealed = Lacking(cluster, nodes)
            .Where(disk => lost.Contains(disk.Key) || cluster.Storages[disk.Key].State == StorageState.StorageHealing)
                .Sum(disk => disk.Value);
        long draining = cluster.Storages.Values.Where(
            disk => disk.State == StorageState.StorageDraining && !lost.Contains(disk.Id))
            .Sum(disk => (long)cluster.Use.GetValueOrDefault(disk.Id));
        long moves = draining + Math.Max(Redundancy.CrowdedRows(cluster), work.Sum(node => (long)node.MovesLeft));
        return
        [
            new(Healing, queued + unhealed, work.Sum(node => node.HealedRate)),
            new(Moving, moves, work.Sum(node => node.MovedRate)),
            new(Rewriting, rewrites, work.Sum(node => node.RewrittenRate)),
        ];
    }

    /// <summary>
    /// How many of the shards that rows name each disk cannot give: all if it is away, else what it has not received yet.
    /// </summary>
    public static Dictionary<uint, long> Lacking(ClusterView cluster, IEnumerable<NodeReport> nodes)
    {
        // A failed disk may still serve some reads, but nobody can count on it.
        Dictionary<uint, long> open = nodes.SelectMany(node => node.Storages)
            .Where(disk => disk is { BytesTotal: > 0, Failure: "" })
            .DistinctBy(disk => disk.Id).ToDictionary(disk => disk.Id, disk => disk.Shards);
        Dictionary<uint, long> lacking = [];
        foreach (StorageRow disk in cluster.Storages.Values)
        {
            long named = (long)cluster.Use.GetValueOrDefault(disk.Id);
            if (named > 0 && !open.ContainsKey(disk.Id))
                lacking[disk.Id] = named;
            else if (named > 0 && disk.State == StorageState.StorageHealing)
                lacking[disk.Id] = Math.Max(1, named - open[disk.Id]);
        }

        return lacking;
    }
}
