using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Switchover and failover. Two sites cannot tell an outage from a network partition, so both may be primaries for a while.
/// Each new primary therefore takes a higher <b>epoch</b> (the field <c>era</c>), and a primary that sees a higher one stops
/// taking writes. Invariant: no epoch has two primaries, because one site takes only odd epochs and the other only even ones.
/// <code>
/// switchover   primary -> draining -> handing over -> standby     while   standby -> primary
/// failover     standby -> primary                                 later   primary -> former, then RejoinSteps
/// </code>
/// Each step returns null, or its refusal with nothing written.
/// </summary>
internal sealed class RoleTransitions(ApplyContext context, RoleEffects effects, SiteRow site)
{
    private const uint DrainSecondsMax = 3600;

    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>Reacts to the role and the epoch of the other site.</summary>
    public void ObservePeer(SiteState peer)
    {
        switch (site.RoleAfter(peer))
        {
            case SiteRole.SiteFormer when site.Leads:
                Demote(peer.Era);
                break;
            case SiteRole.SiteFormer:
                site.PeerEra = peer.Era;
                break;
            case SiteRole.SiteStandby:
                site.SetRole(SiteRole.SiteStandby, peer.Era, context.TimeMs);
                break;
            case not null:
                // This site stays the primary, and the other one is a former primary.
                site.Rejoin = RejoinPhase.RejoinAwaited;
                break;
        }
    }

    /// <summary>At the primary: stops client writes, so that the backlog drains.</summary>
    public CommandResult? BeginSwitchover(uint seconds)
    {
        if (!site.Leads)
        {
            return InvalidState(
                "This site is not the primary. Run the switch at the primary, or 's3d admin site promote' if that is gone.");
        }

        if (seconds is 0 or > DrainSecondsMax)
            return Refuse(ResultCode.ResultInvalidArgument, $"A switch may take 1 to {DrainSecondsMax} seconds.");
        (site.Role, site.SinceMs) = (SiteRole.SiteDraining, context.TimeMs);
        (site.DrainUntilMs, site.GivenUp) = (context.TimeMs + (seconds * 1000L), "");
        return null;
    }

    public CommandResult? CancelSwitchover(string why)
    {
        if (!site.Leads)
        {
            return InvalidState(
                "This site has stepped down. Switch back at the other one, or run 's3d admin site promote' if that is gone.");
        }

        if (site.Role == SiteRole.SiteDraining)
            (site.Role, site.SinceMs, site.DrainUntilMs, site.GivenUp) = (SiteRole.SitePrimary, context.TimeMs, 0, why);
        return null;
    }

    /// <summary>At the drained primary: gives up the role. From now on the switchover cannot be cancelled.</summary>
    public CommandResult? StepDown(SiteState standby, long standbySeenMs)
    {
        bool hasSentVersions = _rows.SiteProgress().IsDrained;
        if (Planted.Has(PlantedBug.SwitchNotDrained))
            hasSentVersions = true;
        bool hasSentSettings = site is { Role: SiteRole.SiteDraining, HasUnconfirmed: false, Rejoin: RejoinPhase.RejoinNone };

        // Acknowledgements prove nothing if either site has been restored since.
        if (!hasSentVersions || !hasSentSettings || !site.HasAsStandby(standby)
            || standby.Origin != site.PeerOrigin || site.WasRestored(_rows.Counters()))
            return InvalidState("The standby does not have everything yet.");
        effects.BecomeStandby(site, SiteRole.SiteHandingOver, site.Era + 1);

        // The standby may have been promoted since it was last seen, and may have acknowledged writes of its own.
        (site.Inbox.Staged, site.UntilMs) = (site.Settings.Clone(), standbySeenMs > 0 ? standbySeenMs : context.TimeMs);
        return null;
    }

    /// <summary>At the standby: completes a switchover, if it still has all that the other site has sent.</summary>
    public CommandResult? TakeOver(SiteState peer)
    {
        bool isHandedOver = site.Role == SiteRole.SiteStandby && site.Knows(peer)
            && peer.Role == SiteRole.SiteHandingOver && peer.Era == site.Era + 1;
        if (!isHandedOver || !Equals(peer.Settings, site.Settings) || peer.PeerOrigin != _rows.Counters().Origin)
        {
            return InvalidState(
                "The standby has changed during the switch, so no site takes writes. Promote the one that has stepped down.");
        }

        site.PeerOrigin = peer.Origin;
        effects.BecomePrimary(site, peer.Era, scans: false);
        return null;
    }

    /// <summary>Failover: becomes the primary without the consent of the other site.</summary>
    public CommandResult? Promote()
    {
        if (site.Role == SiteRole.SitePrimary)
            return null;
        if (site.Leads)
        {
            return InvalidState(
                "This site is the primary, in a switch. Let it take writes again with 's3d admin site switch --cancel'.");
        }

        ulong epoch = NextOwnEpoch();
        if (Planted.Has(PlantedBug.PromotionKeepsEra))
            epoch = site.Era;

        // This site's own rejoin may have emptied the backlog of a bucket that the other site lacks. The scan for it must wait,
        // because the next rejoin takes each backlog entry for a client's change.
        site.ScansAfterRejoin =
            context.HasFeature(Feature.RollbackDetection) && site is { Role: SiteRole.SiteFormer } or { Settings: null };
        effects.BecomePrimary(site, epoch, scans: site.Role == SiteRole.SiteFormer && site.WasRestored(_rows.Counters()));
        site.Rejoin = RejoinPhase.RejoinAwaited;
        site.Noted.Clear();
        return null;
    }

    private ulong NextOwnEpoch()
    {
        ulong next = Math.Max(site.Era, site.PeerEra) + 1;
        return ulong.IsOddInteger(next) == site.Odd ? next : next + 1;
    }

    private void Demote(ulong peerEpoch)
    {
        site.SetRole(SiteRole.SiteFormer, site.Era, context.TimeMs);
        site.PeerEra = peerEpoch;
        effects.Tasks.Add(StoreTaskKind.PauseStreams);
    }
}
