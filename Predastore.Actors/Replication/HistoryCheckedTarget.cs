using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// A <see cref="PeerTarget"/> with the rollback check of <see cref="HistorySource"/>: it gets changes only as long as neither end
/// is found to be rolled back or cloned.
/// </summary>
public sealed class HistoryCheckedTarget(
    IReplicationStore store, RemoteRow remote, IReplicationPeer peer, IReplicationKeyring keys, TimeProvider time)
    : IReplicationTarget
{
    private readonly HistorySource _history = new(store, remote, peer, time);
    private readonly PeerTarget _target = new(store, peer, keys);

    public Task TestAsync(ReplicationView view, CancellationToken cancel) => _target.TestAsync(view, cancel);

    public async Task<PeerMark?> HeartbeatAsync(ReplicationView view, CancellationToken cancel)
    {
        await _history.BeforeHeartbeatAsync(view, cancel).ConfigureAwait(false);
        return await _target.HeartbeatAsync(view, cancel).ConfigureAwait(false);
    }

    public async Task<DeliveryResult> DeliverAsync(
        ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
    {
        var carrier = new TokenCarrier(_history, view);
        DeliveryResult delivered = await new PeerDelivery(store, peer, keys, view, cancel) { Carrier = carrier }
            .RunAsync(rows).ConfigureAwait(false);
        return delivered with { ConfirmAsync = carrier.AfterDeliveryAsync };
    }

    public Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
        => _target.CompareAsync(view, range, cancel);
}
