using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>
/// <para>
/// Replicates the settings of a primary (buckets, identities and quotas), and reports the recovery point to the standby.
/// </para>
/// <para>
/// The primary numbers each change. The standby stages pages of changes and applies them together with the last page, so it only
/// ever has a state that the primary once had. A change stays unconfirmed until then. If the standby's state is not one that
/// these changes build on, all settings are sent again. Only one run is active at a time. Thread-safe.
/// </para>
/// </summary>
internal sealed class SettingsSender(SiteContext context)
{
    private const int StallsMax = 4;
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    // Of two copies of a site, the one that creates the next history token wins. So even an idle primary advances its token, to
    // stay ahead of its own snapshots.
    private static readonly TimeSpan TokenAgeMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task<SiteState?> _running = Task.FromResult<SiteState?>(null);
    private long? _lastHeartbeat, _lastTokenAdvance;
    private HistorySource? _history;

    // The latest view whose settings the standby has.
    private volatile SiteView? _lastReplicated;

    /// <summary>A time before the last request that the other site has answered as the standby.</summary>
    public long StandbySeenMs { get; private set; }

    /// <summary>What the standby has last reported as its <see cref="SessionKeyRenewal.RemovedMasterKeys"/>.</summary>
    public IEnumerable<string> StandbyRemovedMasterKeys { get; private set; } = [];

    /// <summary>Starts a run, or joins the one in progress.</summary>
    /// <returns>The state of the standby; null if there was nothing to send.</returns>
    /// <exception cref="ReplicationException">The standby does not accept the settings.</exception>
    public Task<SiteState?> SendAsync(CancellationToken cancel)
    {
        Task<SiteState?> running;
        lock (_lock)
        {
            // Other callers wait for the same run, so one of them must not cancel it. Each of its steps has a timeout.
            running = _running.IsCompleted ? _running = RunAsync(CancellationToken.None) : _running;
        }

        return running.WaitAsync(cancel);
    }

    /// <summary>Returns once the standby has all settings up to a Raft log index.</summary>
    /// <exception cref="ReplicationException">The standby does not accept the settings.</exception>
    /// <returns>The site epoch at that index.</returns>
    public async Task<ulong> WaitForIndexAsync(ulong index, CancellationToken cancel)
    {
        SiteView? replicated;
        while ((replicated = _lastReplicated) is null || replicated.Result.ReadIndex < index)
        {
            // A run may be a mere heartbeat, and objects need not wait for its round trips.
            replicated = await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
            RequireSending(replicated);
            if (!replicated.Row.HasUnconfirmed)
                _lastReplicated = replicated;
            else
                await SendAsync(cancel).ConfigureAwait(false);
        }

        return index >= replicated.Row.LeadsFrom
            ? replicated.Row.Era
            : throw new ReplicationException(ReplicationFaultKind.Role, "The site epoch has changed.");
    }

    private static void RequireSending(SiteView view)
    {
        if (view is not { Row: { Leads: true, Rejoin: RejoinPhase.RejoinNone }, IsRestored: false, IsIsolated: false })
            throw new ReplicationException(
                ReplicationFaultKind.Role, "This site currently has no standby. 's3d admin site status' shows why.");
    }

    private async Task<SiteState?> RunAsync(CancellationToken cancel)
    {
        bool sendsHeartbeat = _lastHeartbeat is not { } last || context.Time.GetElapsedTime(last) >= HeartbeatInterval;
        var query = new GetSite { Settings = true, Progress = sendsHeartbeat };
        for (int stalls = 0; stalls < StallsMax;)
        {
            SiteView view = await context.ReadAsync(query.Clone(), cancel).ConfigureAwait(false);
            RequireSending(view);

            // The log may not name all settings yet, and the standby would delete the others.
            if (view.Row.IsBusy)
            {
                await context.FinishTasksAsync(cancel).ConfigureAwait(false);
                continue;
            }

            if (!view.Row.HasUnconfirmed)
            {
                _lastReplicated = view;
                if (!sendsHeartbeat && view.Row.Role == SiteRole.SitePrimary)
                    return null;
            }

            await CompareHistoryAsync(view, cancel).ConfigureAwait(false);
            SettingsPage page = view.Page.Settings;
            SiteState peer = await SendPageAsync(view, page, cancel).ConfigureAwait(false);
            StandbySeenMs = view.ReadMs;
            SettingsMark? staged = peer.Origin == view.Row.PeerOrigin && view.Row.Holds(peer.Staged) ? peer.Staged : null;
            if (staged is not null && page.Last && view.Row.Holds(peer.Settings) && peer.Settings.Number >= page.Until)
            {
                var confirm = new ConfirmSettings { Mark = peer.Settings, ReadMs = view.ReadMs };
                if (view.Row.HasUnconfirmed)
                    await context.ChangeAsync(view, new ChangeSite { Confirm = confirm }, cancel).ConfigureAwait(false);

                _lastReplicated = view;
                _lastHeartbeat = sendsHeartbeat ? context.Time.GetTimestamp() : _lastHeartbeat;
                return peer;
            }

            if (staged is null || staged.Number <= page.After)
                stalls++;
            await PrepareNextPageAsync(view, peer, staged, query, cancel).ConfigureAwait(false);
        }

        throw new ReplicationException(ReplicationFaultKind.Unreachable, "The standby does not accept the settings.");
    }

    private async Task CompareHistoryAsync(SiteView view, CancellationToken cancel)
    {
        if (!view.Page.Remote.Equals(_history?.Remote))
            _history = context.HistoryOf(view);

        if (!view.Row.HasUnconfirmed && _lastTokenAdvance is { } last && context.Time.GetElapsedTime(last) < TokenAgeMax)
        {
            await _history!.VerifyAsync(view.Origin, cancel).ConfigureAwait(false);
            return;
        }

        await _history!.BeforeSendingAsync(view.ReadPosition, cancel).ConfigureAwait(false);
        _lastTokenAdvance = context.Time.GetTimestamp();
    }

    private async Task PrepareNextPageAsync(
        SiteView view, SiteState peer, SettingsMark? staged, GetSite query, CancellationToken cancel)
    {
        if (staged is not null)
        {
            query.After = staged.Number;
            return;
        }

        // The standby has a state that these changes do not build on.
        query.ClearAfter();
        if (!Planted.Has(PlantedBug.RollbackNotDetected))
            await context.RequireNotAheadAsync(peer, cancel).ConfigureAwait(false);

        await context.ResendAsync(view, peer, cancel).ConfigureAwait(false);
    }

    private async Task<SiteState> SendPageAsync(SiteView view, SettingsPage page, CancellationToken cancel)
    {
        using (var secrets = new SiteSecrets(context.Masters, view.Page.Remote.Secret))
            secrets.Export(page.Items);

        (page.UntilMs, page.Origin) = (view.ObjectsRecoveryPointMs ?? 0, view.Row.PeerOrigin);
        SiteResponse response = await context.CallAsync(view, new SiteCall { Settings = page }, cancel).ConfigureAwait(false);
        (SiteState peer, StandbyRemovedMasterKeys) = (response.State, response.RemovedMasterKeys);
        return peer.Role == SiteRole.SiteStandby && peer.Era == view.Row.Era
            ? peer
            : throw new ReplicationException(
                ReplicationFaultKind.Role, $"Its role is {SiteView.NameOf(peer.Role)}, in site epoch {peer.Era}.");
    }
}
