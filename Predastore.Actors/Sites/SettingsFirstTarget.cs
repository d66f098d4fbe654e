using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// Holds back the replication of objects until the standby has all settings that preceded them. Otherwise the standby could serve
/// an object under a policy that had already been removed. It also sets the site epoch of each request.
/// </summary>
internal sealed class SettingsFirstTarget(SettingsSender settings, IReplicationTarget target) : IReplicationTarget
{
    public Task TestAsync(ReplicationView view, CancellationToken cancel) => target.TestAsync(view, cancel);

    public async Task<PeerMark?> HeartbeatAsync(ReplicationView view, CancellationToken cancel)
    {
        await WaitAsync(view, cancel).ConfigureAwait(false);
        return await target.HeartbeatAsync(view, cancel).ConfigureAwait(false);
    }

    public async Task<DeliveryResult> DeliverAsync(
        ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
    {
        await WaitAsync(view, cancel).ConfigureAwait(false);
        return await target.DeliverAsync(view, rows, cancel).ConfigureAwait(false);
    }

    public async Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
    {
        await WaitAsync(view, cancel).ConfigureAwait(false);
        return await target.CompareAsync(view, range, cancel).ConfigureAwait(false);
    }

    private async Task WaitAsync(ReplicationView view, CancellationToken cancel)
    {
        try
        {
            if (view.Stream.Site)
                view.Head.Era = await settings.WaitForIndexAsync(view.Head.ReadIndex, cancel).ConfigureAwait(false);
        }
        catch (SiteException error)
        {
            throw new ReplicationException(ReplicationFaultKind.Role, error.Message, error);
        }
    }
}
