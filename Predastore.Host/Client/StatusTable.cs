using System.Globalization;
using Predastore.Actors.Hosting;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Client;

/// <summary>The details that <c>s3d status --verbose</c> prints after the <see cref="StatusSummary"/>.</summary>
internal static class StatusTable
{
    public static void Write(IAnsiConsole console, ClusterStatus status)
    {
        console.WriteLine($"cluster ID: {ClusterId(status)}, build of node {status.AnsweredBy}: {status.Version}");
        console.WriteLine($"Raft: term {status.Raft.Term}, commit index {status.Raft.CommitIndex}, {status.Raft.VotersReachable} of {status.Raft.Voters} voters reachable");
        string epoch = status.Ring.Epoch > 0 ? $"epoch {status.Ring.Epoch}" : "not known yet (values are from the cluster file)";
        string level = status.FeatureLevel is uint inForce ? $", feature level {inForce}" : "";
        console.WriteLine($"ring: {epoch}, {Plural.Count(status.Sessions.Count, "writer session")}{level}");
        console.WriteLine(
            $"heal backlog {status.Maintenance.HealBacklog}, garbage backlog {status.Maintenance.GarbageBacklog}, open multipart uploads {status.Maintenance.OpenUploads}");
        foreach (string line in ReplicationSummary.Of(status.Replication))
            console.WriteLine(line);
        console.Write(Nodes(status));
        if (status.Nodes.Any(node => node.LevelMax is not null))
            console.Write(Programs(status));
        console.Write(Storages(status));
        if (status.Storages.Any(disk => (disk.Device ?? disk.Serial) is not null))
            console.Write(Drives(status));
        if (status.Space is { } space)
            SpaceText.WriteDetails(console, space, status);
        if (status.Maintenance.Nodes.Count > 0)
            console.Write(Maintenance(status));
        if (status.Nodes.Any(node => node.Jobs is not null))
            console.Write(Jobs(status));
    }

    public static string StateOf(NodeStatus node) => StateOf(node.State, node.Stopping, node.MaintenanceUntil);

    public static string StateOf(string state, bool isStopping, DateTimeOffset? maintenanceUntil)
        => (isStopping ? "stopping" : state) + (maintenanceUntil is null ? "" : ", maintenance");

    public static string Drive(string? device, string? serial) => $"{device} {serial}".Trim();

    private static Table Nodes(ClusterStatus status)
    {
        Table table = Tables.New("Node", "Name", "Address", "State", "Roles", "Replica", "Term", "Commit", "Applied", "Transport");
        foreach (NodeStatus node in status.Nodes)
        {
            PeerTransportStatus? transport = status.Transports.FirstOrDefault(peer => peer.Peer == node.Node);
            string via = node.Node == status.AnsweredBy ? "-" : transport is null ? "" : transport.Kind + (transport.Why is null ? "" : $" ({transport.Why})");
            Tables.Row(table, Number(node.Node), node.Name, node.Host, StateOf(node), string.Join(' ', node.Roles),
                node.Replica?.Role ?? "-", Number(node.Replica?.Term),
                Number(node.Replica?.CommitIndex), Number(node.Replica?.AppliedIndex), via);
        }
        return table;
    }

    private static Table Programs(ClusterStatus status)
    {
        Table table = Tables.New("Node", "Name", "Version", "Feature levels", "Clock", "Certificate expires");
        foreach (NodeStatus node in status.Nodes)
            Tables.Row(table, Number(node.Node), node.Name, node.Version ?? "?", Levels(node),
                node.Node == status.AnsweredBy ? "-" : Clock(node.ClockAheadMs),
                node.CertificateEnds?.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture) ?? "?");
        return table;
    }

    private static string Levels(NodeStatus node) => node.LevelMax is null ? "?"
        : node.LevelMin == node.LevelMax ? Number(node.LevelMax) : $"{Number(node.LevelMin)} to {Number(node.LevelMax)}";

    private static string Clock(long? aheadMs) => aheadMs switch
    {
        null => "?",
        > -1000 and < 1000 => "in sync",
        _ => string.Create(CultureInfo.InvariantCulture, $"{aheadMs / 1000.0:+0;-0} s"),
    };

    // Without a replica that answers, nobody knows whether there is a cluster already.
    private static string ClusterId(ClusterStatus status) =>
        status.ClusterId ?? (status.Raft.VotersReachable > 0 ? "(not created yet)" : "(not known)");

    private static Table Storages(ClusterStatus status) => Tables.Of(
        status.Storages,
        new("Disk", disk => Number(disk.Id)),
        new("Name", disk => disk.Name) { Wraps = true },
        new("State", disk => disk.State),
        new("Total", disk => Bytes(disk.BytesTotal)),
        new("Free", disk => Free(disk.BytesFree, disk.BytesTotal)),
        new("Live", disk => Bytes(disk.BytesLive)),
        new("Shards", disk => Number(disk.Shards)),
        new("Weight", disk => Number(disk.Weight)),
        new("Zone", disk => disk.Zone),
        new("Scrub", disk => Scrub(disk.Scrub)));

    // A table of its own, because that of the disks is wide enough.
    private static Table Drives(ClusterStatus status) => Tables.Of(
        status.Storages,
        new("Disk", disk => Number(disk.Id)),
        new("Name", disk => disk.Name) { Wraps = true },
        new("Device", disk => disk.Device ?? ""),
        new("Serial number", disk => disk.Serial ?? "") { Wraps = true });

    private static Table Maintenance(ClusterStatus status)
    {
        Table table = Tables.New("Node", "Name", "Healed", "Rebalanced", "Re-encoded", "Orphans", "Garbage", "Failed", "Rate", "Rate limit");
        foreach (NodeMaintenance of in status.Maintenance.Nodes)
            Tables.Row(table, Number(of.Node), status.NameOfNode(of.Node),
                $"{Number(of.HealedShards)} ({Bytes(of.HealedBytes)})", $"{Number(of.MovedShards)} ({Bytes(of.MovedBytes)})",
                Number(of.Rewritten), Number(of.Orphans), Number(of.Collected), Number(of.Failures), Bytes(of.Rate) + "/s",
                (of.RateMax is long bound ? Bytes(bound) + "/s" : "none") + (of.Yields ? ", lowered for clients" : ""));
        return table;
    }

    // Nodes on which a job stands alike share a row.
    private static Table Jobs(ClusterStatus status)
    {
        Table table = Tables.New("Job", "Nodes", "State", "Progress").AddColumn("Last error");
        table.Columns[1].NoWrap = false;
        var rows = from node in status.Nodes
                   from job in node.Jobs ?? []
                   where job.State != JobState.Standby || job.LastFault is not null
                   group node.Name by (job.Name, job.State, job.Progress, Fault: LastFault(job));
        foreach (var row in rows.OrderBy(row => row.Key.Name, StringComparer.Ordinal))
            Tables.Row(table, row.Key.Name, row.Count() == status.Nodes.Count && row.Count() > 1 ? "all" : string.Join(' ', row),
                row.Key.State, row.Key.Progress ?? "", row.Key.Fault);
        return table;
    }

    private static string LastFault(JobStatus job) => job.LastFault is null ? ""
        : string.Create(CultureInfo.InvariantCulture, $"{job.LastFaultAt:yyyy-MM-dd HH:mm}: {job.LastFault}");

    private static string Scrub(ScrubStatus? scrub) => scrub switch
    {
        null => "?",
        { Percent: int percent } => $"{percent} %, {scrub.Faults} bad",
        { Ended: DateTimeOffset ended } => string.Create(CultureInfo.InvariantCulture, $"{ended:yyyy-MM-dd HH:mm}, {scrub.Faults} bad"),
        _ => "never",
    };

    private static string Number(long? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? "?";

    private static string Number(ulong? number) => number?.ToString("N0", CultureInfo.InvariantCulture) ?? "?";

    public static string Free(long? freeBytes, long? totalBytes) => (freeBytes, totalBytes) is (long free, > 0 and long total)
        ? string.Create(CultureInfo.InvariantCulture, $"{Bytes(free)} ({100.0 * free / total:0} %)")
        : "?";

    public static string Bytes(long? bytes) => bytes is long count ? SizeText.Format(count) : "?";
}
