using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards;

namespace Predastore.Host.Status;

/// <summary>The part of the status that says what objects survive, and what is left to do for that. Pure.</summary>
internal static class RedundancyStatusOf
{
    public static RedundancyStatus? Make(ClusterMap map, StatusInputs inputs)
    {
        if (inputs.View is not { Shapes: not null } cluster)
            return null;
        Dictionary<uint, long> lacking = WorkLeft.Lacking(cluster, inputs.Reports.Values);
        IEnumerable<NodeReport> staying = inputs.Reports.Values.Where(report => report.Node != inputs.Node && !report.Stopping);
        var objects = new RedundancyStatus(
            Redundancy.Levels(cluster, lacking, inputs.Reports.Values)!, Exact: lacking.Count == 0,
            Redundancy.Hosts(cluster.Ring),
            Redundancy.HostsSpared(cluster.Ring, cluster.Geometry), Redundancy.OfOtherCodes(cluster).Rows
                + Redundancy.CrowdedRows(cluster),
            SparesAnswerer: Redundancy.Levels(cluster, WorkLeft.Lacking(cluster, staying)) is not [{ Hosts: < 0 }, ..])
        {
            DisksSpared = Redundancy.DisksSpared(cluster, lacking, inputs.Reports.Values),
            HasUnreadable = Redundancy.HasUnreadable(cluster, lacking, inputs.Reports.Values),
        };
        IEnumerable<string> limits = new MetadataTolerance(map, inputs).Limits(
            objects.DisksSpared ?? cluster.Geometry.M, objects.Levels is [.., var best] ? best.Hosts : objects.HostsSpared);
        return objects with { MetadataLimits = [.. limits] };
    }

    public static IReadOnlyList<WorkStatus> Work(StatusInputs inputs) => inputs.View is not { } cluster ? [] :
    [
        .. WorkLeft.Of(cluster, [.. inputs.Reports.Values]).Where(work => work.Left > 0)
            .Select(work => new WorkStatus(work.Kind, work.Left, Math.Round(work.PerSecond, 2), inputs.Now + work.Takes)),
    ];

    /// <summary>
    /// Names data that one lost host would take away although the cluster has several, and nodes in maintenance.
    /// </summary>
    public static IEnumerable<Problem> Problems(ClusterStatus status, StatusInputs inputs)
    {
        if (inputs.View is not { } cluster)
            yield break;
        int hosts = Redundancy.Hosts(cluster.Ring);
        if (hosts == 1 && cluster.FeatureLevel < Feature.Reconciler && cluster.Storages.Values.FirstOrDefault(
            disk => disk.State == StorageState.StorageNormal && !cluster.Ring.Nodes.Values.Contains(disk.Node)) is { } waiting)
        {
            yield return ProblemKinds.SchemeTooWeak.Of(
                ProblemKinds.OfCluster,
                $"All objects are on one host, because node {waiting.Node} is not part of the cluster yet: "
                + $"run 's3d grow finish', or 's3d admin node add --node {waiting.Node}'.");
        }
        else if (hosts > 1 && Redundancy.HostsSpared(cluster.Ring, cluster.Geometry) == 0)
        {
            int disksPerHost = cluster.Ring.Nodes.CountBy(disk => disk.Value).Min(host => host.Value);
            (int data, int parity, _) = ClusterLayout.For(hosts, disksPerHost);
            string set = $"s3d admin erasure set --data {data} --parity {parity}";
            string message =
                $"The cluster has {hosts} hosts, but erasure coding scheme {cluster.Geometry.K}+{cluster.Geometry.M} "
                + $"cannot survive the loss of one: run '{set}'.";
            yield return ProblemKinds.SchemeTooWeak.Of(ProblemKinds.OfCluster, message) with { Command = set };
        }
        else if (hosts > 1 && cluster is { Shapes: null, FeatureLevel: >= Feature.Shapes }
            && inputs.Rows!.Cluster.FormerCodes.Count > 0)
        {
            yield return AtRisk("The cluster is still counting the objects that use an earlier erasure coding scheme. "
                + "Those objects may not survive the loss of a host.");
        }
        else if (hosts > 1 && cluster.Shapes?.Where(rows => rows.Shape.HostsSpared < 1).Sum(rows => rows.Rows)
            - (status.Damage?.LostRecords ?? 0) is > 0 and long weak)
        {
            yield return AtRisk($"Losing one host may make {Plural.Count(weak, "object")} unavailable until healing, "
                + "rebalancing or re-encoding finishes: keep all hosts running.");
        }

        foreach (uint node in cluster.Storages.Values.Select(disk => disk.Node).Distinct().Order())
        {
            if (MaintenanceUntil(node, inputs) is { } until)
            {
                string end = $"s3d admin node maintenance --node {node} --end";
                string message =
                    $"Node {node} is in maintenance mode until {TimeText.FormatMinute(until)}, so its shards are not "
                    + $"rebuilt while it is offline. To end maintenance, run '{end}'.";
                yield return ProblemKinds.Maintenance.OfHost(status, node, message) with { Command = end };
            }
        }

        // The figures of the status raise the severity if the objects have less redundancy than new ones.
        static Problem AtRisk(string message)
            => ProblemKinds.ObjectsAtRisk.Of(ProblemKinds.OfObjects, message) with { Severity = Severity.Warning };
    }

    public static DateTimeOffset? MaintenanceUntil(uint node, StatusInputs inputs)
        => inputs.Rows?.Storages.Where(disk => disk.Node == node).Max(disk => (long?)disk.MaintenanceUntilMs) is long until
            && until > inputs.Now.ToUnixTimeMilliseconds() ? DateTimeOffset.FromUnixTimeMilliseconds(until) : null;
}
