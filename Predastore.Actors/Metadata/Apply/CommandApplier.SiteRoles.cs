using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using SiteStep = Predastore.Actors.Metadata.ChangeSite.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply;

/// <content>
/// The steps from one role to another. No era has two primaries, because one site takes only odd eras and the other only even
/// ones. Each step returns null, or its refusal with nothing written.
/// </content>
internal sealed partial class CommandApplier
{
    private const uint DrainSecondsMax = 3600;

    private CommandResult Change(ChangeSite change)
    {
        SiteRow site = _rows.Site() ?? new SiteRow();
        if (_rows.Counters().Origin == 0)
            return NoStamps();
        if (change.StepCase is not (SiteStep.Lead or SiteStep.Follow or SiteStep.Sweep))
        {
            if (site.Role == SiteRole.SiteNone && change.StepCase != SiteStep.Leave)
                return Unfit("This cluster has no second site. Run 's3d admin site join' at the cluster that has the data.");
            if (change.Era != site.Era)
                return Refuse(ResultCode.ResultConflict, "The era has changed meanwhile. Look at 's3d admin site status'.");
        }

        if (Take(site, change) is { } refusal)
            return refusal;

        _rows.Put(KeySchema.Site, site);
        return new CommandResult { Site = new SitePage { Row = site } };
    }

    private CommandResult? Take(SiteRow site, ChangeSite change) => change.StepCase switch
    {
        SiteStep.Lead => Lead(site, change.Lead),
        SiteStep.Follow => Follow(site, change.Follow),
        SiteStep.Meet => Meet(site, change.Meet),
        SiteStep.Resend => Resend(site, change.Resend),
        SiteStep.Confirm => Confirm(site, change.Confirm),
        SiteStep.Piece => Stage(site, change.Piece),
        SiteStep.DrainSeconds => Drain(site, change.DrainSeconds),
        SiteStep.GiveUp => GiveUp(site, change.GiveUp),
        SiteStep.StepDown => StepDown(site, change.StepDown),
        SiteStep.TakeOver => TakeOver(site, change.TakeOver),
        SiteStep.Promote => Promote(site),
        SiteStep.OpenRejoin => Open(site, change.OpenRejoin),
        SiteStep.Notes => Take(site, change.Notes),
        SiteStep.Settle => Settle(site, change.Settle),
        SiteStep.Rejoined => Rejoined(site, change.Rejoined),
        SiteStep.Resign => Resign(site),
        SiteStep.Leave => Leave(site),
        SiteStep.Problem => SetProblem(site, change.Problem),
        SiteStep.Sweep => SweepDropped(change.Sweep),
        _ => Refuse(ResultCode.ResultInvalidArgument, "The change of the site names no step."),
    };

    private static CommandResult Unfit(string why) => Refuse(ResultCode.ResultInvalidState, why);

    private CommandResult? Lead(SiteRow site, JoinSite join)
    {
        if (site.Role == SiteRole.SitePrimary && site.Knows(join.Peer))
            return null;
        if (site.Role != SiteRole.SiteNone || join.Peer is not { Role: SiteRole.SiteStandby } || join.SessionKey.IsEmpty)
            return Unfit("This cluster has a second site already, or the other one is no standby.");
        if ((_rows.Remote(join.Remote) is null ? NoRemote(join.Remote) : HeedWrapping([join.SessionKey])) is { } refusal)
            return refusal;

        // Sessions from the time of an earlier standby go on.
        var key =
            new IdentityRow { Kind = IdentityType.IdentitySiteKey, Id = SiteRow.SessionKeyId, Folded = SiteRow.SessionKeyId };
        key.Secret = join.SessionKey;
        if (new IdentityTables(_rows.Now).Find(key.Kind, key.Id) is null)
            ReplaceIdentities([new Setting { Identity = key }]);

        Pair(site, join, isFirst: true);
        BecomePrimary(site, era: 1, walks: true);
        BeginSeries(site);
        return null;
    }

    private CommandResult? Follow(SiteRow site, JoinSite join)
    {
        if (join.Peer is null || _rows.Remote(join.Remote) is null)
            return NoRemote(join.Remote);
        if (site.JoinRefusal(join.Peer, _rows.IsEmptySite()) is { } why)
            return Unfit(why);

        Pair(site, join, isFirst: false);
        BecomeStandby(site, SiteRole.SiteStandby, era: 1);
        return null;
    }

    private static void Pair(SiteRow site, JoinSite join, bool isFirst)
        => (site.Remote, site.PeerCluster, site.PeerOrigin, site.Odd) = (
            join.Remote, join.Peer.ClusterId, join.Peer.Origin, isFirst);

    private CommandResult? Meet(SiteRow site, SiteState peer)
    {
        switch (site.RoleAfter(peer))
        {
            case SiteRole.SiteFormer when site.Leads:
                SetRole(site, SiteRole.SiteFormer, site.Era);
                site.PeerEra = peer.Era;

                // A rejoin may send all that is due. If this site is promoted again, the deletions of it must follow.
                foreach (ReplicationStreamRow link in _rows.SiteLinks().Select(one => LinkOf(one.Id)))
                    (link.Paused, link.Taken) = (true, link.Changes);
                break;
            case SiteRole.SiteFormer:
                site.PeerEra = peer.Era;
                break;
            case SiteRole.SiteStandby:
                SetRole(site, SiteRole.SiteStandby, peer.Era);
                break;
            case not null:
                site.Rejoin = RejoinPhase.RejoinAwaited;
                break;
        }

        return null;
    }

    private CommandResult? Drain(SiteRow site, uint seconds)
    {
        if (!site.Leads)
            return Unfit(
                "This site is not the primary. Run the switch at the primary, or 's3d admin site promote' if that is gone.");
        if (seconds is 0 or > DrainSecondsMax)
            return Refuse(ResultCode.ResultInvalidArgument, $"A switch may take 1 to {DrainSecondsMax} seconds.");

        (site.Role, site.SinceMs, site.DrainUntilMs, site.GivenUp) = (
            SiteRole.SiteDraining, TimeMs, TimeMs + (seconds * 1000L), "");
        return null;
    }

    private CommandResult? GiveUp(SiteRow site, string why)
    {
        if (!site.Leads)
            return Unfit(
                "This site has stepped down. Switch back at the other one, or run 's3d admin site promote' if that is gone.");
        if (site.Role == SiteRole.SiteDraining)
            (site.Role, site.SinceMs, site.DrainUntilMs, site.GivenUp) = (SiteRole.SitePrimary, TimeMs, 0, why);

        return null;
    }

    private CommandResult? StepDown(SiteRow site, SiteState peer)
    {
        bool isDrained = _rows.SiteProgress() is { Backlog: 0, Scanning: 0, Moving: 0 } || Planted.Has(PlantedBug.SwitchNotDrained);
        if (site is not { Role: SiteRole.SiteDraining, HasUnconfirmed: false, Rejoin: RejoinPhase.RejoinNone } || !isDrained
            || !IsItsStandby(site, peer) || peer.Origin != site.PeerOrigin || site.Origin != _rows.Counters().Origin)
            return Unfit("The standby does not have everything yet.");

        BecomeStandby(site, SiteRole.SiteHandingOver, site.Era + 1);
        (site.Inbox.Staged, site.UntilMs) = (site.Settings.Clone(), TimeMs);
        return null;
    }

    private CommandResult? TakeOver(SiteRow site, SiteState peer)
    {
        if (site.Role != SiteRole.SiteStandby || !site.Knows(peer) || peer.Role != SiteRole.SiteHandingOver
            || peer.Era != site.Era + 1
            || !Equals(peer.Settings, site.Settings) || peer.PeerOrigin != _rows.Counters().Origin)
            return Unfit(
                "The standby has changed during the switch, so no site takes writes. Promote the one that has stepped down.");

        site.PeerOrigin = peer.Origin;
        BecomePrimary(site, peer.Era, walks: false);
        return null;
    }

    private CommandResult? Promote(SiteRow site)
    {
        if (site.Role == SiteRole.SitePrimary)
            return null;
        if (site.Leads)
            return Unfit(
                "This site is the primary, in a switch. Let it take writes again with 's3d admin site switch --cancel'.");

        ulong era = Math.Max(site.Era, site.PeerEra) + 1;
        ulong own = era % 2 == 1 == site.Odd ? era : era + 1;
        bool wasRestored = site.Role == SiteRole.SiteFormer && site.Origin != _rows.Counters().Origin;
        BecomePrimary(site, Planted.Has(PlantedBug.PromotionKeepsEra) ? site.Era : own, walks: wasRestored);
        site.Rejoin = RejoinPhase.RejoinAwaited;
        site.Noted.Clear();
        return null;
    }

    private CommandResult? Leave(SiteRow site)
    {
        if (site.Role == SiteRole.SiteNone)
            return _rows.Site() is null ? Unfit("This cluster has no second site.") : null;

        _rows.SiteLinks().ForEach(link => RemoveLink(LinkOf(link.Id)));
        ForgetChanges(site, ulong.MaxValue);
        ForgetSiteInlets();
        _rows.Clear(KeySchema.StagedTable);
        SetRole(site, SiteRole.SiteNone, 0);
        (site.Remote, site.PeerCluster, site.PeerEra) = ("", Google.Protobuf.ByteString.Empty, 0);
        (site.Settings, site.Confirmed, site.Whole, site.Inbox, site.UntilMs) = (null, 0, false, null, 0);
        site.Noted.Clear();
        _rows.Clear(KeySchema.SiteNoteTable);
        WakeLinks();
        return null;
    }

    private CommandResult? SetProblem(SiteRow site, string problem)
    {
        site.ProblemSinceMs = problem.Length == 0 ? 0 : site.Problem.Length == 0 ? TimeMs : site.ProblemSinceMs;
        site.Problem = problem;
        return null;
    }

    private static bool IsItsStandby(SiteRow site, SiteState? peer)
        => site.Knows(peer) && peer!.Role == SiteRole.SiteStandby && peer.Era == site.Era;

    private void SetRole(SiteRow site, SiteRole role, ulong era)
    {
        (site.Role, site.Era, site.SinceMs) = (role, era, TimeMs);
        (site.Rejoin, site.GivesUp, site.DrainUntilMs, site.GivenUp) = (RejoinPhase.RejoinNone, false, 0, "");
        SetProblem(site, "");
    }
}
