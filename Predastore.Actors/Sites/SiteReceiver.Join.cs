using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <content>The standby's side of a join: an empty cluster checks the offer and its connection to the primary.</content>
public sealed partial class SiteReceiver
{
    private async Task JoinAsync(SiteState from, SiteOffer offer, SiteSecrets secrets, CancellationToken cancel)
    {
        SiteView view = await context.ReadAsync(new GetSite { Needs = true }, cancel).ConfigureAwait(false);
        if (from.ClusterId == view.State.ClusterId)
            throw new SiteException("The remote is this cluster, or was restored from it. A standby must be a new cluster.");
        if (view.Row.JoinRefusal(from, view.Page.Empty) is { } refusal)
            throw new SiteException(refusal);
        if (offer.WayBack is not { Name.Length: > 0 } returnRemote)
            throw new SiteException("The primary did not send its address.");

        RequireLevel(view, from);
        RequireSameConfiguration(offer, secrets);
        returnRemote.Rewrap(secrets.Import);
        try
        {
            if ((await context.CallAsync(view, returnRemote, new SiteCall(), cancel).ConfigureAwait(false))
                .State.ClusterId != from.ClusterId)
                throw new ReplicationException(ReplicationFaultKind.Role, "A different cluster responds at that address.");
        }
        catch (ReplicationException error)
        {
            throw new SiteException(
                $"The standby cannot reach the primary at {returnRemote.Address}. Give --address and --ca. {error.Message}");
        }

        await context.RunAsync(new Command { PutRemote = returnRemote }, cancel).ConfigureAwait(false);
        var follow = new JoinSite { Remote = returnRemote.Name, Peer = from };
        await context.ChangeAsync(view, new ChangeSite { Follow = follow }, cancel).ConfigureAwait(false);
    }

    private void RequireSameConfiguration(SiteOffer offer, SiteSecrets secrets)
    {
        string[] names = _comparison.Differing(offer.Facts, secrets);
        bool accountsDiffer = names.Any(SiteContext.IsAccount);
        if (names.Length == 0 || (offer.AllowsDifferences && !accountsDiffer))
            return;

        string advice = accountsDiffer ? "Give both the same [[auth]]." : "Make them the same, or add --allow-differences.";
        throw new SiteException(
            $"The cluster files of the two sites differ. {advice} They differ in: {string.Join(", ", names)}.");
    }
}
