using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Pairs two clusters, resynchronizes them, and separates them. The standby joins first, and must be empty, because the primary's
/// settings replace all of its own. Each step returns null, or its refusal with nothing written.
/// </summary>
internal sealed class SitePairing(ApplyContext context, RoleEffects effects, SettingChangeLog changeLog, SiteRow site)
{
    private readonly MetadataWriter _rows = context.Rows;

    public CommandResult? JoinAsPrimary(JoinSite join, SettingsWriter settings)
    {
        if (site.Role == SiteRole.SitePrimary && site.Knows(join.Peer))
            return null;
        if (site.Role != SiteRole.SiteNone || join.Peer is not { Role: SiteRole.SiteStandby } || join.SessionKey.IsEmpty)
            return InvalidState("This cluster has a second site already, or the other one is no standby.");
        if (_rows.Remote(join.Remote) is not { } remote)
            return NoRemote(join.Remote);
        if (remote.RefusalAsSite is { } untrusted)
            return InvalidState(untrusted);
        if (context.MasterKeys.AdmitSecrets([join.SessionKey]) is { } refusal)
            return refusal;

        // Only below Feature.PairSessionsEnd can the key of an earlier pair still be there, and it is then kept.
        const string Id = SiteRow.SessionKeyId;
        if (new IdentityTables(_rows.Now).Find(IdentityType.IdentitySiteKey, Id) is null)
        {
            var key = new IdentityRow { Kind = IdentityType.IdentitySiteKey, Id = Id, Folded = Id, Secret = join.SessionKey };
            settings.Write(new Setting { Identity = key });
        }

        SetPeer(join, ownsOddEpochs: true);
        effects.BecomePrimary(site, epoch: 1, scans: true);
        changeLog.BeginSeries(site, effects.Tasks);
        return null;
    }

    public CommandResult? JoinAsStandby(JoinSite join)
    {
        if (join.Peer is null || _rows.Remote(join.Remote) is not { } remote)
            return NoRemote(join.Remote);
        if ((site.JoinRefusal(join.Peer, _rows.IsEmptySite()) ?? remote.RefusalAsSite) is { } why)
            return InvalidState(why);
        SetPeer(join, ownsOddEpochs: false);
        effects.BecomeStandby(site, SiteRole.SiteStandby, epoch: 1);
        return null;
    }

    /// <summary>At the primary: sends all settings again, to a standby that has rejoined or was restored.</summary>
    public CommandResult? Resynchronize(SiteState standby)
    {
        if (!site.Leads || !site.HasAsStandby(standby) || site.WasRestored(_rows.Counters()))
            return InvalidState("This site is not the primary of the other one.");

        // A standby that was restored may lack versions that it has acknowledged.
        if (standby.Origin != site.PeerOrigin || site.ScansAfterRejoin)
            effects.Tasks.Add(StoreTaskKind.ScanStreams);

        // The standby accepts only a series above its own.
        if (standby.Staged?.Series is { } series)
        {
            if (context.HasFeature(Feature.StampReset) && Stamp.TicksOf(series) >= Stamp.ResetTicks)
                StampClock.Reset(_rows.Counters());
            StampClock.Meet(_rows.Counters(), series);
        }

        (site.PeerOrigin, site.Rejoin, site.ScansAfterRejoin) = (standby.Origin, RejoinPhase.RejoinNone, false);
        effects.Tasks.Add(StoreTaskKind.ClearBases, StoreTaskKind.RemoveInbound);
        changeLog.BeginSeries(site, effects.Tasks);
        site.SetProblem("", context.TimeMs);
        return null;
    }

    /// <summary>Makes this site a cluster on its own, which takes writes.</summary>
    public CommandResult? Leave(SettingsWriter settings)
    {
        if (site.Role == SiteRole.SiteNone)
            return _rows.Site() is null ? InvalidState("This cluster has no second site.") : null;
        effects.Tasks.Add(StoreTaskKind.RemoveStreams);
        effects.Tasks.TruncateChanges(ulong.MaxValue);
        effects.Tasks.Add(StoreTaskKind.RemoveInbound, StoreTaskKind.ClearStaged);
        site.SetRole(SiteRole.SiteNone, epoch: 0, context.TimeMs);
        (site.Remote, site.PeerCluster, site.PeerEra, site.PeerLevel) = ("", ByteString.Empty, 0, 0);
        (site.Settings, site.Confirmed, site.Whole, site.Inbox, site.UntilMs) = (null, 0, false, null, 0);
        site.Noted.Clear();
        effects.Tasks.Add(StoreTaskKind.ClearNotes, StoreTaskKind.ClearBases, StoreTaskKind.ResumeRules);
        if (context.HasFeature(Feature.PairSessionsEnd))
            settings.RemoveSessionKey();
        return null;
    }

    private void SetPeer(JoinSite join, bool ownsOddEpochs)
    {
        (site.Remote, site.Odd) = (join.Remote, ownsOddEpochs);
        (site.PeerCluster, site.PeerOrigin) = (join.Peer.ClusterId, join.Peer.Origin);
    }
}
