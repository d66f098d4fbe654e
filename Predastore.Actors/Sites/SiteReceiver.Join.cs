using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <content>An empty cluster becomes a standby.</content>
public sealed partial class SiteReceiver
{
    private async Task JoinAsync(SiteState from, SiteOffer offer, SiteSecrets secrets, CancellationToken cancel)
    {
        SiteView view = await parts.ReadAsync(new GetSite { Needs = true }, cancel).ConfigureAwait(false);
        if (from.ClusterId == view.State.ClusterId)
            throw new SiteException("The remote is this cluster, or was restored from it. A standby must be a new cluster.");
        if (view.Row.JoinRefusal(from, view.Page.Empty) is { } refusal)
            throw new SiteException(refusal);
        if (offer.WayBack is not { Name.Length: > 0 } back)
            throw new SiteException("The primary does not say how it can be reached.");

        RequireLevel(view, from);
        Compare(offer, secrets);
        back.Rewrap(secrets.Import);
        try
        {
            if ((await parts.CallAsync(view, back, new SiteCall(), cancel).ConfigureAwait(false))
                .State.ClusterId != from.ClusterId)
                throw new ReplicationException(ReplicationFaultKind.Role, "Another cluster answers there.");
        }
        catch (ReplicationException error)
        {
            throw new SiteException(
                $"The standby cannot reach the primary at {back.Address}. Give --address and --ca. {error.Message}");
        }

        await parts.RunAsync(new Command { PutRemote = back }, cancel).ConfigureAwait(false);
        await parts.ChangeAsync(view, new ChangeSite { Follow = new JoinSite { Remote = back.Name, Peer = from } }, cancel)
            .ConfigureAwait(false);
    }

    private void Compare(SiteOffer offer, SiteSecrets secrets)
    {
        string[] names = _comparison.Differing(offer.Facts, secrets);
        bool ofAccounts = names.Any(SiteParts.IsAccount);
        if (names.Length == 0 || (offer.AllowsDifferences && !ofAccounts))
            return;

        string advice = ofAccounts ? "Give both the same [[auth]]." : "Make them the same, or add --allow-differences.";
        throw new SiteException(
            $"The cluster files of the two sites differ. {advice} They differ in: {string.Join(", ", names)}.");
    }
}
