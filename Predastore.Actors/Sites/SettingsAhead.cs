using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// Holds the objects of a site back until the standby has the settings that came before them. Else it could serve an object
/// under a policy that was meant to be gone by then. It also gives each request its era.
/// </summary>
internal sealed class SettingsAhead(SettingsSender settings, ILinkTarget target) : ILinkTarget
{
    public Task TestAsync(LinkView view, CancellationToken cancel) => target.TestAsync(view, cancel);

    public async Task<PeerMark?> GreetAsync(LinkView view, CancellationToken cancel)
    {
        await WaitAsync(view, cancel).ConfigureAwait(false);
        return await target.GreetAsync(view, cancel).ConfigureAwait(false);
    }

    public async Task<Delivered> DeliverAsync(LinkView view, IReadOnlyList<DueVersion> rows, CancellationToken cancel)
    {
        await WaitAsync(view, cancel).ConfigureAwait(false);
        return await target.DeliverAsync(view, rows, cancel).ConfigureAwait(false);
    }

    public async Task<Compared> CompareAsync(LinkView view, LinkedRange range, CancellationToken cancel)
    {
        await WaitAsync(view, cancel).ConfigureAwait(false);
        return await target.CompareAsync(view, range, cancel).ConfigureAwait(false);
    }

    private async Task WaitAsync(LinkView view, CancellationToken cancel)
    {
        try
        {
            if (view.Link.Site)
                view.Head.Era = await settings.ReachAsync(view.Head.ReadIndex, cancel).ConfigureAwait(false);
        }
        catch (SiteException error)
        {
            throw new LinkException(LinkFault.Role, error.Message, error);
        }
    }
}
