using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>The steps that follow when one of the two sites was restored or rolled back.</summary>
internal static class SiteRecovery
{
    public static HistorySource HistoryOf(this SiteParts parts, SiteView view) => view.IsQuiet
        ? throw new ReplicationException(ReplicationFaultKind.Role, RecoveryWarnings.Quiet)
        : new(parts.Store, view.Page.Remote, parts.Open(view.Page.Remote), parts.Time);

    /// <summary>Lets a site under a safety hold call the other one.</summary>
    public static Task AllowContactAsync(this SiteParts parts, SiteView view, CancellationToken cancel) => view.IsQuiet
        ? parts.SetAsync(ReplicationFlags.ContactName, ReplicationFlags.IdOfHold(view.Result), cancel)
        : Task.CompletedTask;

    /// <summary>Stops a primary that has forgotten settings which its standby has. It needs no feature level.</summary>
    /// <exception cref="ReplicationException">The standby is ahead.</exception>
    public static async Task RequireNotAheadAsync(this SiteParts parts, SiteState peer, CancellationToken cancel)
    {
        // Read after the response, because another leader may have sent more meanwhile.
        SiteView view = await parts.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
        if (view is not { IsRestored: false, Row: { Leads: true, Rejoin: RejoinPhase.RejoinNone, Settings: var own } }
            || view.Row.Era != peer.Era || peer.Staged is not { Series: { } series } theirs)
            return;

        uint level = view.Result.Cluster.FeatureLevel;
        bool isAhead = series.Equals(own.Series)
            ? theirs.Number > own.Number
            : series.Place == view.Origin && Stamp.IsBelow(own.Series, series);
        if (!isAhead)
            return;

        const string Reason = "the standby has seen a later state of this site, which was rolled back or cloned";
        if (level < Feature.RollbackDetection)
            await parts.SetAsync(ReplicationFlags.OutdatedName, view.OriginText, cancel).ConfigureAwait(false);
        foreach (Command command in SafetyHolds.AfterRollback(Reason, level, view.Origin, withDisks: true))
            await parts.RunAsync(command, cancel).ConfigureAwait(false);

        throw new ReplicationException(ReplicationFaultKind.Role, $"Nothing is sent, because {Reason}.");
    }

    /// <summary>Begins to send all settings. An outdated standby also gets all versions, and is compared.</summary>
    public static async Task ResendAsync(this SiteParts parts, SiteView view, SiteState peer, CancellationToken cancel)
    {
        SiteRow row = view.Row;
        bool isBehind = row is { Whole: false, Rejoin: RejoinPhase.RejoinNone } && (peer.Staged?.Series is not { } series
            || (series.Equals(row.Settings.Series)
                ? peer.Staged.Number < row.Confirmed
                : Stamp.IsBelow(series, row.Settings.Series)));
        bool isRestored = isBehind || peer.Origin != row.PeerOrigin;
        if (isRestored || (view.IsStandbyUnverified && row.Rejoin != RejoinPhase.RejoinNone))
        {
            if (row.Role == SiteRole.SiteDraining)
            {
                await parts.ChangeAsync(view, new ChangeSite { GiveUp = "The standby was restored or rolled back." }, cancel)
                    .ConfigureAwait(false);
            }

            await parts.ChangeLinksAsync(new ChangeLink { Rescan = isRestored, Check = new StreamComparison() }, cancel)
                .ConfigureAwait(false);
            await parts.SetAsync(ReplicationFlags.UnverifiedName, "1", cancel).ConfigureAwait(false);
        }

        await parts.ChangeAsync(view, new ChangeSite { Resend = new ResendSite { Peer = peer } }, cancel).ConfigureAwait(false);
    }

    /// <summary>Removes the flags that have served their purpose.</summary>
    public static async Task ClearFlagsAsync(this SiteParts parts, SiteView view, CancellationToken cancel)
    {
        if (view.Flags.Contact.Length > 0 && !view.IsHeld)
            await parts.SetAsync(ReplicationFlags.ContactName, "", cancel).ConfigureAwait(false);
        if (view.Flags.Outdated.Length > 0 && view.Row is { Role: SiteRole.SiteNone } or { Follows: true, Settings: not null })
            await parts.SetAsync(ReplicationFlags.OutdatedName, "", cancel).ConfigureAwait(false);
        if (view.Flags.Unverified.Length > 0
            && await parts.ReadAsync(new GetSite { Progress = true }, cancel).ConfigureAwait(false)
                is { Row.Leads: false } or { Progress: { Comparing: 0, Extra: 0 } })
            await parts.SetAsync(ReplicationFlags.UnverifiedName, "", cancel).ConfigureAwait(false);
    }

    /// <summary>Changes the links of all buckets to the other site.</summary>
    public static async Task ChangeLinksAsync(this SiteParts parts, ChangeLink change, CancellationToken cancel)
    {
        (List<ReplicationStreamRow> links, _) = await ReplicationHolds.ListAsync(parts.Store, cancel).ConfigureAwait(false);
        foreach (ReplicationStreamRow link in links.Where(link => link is { Site: true, State: ReplicationStreamState.Active }))
        {
            await parts.Store.ExecuteAsync(new Command { ChangeLink = new ChangeLink(change) { Link = link.Id } }, cancel)
                .ConfigureAwait(false);
        }
    }

    public static Task SetAsync(this SiteParts parts, string flag, string value, CancellationToken cancel)
        => parts.RunAsync(ReplicationFlags.Set(flag, value), cancel);
}
