using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// What a site does after it or the other site was restored, rolled back or cloned. Replication assumes that neither site goes
/// back in time. If one does, its old state must never overwrite newer data: a rolled-back primary stops sending, and a
/// rolled-back standby receives everything again.
/// </summary>
internal static class SiteRecovery
{
    public static HistorySource HistoryOf(this SiteContext context, SiteView view) => view.IsIsolated
        ? throw new ReplicationException(ReplicationFaultKind.Role, RollbackProblems.Isolated)
        : new(context.Store, view.Page.Remote, context.Open(view.Page.Remote), context.Time);

    /// <summary>Allows a site under a safety hold to contact the other site.</summary>
    public static Task AllowContactAsync(this SiteContext context, SiteView view, CancellationToken cancel) => view.IsIsolated
        ? context.SetFlagAsync(ReplicationFlags.ContactName, ReplicationFlags.IdOfHold(view.Result), cancel)
        : Task.CompletedTask;

    /// <summary>
    /// Stops a primary that has lost settings which its standby already has. This works at every feature level.
    /// </summary>
    /// <exception cref="ReplicationException">The standby is ahead.</exception>
    public static async Task RequireNotAheadAsync(this SiteContext context, SiteState peer, CancellationToken cancel)
    {
        // Read after the response, because another leader may have sent more meanwhile.
        SiteView view = await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
        if (view is not { IsRestored: false, Row: { Leads: true, Rejoin: RejoinPhase.RejoinNone, Settings: var ownMark } }
            || view.Row.Era != peer.Era || peer.Staged is not { Series: { } series } peerMark)
            return;

        uint level = view.Result.Cluster.FeatureLevel;
        bool isAhead = series.Equals(ownMark.Series)
            ? peerMark.Number > ownMark.Number
            : series.Place == view.Origin && Stamp.IsBelow(ownMark.Series, series);
        if (!isAhead)
            return;

        const string Reason = "the standby has seen a later state of this site, which was rolled back or cloned";
        if (level < Feature.RollbackDetection)
            await context.SetFlagAsync(ReplicationFlags.OutdatedName, view.OriginText, cancel).ConfigureAwait(false);
        foreach (Command command in SafetyHolds.AfterRollback(Reason, level, view.Origin, withDisks: true))
            await context.RunAsync(command, cancel).ConfigureAwait(false);

        throw new ReplicationException(ReplicationFaultKind.Role, $"Nothing is replicated, because {Reason}.");
    }

    /// <summary>
    /// Starts sending all settings again. A standby that was rolled back also gets all versions, and is compared.
    /// </summary>
    public static async Task ResendAsync(this SiteContext context, SiteView view, SiteState peer, CancellationToken cancel)
    {
        SiteRow row = view.Row;
        bool isRestored = HasLostSettings(row, peer) || peer.Origin != row.PeerOrigin;
        if (isRestored || (view.IsStandbyUnverified && row.Rejoin != RejoinPhase.RejoinNone))
        {
            if (row.Role == SiteRole.SiteDraining)
            {
                await context.ChangeAsync(view, new ChangeSite { GiveUp = "The standby was restored or rolled back." }, cancel)
                    .ConfigureAwait(false);
            }

            await context.ChangeStreamsAsync(new ChangeLink { Rescan = isRestored, Check = new StreamComparison() }, cancel)
                .ConfigureAwait(false);
            await context.SetFlagAsync(ReplicationFlags.UnverifiedName, "1", cancel).ConfigureAwait(false);
        }

        await context.ChangeAsync(view, new ChangeSite { Resend = new ResendSite { Peer = peer } }, cancel).ConfigureAwait(false);
    }

    /// <summary>Removes the flags that have served their purpose.</summary>
    public static async Task ClearFlagsAsync(this SiteContext context, SiteView view, CancellationToken cancel)
    {
        if (view.Flags.Contact.Length > 0 && !view.IsOnSafetyHold)
            await context.SetFlagAsync(ReplicationFlags.ContactName, "", cancel).ConfigureAwait(false);
        if (view.Flags.Outdated.Length > 0 && view.Row is { Role: SiteRole.SiteNone } or { Follows: true, Settings: not null })
            await context.SetFlagAsync(ReplicationFlags.OutdatedName, "", cancel).ConfigureAwait(false);
        if (view.Flags.Unverified.Length > 0
            && await context.ReadAsync(new GetSite { Progress = true }, cancel).ConfigureAwait(false)
                is { Row.Leads: false } or { Progress: { Comparing: 0, Extra: 0 } })
            await context.SetFlagAsync(ReplicationFlags.UnverifiedName, "", cancel).ConfigureAwait(false);
    }

    /// <summary>Applies a change to the replication streams of all buckets to the other site.</summary>
    public static async Task ChangeStreamsAsync(this SiteContext context, ChangeLink change, CancellationToken cancel)
    {
        (List<ReplicationStreamRow> streams, _) =
            await ReplicationHolds.ListAsync(context.Store, onlyBusy: false, cancel).ConfigureAwait(false);
        foreach (ReplicationStreamRow stream in streams.Where(stream => stream.IsOfSite))
        {
            await context.Store.ExecuteAsync(new Command { ChangeLink = new ChangeLink(change) { Link = stream.Id } }, cancel)
                .ConfigureAwait(false);
        }
    }

    public static Task SetFlagAsync(this SiteContext context, string flag, string value, CancellationToken cancel)
        => context.RunAsync(ReplicationFlags.Set(flag, value), cancel);

    // True if the standby lacks settings that it had confirmed.
    private static bool HasLostSettings(SiteRow row, SiteState standby)
    {
        if (row is not { Whole: false, Rejoin: RejoinPhase.RejoinNone })
            return false;
        if (standby.Staged?.Series is not { } series)
            return true;
        return series.Equals(row.Settings.Series)
            ? standby.Staged.Number < row.Confirmed
            : Stamp.IsBelow(series, row.Settings.Series);
    }
}
