using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Client;

/// <summary>
/// The text output of <c>s3d status</c>: health, problems, then a summary. A healthy cluster of three nodes fits a terminal
/// of 80 by 24 characters. <c>--verbose</c> adds <see cref="StatusTable"/>, but no problem appears only there.
/// </summary>
internal static class StatusSummary
{
    private const int NamedDisksMax = 4;

    public static void Write(IAnsiConsole console, ClusterStatus status, bool isVerbose)
    {
        console.MarkupLineInterpolated($"health: [bold]{status.Health}[/]");
        ProblemLines.Write(console, status.Problems ?? []);
        foreach (string line in PausedJobs(status))
            console.MarkupLineInterpolated($"[yellow]! {line}[/]");
        console.WriteLine();
        foreach (string line in Overview(status).Concat(RewindSummaryText.Lines(status.Rewind)).Concat(BackgroundWork(status)))
            console.WriteLine(SafeText.Line(line));
        foreach (string line in SpaceText.Lines(status.Space))
            console.WriteLine(line);
        if (isVerbose)
        {
            StatusTable.Write(console, status);
            return;
        }

        foreach (string line in ReplicationSummary.Brief(status.Replication))
            console.WriteLine(line);
        console.Write(Nodes(status));
        console.WriteLine("Add --verbose for Raft, disks, certificates and background jobs.");
    }

    private static IEnumerable<string> PausedJobs(ClusterStatus status)
    {
        string[] names = [.. status.Nodes.SelectMany(node => node.Jobs ?? []).Where(job => job.State == JobState.Paused)
            .Select(job => job.Name).Distinct().Order(StringComparer.Ordinal)];
        return names.Length == 0 ? [] : [$"Paused jobs: {string.Join(", ", names)}."];
    }

    private static IEnumerable<string> Overview(ClusterStatus status)
    {
        // Nodes report a shorter form of the version than ClusterStatus.Version, so the two must not be mixed.
        IEnumerable<string> versions = status.Nodes.Select(node => node.Version).OfType<string>().DefaultIfEmpty(status.Version);
        yield return $"cluster: {status.Cluster}, version {string.Join(" and ", versions.Distinct())}, "
            + $"reported by node {status.AnsweredBy}";
        yield return $"metadata: {Metadata(status.Raft)}";
        yield return $"disks: {Disks(status.Storages)}";
        yield return $"erasure coding: {status.Ring.Data}+{status.Ring.Parity} (data+parity shards)";
        foreach (string line in RedundancyLines.Tolerance(status.Redundancy?.Without(status.Damage))
            .Concat(status.Redundancy?.MetadataLimits ?? []))
            yield return $"redundancy: {line}";
        if (status.Damage is { GivenUp: > 0 and long kept })
            yield return $"given up: {Plural.Count(kept, "lost object")}, kept by a lock";
    }

    private static string Metadata(RaftStatus raft)
    {
        string leader = raft.Leader is uint node ? $"leader is node {node}" : "no leader";
        return raft switch
        {
            { Voters: 1, Copies: int copies } => $"{leader}, {copies} of {raft.CopiesWanted} copies on its disks",
            { Voters: 1 } => $"{leader}, a single copy",
            _ => $"{leader}, {raft.VotersReachable} of {raft.Voters} voters reachable"
                + (raft.VotersBehind > 0 ? $", {raft.VotersBehind} behind" : ""),
        };
    }

    // Disks that are not ok are named, as the commands that repair them take them. The names of a whole host would not fit.
    private static string Disks(IEnumerable<StorageStatus> disks)
    {
        IEnumerable<string> states = Present(disks).GroupBy(disk => disk.State).OrderBy(state => state.Key != DiskStates.Ok)
            .Select(state => $"{state.Count()} {state.Key}"
                + (state.Key == DiskStates.Ok ? ""
                    : state.Count() <= NamedDisksMax ? $" ({string.Join(", ", state.Select(disk => disk.Name))})"
                    : $" (ID {string.Join(", ", state.Select(disk => disk.Id))})"));
        return string.Join(", ", states.DefaultIfEmpty("none"));
    }

    private static IEnumerable<string> BackgroundWork(ClusterStatus status)
    {
        foreach (string line in RedundancyLines.Progress(status))
            yield return line;
        if (status.Conversion is { State: ConversionStatus.Running } conversion)
            yield return $"conversion {CompressionLines.Of(conversion)}";
        if (status.Storages.Select(disk => disk.Scrub?.Percent).OfType<int>().ToArray() is [_, ..] running)
            yield return $"scrub: running on {Plural.Count(running.Length, "disk")}, {running.Sum() / running.Length} % done";
        if (status.Storages.Sum(disk => disk.Scrub?.Faults ?? 0) is > 0 and long faults)
            yield return $"scrub: found {Plural.Count(faults, "corrupt or missing shard")}";
        if (status.MasterKeys is { Message.Length: > 0 } keys)
            yield return keys.Message;
    }

    private static Table Nodes(ClusterStatus status)
    {
        // Only the host may wrap: a name in Kubernetes can fill most of the line.
        Table table = Tables.New("Node", "Host", "State", "Metadata", "Disks ok", "Free");
        table.Columns[1].NoWrap = false;
        foreach (NodeStatus node in status.Nodes)
        {
            StorageStatus[] disks = Present(status.Storages.Where(disk => disk.Node == node.Node));
            string healthy = disks.Length == 0 ? "-" : $"{disks.Count(disk => disk.State == DiskStates.Ok)} of {disks.Length}";
            Tables.Row(
                table, $"{node.Node}", node.Name, StatusTable.StateOf(node), node.Replica?.Role ?? "-", healthy, Free(disks));
        }

        return table;
    }

    // Disks on one file system share its free space, which must count once.
    private static string Free(StorageStatus[] disks)
    {
        StorageStatus[] fileSystems = [.. disks.Where(disk => disk.BytesFree is not null)
            .DistinctBy(disk => disk.FileSystem ?? $"disk {disk.Id}")];
        return fileSystems.Length == 0 ? "-"
            : StatusTable.Free(fileSystems.Sum(disk => disk.BytesFree), fileSystems.Sum(disk => disk.BytesTotal));
    }

    private static StorageStatus[] Present(IEnumerable<StorageStatus> disks)
        => [.. disks.Where(disk => disk.State != DiskStates.Removed)];
}
