using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Status;

/// <summary>What an operator should look at: what is wrong, where, and what to do, one sentence or two each.</summary>
internal static class StatusWarnings
{
    /// <summary>Clocks that differ by more than this are wrong; from 15 minutes on a gate refuses its clients.</summary>
    private static readonly TimeSpan ClockDifferenceMax = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RestoreShownFor = TimeSpan.FromDays(1);

    public static IEnumerable<string> Of(ClusterMap map, StatusInputs inputs) =>
    [
        .. Group(inputs), .. Restored(inputs), .. Nodes(map, inputs), .. Clocks(inputs), .. Replicas(map, inputs),
        .. Disks(inputs), .. FileWarnings.Of(inputs),
        .. Slow(inputs.Reports),
        .. RecoveryWarnings.Of(inputs.Rows, inputs.Now),
        .. SingleCopy(map, inputs),
        .. RedundancyStatusOf.Warnings(inputs),
        .. RewindStatusOf.Warnings(inputs),
        .. inputs.Replication?.Warnings ?? [],
        .. inputs.Rows?.HealBacklog > 0 ? [$"{inputs.Rows.HealBacklog} {(inputs.Rows.HealBacklog == 1 ? "object is" : "objects are")} waiting to be healed."] : Array.Empty<string>(),
    ];

    public static IEnumerable<string> Uploads(ClusterStatus status) => status.Raft.Leader is not null && ClusterHealth.LacksDisksForUploads(status)
        ? [$"Uploads of more than 4 KiB can fail, because they need {status.Ring.Parity + 1} working disks"
            + (status.Ring.ShardsPerNode is null ? "" : ", on at least two nodes")
            + (status.BrokenLinks is null ? ": bring a disk back online, or replace one." : ": repair the network.")]
        : [];

    private static IEnumerable<string> Group(StatusInputs inputs)
    {
        if (inputs.Rows is not null)
            yield break;
        var members = inputs.Members;
        int answer = members.Voters.Count(inputs.Votes);
        yield return answer < members.Quorum && members.Voters.Length > 0
            ? $"Metadata quorum is lost, so nothing can be read or written: the metadata group needs {members.Quorum} of its "
                + $"{members.Voters.Length} voters, and reaches {answer}. Start the others: "
                + $"node {string.Join(", ", members.Voters.Where(voter => !inputs.Votes(voter)).Select(voter => voter.Node))}. "
                + "If their metadata is lost for good, stop a surviving host and run 's3d recover' on it."
            : "The metadata group does not respond: nothing can be read or written.";
    }

    // Parity promises that a disk may be lost. Without parity everything has one copy, and nobody expects more.
    private static IEnumerable<string> SingleCopy(ClusterMap map, StatusInputs inputs)
    {
        if (inputs.Members.Voters.Length == 2)
        {
            yield return "The metadata has two voters, so all requests fail while either is down: "
                + "add a third host, or a witness on a small machine (docs/guides/hosts.md).";
        }

        foreach ((uint node, NodeReport report) in inputs.Reports.OrderBy(report => report.Key))
        {
            if (report.Replica is { } mirrored && mirrored.Copies < mirrored.CopiesWanted)
            {
                yield return $"The metadata of node {node} has {mirrored.Copies} of {mirrored.CopiesWanted} copies: "
                    + "the node creates the others as soon as it has working disks.";
            }
        }

        if (inputs.Members.Voters is not [var only] || (inputs.LastSeen?.Geometry.M ?? map.Rs.Parity) == 0)
            yield break;
        ReplicaReport replica = inputs.Reports.GetValueOrDefault(only.Node)?.Replica ?? new();
        if (replica is { Copies: < 2, CopiesWanted: < 2 })
        {
            yield return $"The metadata has a single copy, on node {only.Node}, and losing it takes the store down until it is "
                + "restored: keep its directory on mirrored disks and run 's3d admin backup' regularly"
                + (inputs.Facts.OpensPeerPorts ? ", or add metadata replicas on other hosts." : ".");
        }
    }

    private static IEnumerable<string> Restored(StatusInputs inputs)
    {
        if (inputs.Rows?.Cluster is not { RestoredMs: > 0 } cluster || inputs.Now - DateTimeOffset.FromUnixTimeMilliseconds(cluster.RestoredMs) > RestoreShownFor)
            yield break;
        string lost = cluster.RestoredUntilMs == 0 ? "The newest changes may be" : $"Changes after {TimeText.Format(cluster.RestoredUntilMs)} are";
        yield return $"The metadata was restored at {TimeText.Format(cluster.RestoredMs)}. {lost} missing. "
            + "'s3d admin fsck' finds objects with missing shards.";
    }

    private static IEnumerable<string> Nodes(ClusterMap map, StatusInputs inputs)
    {
        foreach (uint silent in map.Nodes.Except(inputs.Reports.Keys).Except(inputs.Responding))
            yield return HealthReasons.NoResponse(silent);
        foreach ((uint node, NodeReport report) in inputs.Reports.OrderBy(report => report.Key))
        {
            foreach (string warning in report.Warnings)
                yield return $"Node {node}: {warning.TrimEnd('.')}.";
            if (report.CertificateEndsMs <= 0)
                continue;
            var ends = DateTimeOffset.FromUnixTimeMilliseconds(report.CertificateEndsMs);
            if (ends < inputs.Now)
                yield return $"The certificate of node {node} expired on {NodeCertificate.Day(ends.UtcDateTime)}, "
                    + "so other nodes and clients reject it: renew the certificate.";
            else if (ends - inputs.Now < NodeCertificate.EndsSoon)
                yield return $"The certificate of node {node} expires on {NodeCertificate.Day(ends.UtcDateTime)}: "
                    + "renew it before then.";
        }
    }

    private static IEnumerable<string> Clocks(StatusInputs inputs)
    {
        // Against the median of all, for it may be this node's clock that is wrong. Of two nobody knows which one it is.
        Dictionary<uint, long> clocks = new(inputs.ClocksAheadMs) { [inputs.Node] = 0 };
        long right = clocks.Count < 3 ? 0 : clocks.Values.Order().ElementAt(clocks.Count / 2);
        foreach ((uint node, long ahead) in clocks.OrderBy(clock => clock.Key))
        {
            var difference = TimeSpan.FromMilliseconds(ahead - right);
            if (difference.Duration() > ClockDifferenceMax)
                yield return $"The clock of node {node} is {Length(difference.Duration())} "
                    + $"{(difference > TimeSpan.Zero ? "ahead of" : "behind")} the other nodes: synchronize it with NTP.";
        }
    }

    private static IEnumerable<string> Replicas(ClusterMap map, StatusInputs inputs)
    {
        IReadOnlyDictionary<uint, NodeReport> reports = inputs.Reports;
        foreach ((uint number, NodeReport report) in reports.Where(report => report.Value.Replica is not null).OrderBy(report => report.Key))
        {
            if (report.Replica.Reason.Length > 0)
                yield return $"The metadata replica of node {number} is {report.Replica.Role}: {report.Replica.Reason}";
            if (report.Replica.Full)
                yield return $"The metadata disk of node {number} is full (uploads fail if most metadata disks are): "
                    + SpaceStatusOf.Cause(inputs.Space, volume => volume.Replicas.Contains(number));
            if (report.Replica.Role is ReplicaRoles.Waiting or ReplicaRoles.Removed && map.DbOf(number) is not null)
                yield return $"The metadata replica of node {number} is not a member of the metadata group: "
                    + $"if it is not leaving, and is not added by itself, run 's3d admin node add --node {number}'.";
        }
    }

    private static IEnumerable<string> Disks(StatusInputs inputs)
    {
        foreach (StorageReport disk in inputs.Reports.Values.SelectMany(report => report.Storages).OrderBy(disk => disk.Id))
        {
            if (disk.Failure.Length > 0)
                yield return $"Disk {disk.Id} has failed: {disk.Failure}";
            else if (disk.FencedSegments > 0)
                yield return $"Disk {disk.Id} has {disk.FencedSegments} segments that are read-only, because a sync failed: "
                    + "check the disk.";
            else if (disk.Space != DiskStates.Normal)
                yield return $"Disk {disk.Id} is {(disk.Space == DiskStates.Full ? "full" : "low on space")}: "
                    + SpaceStatusOf.Cause(inputs.Space, volume => volume.Disks.Contains(disk.Id));
        }
    }

    private static IEnumerable<string> Slow(IReadOnlyDictionary<uint, NodeReport> reports)
    {
        foreach (uint slow in reports.Values.SelectMany(report => report.SlowNodes).Distinct().Order())
        {
            string reporters = string.Join(", ", reports.Keys.Where(node => reports[node].SlowNodes.Contains(slow)).Order());
            yield return $"Node {slow} is slow (measured by node {reporters}), so requests avoid it where redundancy allows: "
                + "check its CPU, memory and network.";
        }

        foreach ((uint node, NodeReport report) in reports.OrderBy(report => report.Key))
        {
            foreach (uint disk in report.SlowDisks)
                yield return $"Disk {disk} of node {node} is slow, so requests avoid it where redundancy allows: check the disk.";
        }
    }

    private static string Length(TimeSpan time) => time.TotalHours >= 1 ? $"{time.TotalHours:0.#} hours" : time.TotalMinutes >= 2 ? $"{time.TotalMinutes:0} minutes" : $"{time.TotalSeconds:0} seconds";
}
