using Predastore.Actors.Metadata;
using Predastore.Shards;
using static Predastore.Actors.Reconciliation.ReconcileStep;

namespace Predastore.Actors.Reconciliation;

/// <summary>
/// The steps that make the ring match the definition, and that finish removals. A drained disk is never added again, and a disk
/// that the definition omits is never drained.
/// </summary>
internal sealed class DiskSteps(WantedCluster wanted, ObservedCluster observed)
{
    private const string Held = "because deletions are on hold: see 's3d admin recovery status'";

    private readonly Dictionary<uint, ObservedDisk> _disks = observed.Disks.ToDictionary(disk => disk.Id);
    private readonly Dictionary<uint, RingMember> _ring = observed.Ring.Members.ToDictionary(disk => disk.StorageId);

    public IEnumerable<ReconcileStep> All()
    {
        ReconcileStep?[] steps =
        [
            .. wanted.Nodes.Where(node => !node.IsLeaving).SelectMany(node => new[] { Update(node), Add(node) }),
            .. wanted.Nodes.Where(node => node.IsLeaving).Select(node => Leave(node.Node)),
            .. observed.Disks.Where(disk => disk.State == StorageState.StorageDraining
                    && wanted.Find(disk.Node) is { IsLeaving: false } node && node.LeavingDisks.Contains(disk.Id))
                .Select(disk => disk.Shards > 0 ? Draining(disk.Node, $"disk {disk.Id}", disk.Shards) : Remove(disk)),
        ];
        return steps.OfType<ReconcileStep>();
    }

    private static Wait Draining(uint node, string what, ulong shards)
        => new(node, $"moving {Plural.Count((long)shards, "shard")} off {what}, which it then removes");

    private static string Named(RingMember[] disks)
        => $"{Plural.Word(disks.Length, "disk")} {string.Join(", ", disks.Select(disk => disk.StorageId))}";

    private ReconcileStep? Update(WantedNode node)
    {
        RingMember[] changed = [.. node.Disks.Select(Respelled)
            .Where(disk => _ring.TryGetValue(disk.StorageId, out RingMember? now) && now.Node == node.Node && !now.Equals(disk))];
        if (changed.Length == 0 || !observed.Nodes.ContainsKey(node.Node))
            return null;
        string text = $"updating the host, zone or weight of {Named(changed)} of node {node.Node}";
        return observed.GrowthObstacle is { } obstacle
            ? new Wait(node.Node, $"not {text} yet, because {obstacle}")
            : Put(node.Node, changed, text);
    }

    // The new disks of a node enter together: shards move once, and the erasure coding scheme is chosen for all of them.
    private ReconcileStep? Add(WantedNode node)
    {
        ObservedNode? running = observed.Nodes.GetValueOrDefault(node.Node);
        RingMember[] fresh = [.. node.Disks.Select(Respelled).Where(disk
            => Reconciler.AddsToRing(observed.Ring, disk.StorageId, _disks.GetValueOrDefault(disk.StorageId)?.State)
            && running?.FailedDisks.Contains(disk.StorageId) != true)];
        if (fresh.Length == 0)
            return null;
        if (running is null || fresh.Any(disk => _disks.GetValueOrDefault(disk.StorageId)?.Node != node.Node))
            return new Wait(node.Node, $"waiting for node {node.Node} to open {Named(fresh)}");
        return observed.GrowthObstacle is { } obstacle
            ? new Wait(node.Node, $"not adding {Named(fresh)} of node {node.Node} yet, because {obstacle}")
            : Put(node.Node, fresh, $"adding {Named(fresh)} of node {node.Node} to the ring");
    }

    private ReconcileStep? Leave(uint node)
    {
        if (observed.Holds.PausesDeletions)
            return new Wait(node, $"not removing node {node}, {Held}");
        RingMember[] others = [.. _ring.Values.Where(disk => disk.Node != node)];
        if (others.Length < _ring.Count)
        {
            return others.Length < observed.Ring.DataShards + observed.Ring.ParityShards
                ? new Wait(node, $"not draining node {node}, because only {others.Length} disks would remain: add a node")
                : new ChangeRing(node, others, $"draining the disks of node {node}");
        }

        ObservedDisk[] own = [.. observed.Disks.Where(disk => disk.Node == node && disk.State != StorageState.StorageRemoved)];
        if (own.Sum(disk => (long)disk.Shards) is > 0 and var shards)
            return Draining(node, $"node {node}", (ulong)shards);

        // A node whose disks are removed cannot start again, so its vote moves first.
        if (ReplicaPlacement.MustKeepReplica(node, wanted, observed))
            return null;
        return own.Length > 0 ? Remove(own[0]) : new Forget(node);
    }

    // A disk that restored metadata calls empty may hold the only shards of newer objects.
    private ReconcileStep Remove(ObservedDisk disk) => observed.Holds.PausesDeletions || observed.Holds.KeepsUnknownShards
        ? new Wait(disk.Node, $"not removing disk {disk.Id} of node {disk.Node}, {Held}")
        : new RemoveDisk(disk.Node, disk.Id);

    private ChangeRing Put(uint node, RingMember[] disks, string text)
        => new(node, [.. disks.UnionBy(_ring.Values, disk => disk.StorageId)], text);

    // Two Unicode forms of one name would count as two zones.
    private RingMember Respelled(RingMember disk)
    {
        if (_ring.GetValueOrDefault(disk.StorageId)?.Zone == disk.Zone)
            return disk;
        string zone = CanonicalText.Compose(disk.Zone);
        return new RingMember(disk)
        {
            Zone = _ring.Values.FirstOrDefault(other => CanonicalText.Compose(other.Zone) == zone)?.Zone ?? disk.Zone,
        };
    }
}
