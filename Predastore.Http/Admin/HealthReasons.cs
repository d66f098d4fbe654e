using Predastore.Shards;

namespace Predastore.Http.Admin;

/// <summary>
/// <see cref="ClusterHealth"/> judges the numbers of a status, and some causes, like a healing disk, raise no warning of their
/// own. This class adds a line for each, so every state other than ok has a reason. The lines never change the state. Pure.
/// </summary>
public static class HealthReasons
{
    /// <summary>How the warning about objects that survive no host failure begins.</summary>
    public const string LosingOneHost = "Losing one host";

    /// <summary>The warning about a node that sent no report.</summary>
    public static string NoResponse(uint node) => $"Node {node} does not respond.";

    /// <summary>The status with the missing reasons after its warnings.</summary>
    public static ClusterStatus AddTo(ClusterStatus status)
    {
        string[] reasons = [.. Metadata(status), .. Nodes(status), .. Disks(status), .. Objects(status)];
        return status with { Warnings = [.. status.Warnings, .. reasons.Except(status.Warnings)] };
    }

    private static IEnumerable<string> Metadata(ClusterStatus status)
    {
        // The node could not read the metadata, and has already warned about that.
        if (status is { FeatureLevel: null, Warnings.Count: > 0 })
            yield break;
        RaftStatus raft = status.Raft;

        // The metadata group has just responded, and only the reports that would name its leader are missing.
        if (raft.Leader is null && status.BrokenLinks is null)
            yield return "The metadata group has no leader, so requests fail until it elects one.";
        if (raft.VotersReachable < raft.Voters)
        {
            string effect = (raft.VotersReachable - ((raft.Voters / 2) + 1)) switch
            {
                < 0 => ", so quorum is lost",
                0 => ", so one more failure stops all requests",
                _ => "",
            };
            yield return $"The metadata group reaches {raft.VotersReachable} of its {raft.Voters} voters{effect}.";
        }

        if (ClusterHealth.MissingVoters(status) is > 0 and int missing)
            yield return $"The metadata group has only {raft.Voters} of {raft.Voters + missing} possible voters.";
    }

    // Only a node that sent a report has a version.
    private static IEnumerable<string> Nodes(ClusterStatus status)
        => from node in status.Nodes
           where node.State is not NodeStates.Up
           select node.Version is null
               ? NoResponse(node.Node)
               : $"Node {node.Node} is running, but node {status.AnsweredBy} sees it as {node.State}. "
                   + $"If that lasts, check the connections to its peer port ({node.Host}).";

    private static IEnumerable<string> Disks(ClusterStatus status)
    {
        StorageStatus[] disks = [.. ClusterHealth.DisksInUse(status).Where(ClusterHealth.Lacks)];
        if (disks.Length == 0)
            yield break;
        IEnumerable<string> states = disks.GroupBy(disk => disk.State, disk => disk.Id)
            .Select(ids => $"{Plural.Word(ids.Count(), "disk")} {string.Join(", ", ids)} "
                + $"{Plural.Word(ids.Count(), "is", "are")} {ids.Key}");
        string effect = (status.Ring.Parity - ClusterHealth.ShardsOn(disks, status.Ring)) switch
        {
            < 0 => "some objects may be unreadable",
            0 => "one more failure may make objects unreadable",
            _ => "some objects have less redundancy",
        };
        string line = $"{string.Join(" and ", states)}, so {effect}.";
        yield return char.ToUpperInvariant(line[0]) + line[1..];
    }

    private static IEnumerable<string> Objects(ClusterStatus status)
    {
        if (status.Redundancy is not { Irregular: > 0, Levels: [var worst, ..] } redundancy
            || worst.Hosts >= redundancy.HostsSpared)
            yield break;
        string objects = (redundancy.Exact ? "" : "About ") + Plural.Count(worst.Objects, "object");
        if (worst.Hosts < 0)
        {
            yield return $"{objects} may be unreadable now.";
        }
        else if (!status.Warnings.Any(warning => warning.StartsWith(LosingOneHost, StringComparison.Ordinal)))
        {
            yield return $"{objects} can survive fewer host failures than new objects ({worst.Hosts} instead of "
                + $"{redundancy.HostsSpared}) until healing, rebalancing or re-encoding finishes.";
        }
    }
}
