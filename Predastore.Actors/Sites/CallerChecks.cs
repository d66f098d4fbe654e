using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>A copy of the other site has its key and its cluster id. These checks keep such a caller from doing harm.</summary>
internal sealed class CallerChecks(SiteParts parts, SiteView view, CancellationToken cancel)
{
    // Shorter than the time for which the caller waits.
    private static readonly TimeSpan CallBackMax = TimeSpan.FromSeconds(2);

    /// <summary>Refuses to be deposed while the site at the configured address is still the standby.</summary>
    public async Task RequireNoCloneAsync(SiteState caller)
    {
        if (!view.Row.Leads || view.IsQuiet || view.Row.RoleAfter(caller) != SiteRole.SiteFormer)
            return;

        using var limit = new CancellationTokenSource(CallBackMax, parts.Time);
        try
        {
            SiteState real = (await parts.CallAsync(view, view.Page.Remote, new SiteCall(), limit.Token).ConfigureAwait(false))
                .State;
            if (view.Row.Knows(real) && real.Role == SiteRole.SiteStandby && real.Era == view.Row.Era)
            {
                throw new SiteException(
                    $"The standby at {view.Address} was not promoted, so this site is a copy of it. "
                    + "Run 's3d admin site leave' here.");
            }
        }
        catch (Exception error) when (error is ReplicationException or OperationCanceledException)
        {
            // The network may be cut in one direction, and two primaries are worse than a needless failover.
        }
    }

    /// <summary>False if the settings could drop buckets that only this standby still has.</summary>
    public async Task<bool> MayTakeAsync(SiteCall call)
    {
        const string Advice = "Run 's3d admin site promote' and 's3d admin site rejoin' at the standby.";
        if (!call.TracksHistory && view.Page.History.Any(row => row.Inbound && row.Token.Origin == call.From.Origin))
            throw new SiteException($"The primary was rolled back to a time before its upgrade. {Advice}");
        if (view.Row.Continues(call.Settings) || view.KnowsOrigin(call.From.Origin))
            return true;
        if (!view.HasLevel)
            throw new SiteException($"The primary was restored, and the standby may have newer data. {Advice}");

        await parts.ChangeAsync(view, new ChangeSite { Resign = true }, cancel).ConfigureAwait(false);
        return false;
    }
}
