using Predastore.Actors.Client;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Problems;
using Predastore.Shards;
using static Predastore.Actors.Problems.ProblemKinds;

namespace Predastore.Host.Status;

/// <summary>The problems of the metadata group, its replicas and its copies. Pure.</summary>
internal static class MetadataProblems
{
    // One slow response looks the same. So the figures decide whether the cluster is down.
    public static IEnumerable<Problem> Group(ClusterStatus status, StatusInputs inputs)
    {
        var members = inputs.Members;
        if (FailingCommand(inputs) is { } failing)
        {
            yield return failing;
            yield break;
        }

        if (inputs.Rows is not null)
            yield break;
        uint[] missing = [.. members.Voters.Where(voter => !inputs.Votes(voter)).Select(voter => voter.Node)];
        int reached = members.Voters.Length - missing.Length;
        yield return reached < members.Quorum && members.Voters.Length > 0
            ? QuorumLost.Of(
                OfMetadata,
                $"Metadata quorum is lost, so nothing can be read or written: the metadata group needs {members.Quorum} of its "
                + $"{members.Voters.Length} voters, and reaches {reached}. Start the others: node {string.Join(", ", missing)} "
                + $"({string.Join(", ", missing.Select(status.NameOfNode))}). "
                + "If their metadata is lost for good, stop a surviving host and run 's3d recover' on it.")
            : NoLeader.Of(OfMetadata, "The metadata group does not respond: nothing can be read or written.") with
            {
                Severity = Severity.Warning,
            };
    }

    public static IEnumerable<Problem> Replicas(ClusterStatus status, ClusterMap map, StatusInputs inputs)
    {
        bool refusesUploads = inputs.Reports.Values.Any(report => report.Replica is { RefusesGrowth: true });
        ProblemKind full = refusesUploads ? MetadataFull with { Severity = Severity.Down } : MetadataFull;

        // The leader hears of free space up to a second later than the status does.
        if (refusesUploads && !inputs.Reports.Values.Any(report => report.Replica is { Full: true }))
            yield return full.Of(OfMetadata, "Uploads fail until the leader has heard that the metadata disks have room again.");

        foreach ((uint node, NodeReport report) in inputs.Reports.OrderBy(report => report.Key))
        {
            if (report.Replica is not { } replica)
                continue;
            string subject = $"The metadata replica of node {node}";
            if (replica.Reason.Length > 0)
                yield return ReplicaFailed.OfHost(status, node, $"{subject} is {replica.Role}: {replica.Reason}");
            if (replica.Behind && (replica.SnapshotFailure.Length > 0 || inputs.IsBehind(new(node, replica.Incarnation))))
                yield return Behind(status, node, replica);
            if (replica.Full)
            {
                yield return full.OfHost(
                    status, node,
                    $"The metadata disk of node {node} is full"
                    + (refusesUploads ? ", so uploads fail: " : " (uploads fail if most metadata disks are): ")
                    + SpaceStatusOf.Cause(inputs.Space, volume => volume.Replicas.Contains(node)));
            }

            if (replica.Role is ReplicaRoles.Waiting or ReplicaRoles.Removed && map.DbOf(node) is not null)
            {
                string add = $"s3d admin node add --node {node}";
                string message = $"{subject} is not a member of the metadata group: "
                    + $"if it is not leaving, and is not added by itself, run '{add}'.";

                // A witness waits by design while the number of voters is odd without it.
                bool isSpare = replica.Role is ReplicaRoles.Waiting && map.StoragesOf(node).Count == 0
                    && inputs.Members.Voters.Length is >= 3 and int voters && voters % 2 == 1;
                yield return ReplicaWaiting.OfHost(status, node, message) with
                {
                    Command = add,
                    Severity = isSpare ? Severity.Notice : Severity.Warning,
                };
            }
        }
    }

    public static IEnumerable<Problem> Copies(ClusterStatus status, ClusterMap map, StatusInputs inputs)
    {
        if (inputs.Members.Voters.Length == 2)
        {
            yield return MetadataFragile.Of(
                OfMetadata,
                "The metadata has two voters, so all requests fail while either is down: "
                + "add a third host, or a witness on a small machine (docs/guides/hosts.md).");
        }

        foreach ((uint node, NodeReport report) in inputs.Reports.OrderBy(report => report.Key))
        {
            if (report.Replica is { } mirrored && mirrored.Copies < mirrored.CopiesWanted)
            {
                yield return MetadataCopiesMissing.OfHost(
                    status, node,
                    $"The metadata of node {node} has {mirrored.Copies} of {mirrored.CopiesWanted} copies: "
                    + "the node creates the others as soon as it has working disks.");
            }
        }

        // Parity promises that a disk may be lost. Without parity everything has one copy, and nobody expects more.
        if (inputs.Members.Voters is not [var only] || (inputs.LastSeen?.Geometry.M ?? map.Rs.Parity) == 0)
            yield break;
        if ((inputs.Reports.GetValueOrDefault(only.Node)?.Replica ?? new()) is { Copies: < 2, CopiesWanted: < 2 })
        {
            yield return MetadataFragile.Of(
                OfMetadata,
                $"The metadata has a single copy, on node {only.Node}, and losing it takes the store down until it is "
                + "restored: keep its directory on mirrored disks and run 's3d admin backup' regularly"
                + (inputs.Facts.OpensPeerPorts ? ", or add metadata replicas on other hosts." : "."));
        }
    }

    private static Problem Behind(ClusterStatus status, uint node, ReplicaReport replica)
    {
        bool votes = ReplicaRoles.Votes(replica.Role), isLastSpare = votes && status.Raft.HostsSpared < 1;
        long entries = (long)(status.Raft.CommitIndex - Math.Min(replica.Applied, status.Raft.CommitIndex));
        string effect = isLastSpare ? ", so one more failure stops all requests" : votes ? ", so it is no redundancy" : "";
        string cause = replica.SnapshotFailure.TrimEnd('.') is [_, ..] why ? $" It cannot store its snapshot: {why}." : "";
        string message = $"The metadata replica of node {node} is {Plural.Count(entries, "command")} behind{effect}.{cause}";
        return ReplicaBehind.OfHost(status, node, message) with
        {
            Severity = isLastSpare ? Severity.Critical : Severity.Degraded,
        };
    }

    // While the other voters could form a quorum, starting them is the remedy, and it loses nothing.
    private static Problem? FailingCommand(StatusInputs inputs)
    {
        var members = inputs.Members;
        NodeReport[] failing = [.. inputs.Reports.Values.Where(report => report.Replica is { ApplyFailure.Length: > 0 } replica
            && members.IsVoter(new(report.Node, replica.Incarnation))).OrderBy(report => report.Node)];
        if (failing is [] || members.Voters.Length - failing.Length >= members.Quorum)
            return null;
        return CommandFails.Of(
            OfMetadata,
            $"Nothing can be read or written, because the metadata of node {string.Join(", ", failing.Select(one => one.Node))} "
            + $"keeps failing at one command: {failing[0].Replica.ApplyFailure.TrimEnd('.')}. A restart does not help. "
            + (members.Voters.Length == 1 ? "Stop the server, and" : "Stop all hosts, and on one of them")
            + $" run 's3d recover' (docs/guides/{CommandFails.Guide}).");
    }
}
