using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;

namespace Predastore.Actors.Reconciliation;

/// <summary>
/// Decides how a cluster gets from what it is to what its definition says. Pure. It remembers nothing, so a new leader simply
/// continues. An observation may be stale, so each step is checked again where it is applied: Raft refuses a change that would
/// lose the quorum, the ring changes by compare-and-set, and the state machine removes no disk that holds a shard.
/// </summary>
public static class Reconciler
{
    /// <summary>What can be done or is awaited, most urgent first. The caller takes one step, and observes again.</summary>
    public static IReadOnlyList<ReconcileStep> Plan(WantedCluster wanted, ObservedCluster observed)
        => [.. new ReplicaSteps(wanted, observed).All(), .. new DiskSteps(wanted, observed).All()];

    /// <summary>True if a disk of the definition has yet to enter the ring. Its state is null until it is registered.</summary>
    public static bool AddsToRing(RingRow ring, uint disk, StorageState? state)
        => state is null or StorageState.StorageNormal or StorageState.StorageHealing
            && ring.Members.All(member => member.StorageId != disk);

    /// <summary>Why a node must not begin to leave; null if it may.</summary>
    public static string? WhyNotRemove(WantedCluster wanted, ObservedCluster observed, uint node, bool acceptsFewer)
    {
        WantedCluster after = wanted.With(node, one => one with { IsLeaving = true });
        uint shards = observed.Ring.DataShards + observed.Ring.ParityShards;
        int disks = observed.Ring.Members.Count(disk => after.Find(disk.Node) is not { IsLeaving: true });
        if (disks < shards && observed.Ring.Members.Any(disk => disk.Node == node))
        {
            return $"An object has {shards} shards, and without node {node} only {disks} disks would remain: "
                + "add a node first, or replace this one. Nothing was changed.";
        }

        int voters = ReplicaPlacement.Choose(after, observed).Count;
        if (voters == 0)
            return $"Node {node} has the last voter: without it the cluster could neither read nor write. Nothing was changed.";
        int losses = (voters - 1) / 2, planned = (ReplicaPlacement.Choose(wanted, observed).Count - 1) / 2;
        string remedy = wanted.MovesReplicas ? "add a node" : "finish the upgrade or add a replica";
        return acceptsFewer || losses >= Math.Min(observed.Members.LossesMax, planned) ? null
            : $"The metadata group now survives the loss of {observed.Members.LossesMax} of {observed.Members.Voters.Length} "
                + $"voters, and would then survive only {losses} of {voters}: {remedy} first, or accept this with "
                + "--allow-reduced-redundancy. Nothing was changed.";
    }

    /// <summary>
    /// True if a node may set its bad replica aside, because a leader and a majority of the voters on other nodes agree on the
    /// term and the configuration. That leader holds every committed entry, and can add the next replica.
    /// </summary>
    /// <param name="own">What is still known of the bad replica; at least its node.</param>
    /// <param name="others">What replicas of the same cluster have said after the bad one had stopped.</param>
    public static bool MayQuarantine(ReplicaView own, IEnumerable<ReplicaView> others)
    {
        ReplicaView[] heard = [.. others.Where(view => view.Id.Node != own.Id.Node)];
        long restoredMs = heard.Append(own).Max(view => view.RestoredMs);
        heard = [.. heard.Where(view => view.RestoredMs == restoredMs)];
        if (heard.Where(view => view.Condition == ReplicaCondition.Leading).MaxBy(view => view.Term) is not { } leader)
            return false;

        // A founder that was rolled back to when it was alone is its own majority. The voters that it has forgotten know better.
        if (leader.Members.Voters.Length == 1 && heard.Append(own).Any(view => view.RestoredMs == restoredMs
            && view.Members.IsVoter(view.Id) && view.Id != leader.Id))
            return false;
        return leader.Members.Voters.Count(Confirms) >= leader.Members.Quorum;

        bool Confirms(ReplicaId voter) => heard.Any(view => view.Id == voter && view.KeepsUp && view.Term == leader.Term
            && !view.IsUnverified && view.Members.Voters.SequenceEqual(leader.Members.Voters));
    }
}
