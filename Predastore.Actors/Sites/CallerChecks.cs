using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// A clone or restored copy of the other site has the same replication key and cluster ID, so authentication cannot tell it from
/// the real site. These checks keep such a caller from deposing the primary or deleting the last copy of a bucket.
/// </summary>
internal sealed class CallerChecks(SiteContext context, SiteView view, CancellationToken cancel)
{
    // Shorter than the caller's own timeout.
    private static readonly TimeSpan CallbackTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Refuses to be deposed while the site at the configured address is still the standby.</summary>
    public async Task RequireNoCloneAsync(SiteState caller)
    {
        if (!view.Row.Leads || view.IsIsolated || view.Row.RoleAfter(caller) != SiteRole.SiteFormer)
            return;

        using var timeout = new CancellationTokenSource(CallbackTimeout, context.Time);
        try
        {
            SiteState configured =
                (await context.CallAsync(view, view.Page.Remote, new SiteCall(), timeout.Token).ConfigureAwait(false)).State;
            if (view.Row.Knows(configured) && configured.Role == SiteRole.SiteStandby && configured.Era == view.Row.Era)
            {
                throw new SiteException(
                    $"The standby at {view.Address} was not promoted, so this site is a clone of it. Run 's3d admin site leave' "
                    + "on this site.");
            }
        }
        catch (Exception error) when (error is ReplicationException or OperationCanceledException)
        {
            // The network may be partitioned in one direction, and two primaries are worse than a needless failover.
        }
    }

    /// <summary>False if applying the settings could drop buckets that only this standby still has.</summary>
    public async Task<bool> MayApplySettingsAsync(SiteCall call)
    {
        const string Advice = "Run 's3d admin site failover' and 's3d admin site rejoin' on the standby.";
        if (!call.TracksHistory && view.Page.History.Any(row => row.Inbound && row.Token.Origin == call.From.Origin))
            throw new SiteException($"The primary was rolled back to a time before its upgrade. {Advice}");
        if (view.Row.Continues(call.Settings) || view.KnowsOrigin(call.From.Origin))
            return true;
        if (!view.DetectsRollbacks)
            throw new SiteException($"The primary was restored, and the standby may have newer data. {Advice}");

        await context.ChangeAsync(view, new ChangeSite { Resign = true }, cancel).ConfigureAwait(false);
        return false;
    }
}
