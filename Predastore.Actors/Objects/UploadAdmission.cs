using System.Collections.Concurrent;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Stores;
using Predastore.Shards;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// Decides when an upload may run. It needs a slot, memory for one batch, and a permit for each shard on another node. All
/// uploads take them in that order, and the nodes by number, so that no two wait for each other. Thread-safe.
/// </summary>
internal sealed class UploadAdmission(IShardAccess shards, UploadLimits limits)
{
    private const int ShardsPerOlderNodeMax = 128;

    private readonly Permits _slots = new(limits.UploadsMax);

    // The limit changes with the size and feature level of the cluster. Running uploads then finish under the former one.
    private readonly ConcurrentDictionary<(uint Node, int Limit), Permits> _peers = [];
    private Tuple<ClusterView, int>? _peerLimit;

    /// <summary>In bytes.</summary>
    public Permits Memory { get; } = new(limits.Machine.UploadBytes);

    public ValueTask<Permits.Lease> TakeSlotAsync(CancellationToken cancel) => TakeAsync(_slots, 1, cancel);

    /// <summary>Takes an estimate. The plan is made afterwards, because it would grow stale in the queue.</summary>
    public ValueTask<Permits.Lease> TakeMemoryAsync(long sizeHint, CancellationToken cancel)
        => TakeAsync(Memory, sizeHint is > 0 and <= UploadLimits.CopiesBytesDefault ? 256 << 10 : 1 << 20, cancel);

    /// <summary>The memory that an upload needs to make progress: a batch, the stripe that it reads, and connections.</summary>
    public long BytesOf(UploadPlan plan, BatchShape shape)
        => shape.RentedBytes + TransferArrays.LengthFor(StripeLayout.StripeBytesOf(plan.Geometry))
            + (plan.Placement.Count(IsRemote) * (long)MachineLimits.RemoteShardBytes);

    /// <summary>Takes the permits for the remote shards of a plan; null if it has none.</summary>
    public async ValueTask<IDisposable?> TakeShardsAsync(ClusterView cluster, UploadPlan plan, CancellationToken cancel)
    {
        uint[] nodes = [.. plan.Placement.Where(IsRemote).Select(id => cluster.Ring.Nodes[id])];
        if (nodes.Length == 0)
            return null;
        Array.Sort(nodes);
        var leases = new Leases();
        try
        {
            for (int at = 0, count; at < nodes.Length; at += count)
            {
                count = nodes.AsSpan().Count(nodes[at]);
                Permits peer = _peers.GetOrAdd((nodes[at], PeerLimit(cluster)), static key => new Permits(key.Limit));
                leases.Add(await TakeAsync(peer, count, cancel).ConfigureAwait(false));
            }

            return leases;
        }
        catch
        {
            leases.Dispose();
            throw;
        }
    }

    private bool IsRemote(uint storageId) => !shards.IsLocal(storageId);

    private int PeerLimit(ClusterView cluster)
    {
        if (_peerLimit is { } known && ReferenceEquals(known.Item1, cluster))
            return known.Item2;
        int peers = cluster.Ring.Nodes.Where(disk => IsRemote(disk.Key)).DistinctBy(disk => disk.Value).Count();
        int limit = Math.Min(limits.ShardsPerNodeMax, limits.Machine.ShardsPerPeer(peers));
        if (cluster.FeatureLevel < Feature.ManyShardsPerPeer)
            limit = Math.Min(limit, ShardsPerOlderNodeMax);
        _peerLimit = new(cluster, limit);
        return limit;
    }

    private async ValueTask<Permits.Lease> TakeAsync(Permits permits, long count, CancellationToken cancel)
        => await permits.QueueAsync(count, limits.TurnMax, limits.Time, cancel).ConfigureAwait(false)
            ?? throw new StoreException(StoreFailure.Busy, "This node is already handling too many uploads.");

    private sealed class Leases : List<Permits.Lease>, IDisposable
    {
        public void Dispose() => ForEach(lease => lease.Dispose());
    }
}
