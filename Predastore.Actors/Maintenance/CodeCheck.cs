using System.Globalization;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Maintenance;

/// <summary>Says why a cluster must not get another erasure code. Pure.</summary>
internal static class CodeCheck
{
    // A disk takes no writes above this share.
    private const double FullShare = 0.95;

    /// <summary>The reason and the remedy, or null if the change may be made.</summary>
    public static string? WhyNot(ClusterView cluster, Geometry code, bool acceptFewer)
    {
        Geometry now = cluster.Geometry;
        if (code == now)
            return null;
        if (cluster.FeatureLevel < Feature.NewCodes)
            return NeedsLevel("Changing the erasure coding scheme", Feature.NewCodes);
        if (cluster.Ring.Members.Count < code.Total)
        {
            return $"{Name(code)} needs {code.Total} disks, and the ring has {cluster.Ring.Members.Count}: add nodes or "
                + "disks first.";
        }

        (int hostsNow, int hosts) = (Redundancy.HostsSpared(cluster.Ring, now), Redundancy.HostsSpared(cluster.Ring, code));
        if (!acceptFewer && (hosts < hostsNow || code.M < now.M))
        {
            return $"With {Name(code)} an object can lose {Losses(code.M, hosts)}, "
                + $"and with {Name(now)} it can lose {Losses(now.M, hostsNow)}: add --allow-reduced-redundancy to accept this.";
        }

        if (!acceptFewer && hostsNow > 0 && WritesWithoutAHost(cluster, now) && !WritesWithoutAHost(cluster, code))
        {
            return $"With {Name(code)} an upload needs {code.M + 1} disks, so uploads would fail while one host is down: "
                + "add a host first, or add --allow-reduced-redundancy to accept this.";
        }

        return WhyTooLarge(cluster, code);
    }

    public static string NeedsLevel(string what, uint level)
        => $"{what} needs feature level {level}: upgrade all nodes, and run 's3d admin upgrade finish'.";

    private static bool WritesWithoutAHost(ClusterView cluster, Geometry code)
        => cluster.Ring.Members.Count - cluster.Ring.Members.CountBy(disk => (disk.Zone, disk.Host))
            .Max(host => host.Value) > code.M;

    private static string? WhyTooLarge(ClusterView cluster, Geometry code)
    {
        SpaceRow?[] disks =
            [.. cluster.Ring.Members.Select(member => cluster.Storages.GetValueOrDefault(member.StorageId)?.Space)];
        if (cluster.Shapes is not { } shapes || disks.Contains(null))
            return null;
        double more = shapes.Sum(
            rows => rows.Bytes * ((rows.Shape.IsCopies ? 1 + code.M : Factor(code)) - Factor(rows.Shape.Code)));
        double room = disks.Sum(disk => Math.Max(0, disk!.BytesFree - (disk.BytesTotal * (1 - FullShare))));
        return more <= room ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"With {Name(code)} the objects need {more / 1e9:0.###} GB more, and the disks have room for {room / 1e9:0.###} GB: "
            + $"add disks first.");
    }

    private static double Factor(Geometry code) => (double)code.Total / code.K;

    private static string Name(Geometry code) => $"{code.K}+{code.M}";

    private static string Losses(int disks, int hosts)
        => $"{Plural.Count(disks, "disk")} or {Plural.Count(hosts, "host")}";
}
