using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Shards;
using static Predastore.Actors.Problems.ProblemKinds;

namespace Predastore.Http.Admin.Problems;

/// <summary>
/// The problems that the figures of a status show: what is offline or incomplete, and what that does to requests. They need
/// nothing but the status, so a client finds them in the status of any version. Pure.
/// </summary>
public static class AvailabilityProblems
{
    private const int LostNameCharsMax = 150;

    public static IEnumerable<Problem> Of(ClusterStatus status) =>
    [
        .. Links(status), .. Backlog(status), .. Uploads(status), .. Metadata(status), .. Nodes(status), .. Disks(status),
        .. Objects(status), .. Losses(status),
    ];

    /// <summary>The problem of a node that sent no report.</summary>
    public static Problem NoResponse(ClusterStatus status, uint node)
        => HostOffline.OfHost(status, node, $"Node {node} does not respond.");

    // Without the reports of the other nodes, nobody can name the leader. Then the links are the problem, and not the election.
    private static IEnumerable<Problem> Links(ClusterStatus status)
        => from link in status.BrokenLinks ?? []
           group link.From by (link.To, link.Port, link.Address) into sources
           let message = $"{Plural.Word(sources.Count(), "Node")} {string.Join(", ", sources)} cannot use the {sources.Key.Port} "
               + $"port of node {sources.Key.To} ({sources.Key.Address}), although it is running: check the firewalls, and that "
               + "the path carries packets of the full MTU."
           select LinkBroken.Of(status.NameOfNode(sources.Key.To), message) with
           {
               Node = sources.Key.To,
               Severity = status.Raft.Leader is null ? Severity.Down : Severity.Degraded,
           };

    private static IEnumerable<Problem> Backlog(ClusterStatus status) => status.Maintenance.HealBacklog is > 0 and long count
        ? [HealBacklog.Of(OfObjects, $"{count} {Plural.Word(count, "object is", "objects are")} waiting to be healed.")]
        : [];

    private static IEnumerable<Problem> Uploads(ClusterStatus status)
    {
        if (status.Raft.Leader is null || !ClusterHealth.LacksDisksForUploads(status))
            yield break;
        string remedy = status.BrokenLinks is not null ? "repair the network."
            : ClusterHealth.DisksInUse(status).Any(ClusterHealth.IsAway) ? "bring a disk back online, or replace one."
            : "delete objects or add a disk, because too many are full.";
        yield return UploadsFail.Of(
            OfCluster,
            $"Uploads of more than 4 KiB can fail, because they need {Plural.Count(status.Ring.Parity + 1, "working disk")}"
            + $"{(status.Ring.ShardsPerNode is null ? "" : ", on at least two nodes")}: {remedy}");
    }

    private static IEnumerable<Problem> Metadata(ClusterStatus status)
    {
        RaftStatus raft = status.Raft;
        int spare = raft.VotersReachable - ((raft.Voters / 2) + 1);
        string reached = $"The metadata group reaches {raft.VotersReachable} of its {raft.Voters} voters";
        if (spare < 0)
            yield return QuorumLost.Of(OfMetadata, $"{reached}, so quorum is lost.");
        else if (raft.Leader is null && status.BrokenLinks is null)
            yield return NoLeader.Of(OfMetadata, "The metadata group has no leader, so requests fail until it elects one.");

        if (spare == 0 && raft.VotersReachable < raft.Voters)
        {
            yield return VotersMissing.Of(OfMetadata, $"{reached}, so one more failure stops all requests.") with
            {
                Severity = Severity.Critical,
            };
        }
        else if (spare > 0 && raft.VotersReachable < raft.Voters)
        {
            yield return VotersMissing.Of(OfMetadata, $"{reached}.");
        }

        if (ClusterHealth.MissingVoters(status) is > 0 and int missing)
        {
            yield return VotersMissing.Of(
                OfMetadata, $"The metadata group has only {raft.Voters} of {raft.Voters + missing} possible voters.");
        }

        if (raft.DivergedNodes is { } nodes)
            yield return MetadataDiverged.Of(OfMetadata, $"The metadata replicas differ: node {string.Join(", ", nodes)}.");
    }

    // Only a node that sent a report has a version.
    private static IEnumerable<Problem> Nodes(ClusterStatus status)
        => from node in status.Nodes
           where node.State is not NodeStates.Up
           select node.Version is null
               ? NoResponse(status, node.Node)
               : HostUnreachable.OfHost(
                   status, node.Node,
                   $"Node {node.Node} is running, but node {status.AnsweredBy} sees it as {node.State}. "
                   + $"If that lasts, check the connections to its peer port ({node.Host}).");

    private static IEnumerable<Problem> Disks(ClusterStatus status)
    {
        StorageStatus[] used = ClusterHealth.DisksInUse(status), disks = [.. used.Where(ClusterHealth.Lacks)];
        foreach (StorageStatus full in used.Where(disk => disk.State is DiskStates.Full))
            yield return DiskFull.OfDisk(status, full.Id, $"Disk {full.Id} is full.") with { Severity = Severity.Degraded };
        if (disks.Length == 0)
            yield break;
        IEnumerable<string> states = disks.GroupBy(disk => disk.State, disk => disk.Id)
            .Select(ids => $"{Plural.Word(ids.Count(), "disk")} {string.Join(", ", ids)} "
                + $"{Plural.Word(ids.Count(), "is", "are")} {ids.Key}");
        int spare = status.Ring.Parity - ClusterHealth.ShardsOn(disks, status.Ring);
        string effect = spare switch
        {
            < 0 => "some objects may be unreadable",
            0 => "one more failure may make objects unreadable",
            _ => "some objects have less redundancy",
        };
        string line = $"{string.Join(" and ", states)}, so {effect}.";
        int offline = ShardsOffline(status);
        yield return (offline > 0 ? DisksOffline : DisksHealing).Of(OfObjects, char.ToUpperInvariant(line[0]) + line[1..]) with
        {
            Severity = offline > status.Ring.Parity ? Severity.Down : spare <= 0 ? Severity.Critical : Severity.Degraded,
        };
    }

    // Objects of an earlier erasure coding scheme may survive less than the ring says.
    private static IEnumerable<Problem> Objects(ClusterStatus status)
    {
        if (status.Redundancy?.Without(status.Damage) is not { Irregular: > 0, Levels: [var worst, ..] } redundancy
            || worst.Hosts >= redundancy.HostsSpared)
            yield break;
        string objects = (redundancy.Exact ? "" : "About ") + Plural.Count(worst.Objects, "object");
        if (worst.Hosts >= 0)
        {
            yield return ObjectsAtRisk.Of(
                OfObjects,
                $"{objects} can survive fewer host failures than new objects ({worst.Hosts} instead of "
                + $"{redundancy.HostsSpared}) until healing, rebalancing or re-encoding finishes.");
            yield break;
        }

        yield return ObjectsAtRisk.Of(OfCluster, $"{objects} may be unreadable now.") with
        {
            Severity = (ShardsOffline(status) > 0, redundancy.HasUnreadable) switch
            {
                (false, _) => Severity.Degraded,
                (true, false) => Severity.Critical,
                _ => Severity.Down,
            },
        };
    }

    private static IEnumerable<Problem> Losses(ClusterStatus status)
    {
        if (status.Damage is not { Lost: > 0 and long count } damage)
            yield break;

        // A key of 1,024 bytes would push the other problems out of a chat message.
        string? first = damage.FirstLost is { } lost ? ShortText.WithEllipsis(lost, LostNameCharsMax) : null;
        string which = (first, count) switch
        {
            (null, _) => "",
            (var name, 1) => $": {name}",
            (var name, _) => $": {name} and {count - 1} more",
        };
        string history = damage.LostInHistory == 0 ? ""
            : damage.LostInHistory == count ? $" Only the rewind history has {Plural.Word(count, "it", "them")}."
            : $" Only the rewind history has {damage.LostInHistory} of them.";
        yield return ObjectsLost.Of(
            OfObjects,
            $"{Plural.Count(count, "object is", "objects are")} lost, because too few shards are intact{which}.{history}") with
        {
            Extent = status.FeatureLevel >= Feature.ProblemGrowth ? (ulong)count : 0,
        };
    }

    private static int ShardsOffline(ClusterStatus status)
        => ClusterHealth.ShardsOn(ClusterHealth.DisksInUse(status).Where(ClusterHealth.IsAway), status.Ring);
}
