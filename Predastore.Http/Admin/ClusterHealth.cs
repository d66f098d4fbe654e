using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Actors.Reconciliation;
using Predastore.Http.Admin.Problems;

namespace Predastore.Http.Admin;

/// <summary>How a cluster is, in one word. The order is that of severity: <c>s3d status --fail-if</c> takes a word and fails from there on.</summary>
public static class ClusterHealth
{
    /// <summary>Nothing to do.</summary>
    public const string Ok = "ok";

    /// <summary>The other words are the severities of problems.</summary>
    public const string Warning = Severity.Warning, Degraded = Severity.Degraded, Critical = Severity.Critical, Down = Severity.Down;

    /// <summary>All words, the best first.</summary>
    public static IReadOnlyList<string> Words { get; } = [Ok, .. Severity.Words.Skip(1)];

    /// <summary>True if a cluster is as bad as a word says, or worse.</summary>
    public static bool IsAtLeast(string health, string limit) => Rank(health) >= Rank(limit);

    /// <summary>The severity of the worst problem, for a status of any version.</summary>
    public static string Of(ClusterStatus status)
    {
        IEnumerable<string> severities = AvailabilityProblems.Of(status).Concat(status.Problems ?? []).Select(one => one.Severity);
        return Words[Severity.Rank(Severity.Worst(status.Warnings.Count > 0 ? severities.Append(Warning) : severities))];
    }

    /// <summary>True if disks are away or full, and the others cannot take an upload.</summary>
    public static bool LacksDisksForUploads(ClusterStatus status)
    {
        ILookup<bool, StorageStatus> byUse = DisksInUse(status).ToLookup(disk => !IsAway(disk) && disk.State != DiskStates.Full);
        return byUse.Contains(false) && !AllowUploads(byUse[true], status.Ring);
    }

    /// <summary>True if the cluster would go on serving every request without the node that gave this status.</summary>
    public static bool CanSpareAnswerer(ClusterStatus status)
    {
        // Without the rows the backlog is not known.
        if (status.FeatureLevel is null || status.BrokenLinks is not null)
            return false;
        NodeStatus[] leaving = [.. status.Nodes.Where(node => node.Stopping || node.Node == status.AnsweredBy)];
        int voters = status.Raft.VotersReachable - status.Nodes.Count(
            node => ReplicaRoles.Votes(node.Replica?.Role) && (node.Replica!.CatchingUp || leaving.Contains(node)));
        StorageStatus[] used = [.. status.Storages.Where(disk => !disk.Unused)];
        StorageStatus[] gone = [.. used.Where(disk => Lacks(disk)
            || (disk.State is not DiskStates.Removed && leaving.Any(node => node.Node == disk.Node)))];
        IEnumerable<StorageStatus> writable = used.Except(gone).Where(disk => disk.State is DiskStates.Ok or DiskStates.Low);
        // The counts go by hosts, so they cannot tell what one of several nodes of a host holds. The ring can, if all objects follow it.
        // Without counts, shards on the move may be leaving a crowded host.
        bool allFollow = status.Maintenance.HealBacklog == 0
            && (status.Redundancy is { } counts ? counts.Irregular == 0 : !status.Maintenance.Nodes.Any(node => node.Rate > 0));
        bool readable = status.Redundancy?.SparesAnswerer == true || (allFollow && ShardsOn(gone, status.Ring) <= status.Ring.Parity);
        return voters > status.Raft.Voters / 2 && readable && AllowUploads(writable, status.Ring);
    }

    internal static StorageStatus[] DisksInUse(ClusterStatus status)
        => [.. status.Storages.Where(storage => storage is { State: not DiskStates.Removed, Unused: false })];

    // After a recovery, the other nodes become voters one by one. Two replicas both vote.
    internal static int MissingVoters(ClusterStatus status)
    {
        int replicas = status.Nodes.Count(ShouldVote);
        return (replicas == 2 ? replicas : ReplicaPlacement.OddCount(replicas)) - status.Raft.Voters;
    }

    // A witness cannot start without a replica, so it has an empty one even after its vote was removed for good.
    private static bool ShouldVote(NodeStatus node) => node.Replica?.Role is not (null or ReplicaRoles.Removed)
        && (node.Replica.Role is not ReplicaRoles.Waiting || node.Roles.Contains(NodeRoles.Storage));

    // An upload needs M+1 disks. If the ring survives the loss of a node, no node may get more than M shards.
    private static bool AllowUploads(IEnumerable<StorageStatus> disks, RingStatus ring) => disks.CountBy(disk => disk.Node)
        .Sum(node => ring.ShardsPerNode is null ? node.Value : Math.Min(node.Value, ring.Parity)) > ring.Parity;

    internal static bool IsAway(StorageStatus disk) => disk.State is DiskStates.Unreachable or DiskStates.Fenced;

    internal static bool Lacks(StorageStatus disk) => IsAway(disk) || disk.State is DiskStates.Healing;

    // The most shards of one object that these disks hold together.
    internal static int ShardsOn(IEnumerable<StorageStatus> disks, RingStatus ring) => disks.GroupBy(disk => disk.Zone).Sum(zone => Math.Min(
        ring.ShardsPerZone ?? int.MaxValue, zone.CountBy(disk => disk.Node).Sum(node => Math.Min(ring.ShardsPerNode ?? int.MaxValue, node.Value))));

    /// <summary>From 0 for ok.</summary>
    public static int Rank(string word) => word == Ok ? 0 : Severity.Rank(word);
}
