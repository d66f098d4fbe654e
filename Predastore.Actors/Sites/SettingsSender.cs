using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>Sends the settings of a primary, and tells the standby how far it is. One run at a time. Thread-safe.</summary>
internal sealed class SettingsSender(SiteParts parts)
{
    private const int MissesMax = 4;
    private static readonly TimeSpan Beat = TimeSpan.FromSeconds(1);

    // Of two copies of a site, the one that makes the next token continues. So an idle primary keeps ahead of its snapshots.
    private static readonly TimeSpan TokenAgeMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task<SiteState?> _running = Task.FromResult<SiteState?>(null);
    private long? _beatAt, _advancedAt;
    private HistorySource? _history;

    // The last read whose settings the standby has.
    private volatile SiteView? _sent;

    /// <summary>Runs once, or waits for the run that is under way.</summary>
    /// <returns>The state of the standby; null if there was nothing to tell.</returns>
    /// <exception cref="ReplicationException">The standby does not take them.</exception>
    public Task<SiteState?> SendAsync(CancellationToken cancel)
    {
        Task<SiteState?> running;
        lock (_lock)
        {
            // Others wait for the run too, so one caller must not cancel it. Each of its steps has a timeout.
            running = _running.IsCompleted ? _running = RunAsync(CancellationToken.None) : _running;
        }

        return running.WaitAsync(cancel);
    }

    /// <summary>Returns when the standby has all settings that were made up to a log index.</summary>
    /// <exception cref="ReplicationException">The standby does not take them.</exception>
    /// <returns>The era of that index.</returns>
    public async Task<ulong> ReachAsync(ulong index, CancellationToken cancel)
    {
        SiteView? sent;
        while ((sent = _sent) is null || sent.Result.ReadIndex < index)
            await SendAsync(cancel).ConfigureAwait(false);

        return index >= sent.Row.LeadsFrom ? sent.Row.Era : throw new ReplicationException(ReplicationFaultKind.Role, "The era has changed.");
    }

    private static void RequireSending(SiteView view)
    {
        if (view is not { Row: { Leads: true, Rejoin: RejoinPhase.RejoinNone }, IsRestored: false, IsQuiet: false })
            throw new ReplicationException(ReplicationFaultKind.Role, "This site has no standby now. 's3d admin site status' says why.");
    }

    private async Task<SiteState?> RunAsync(CancellationToken cancel)
    {
        bool beats = _beatAt is not { } last || parts.Time.GetElapsedTime(last) >= Beat;
        var query = new GetSite { Settings = true, Progress = beats };
        for (int misses = 0; misses < MissesMax;)
        {
            SiteView view = await parts.ReadAsync(query.Clone(), cancel).ConfigureAwait(false);
            RequireSending(view);
            if (!view.Row.HasUnconfirmed)
            {
                _sent = view;
                if (!beats && view.Row.Role == SiteRole.SitePrimary)
                    return null;
            }

            await CompareHistoryAsync(view, cancel).ConfigureAwait(false);
            SettingsPage page = view.Page.Settings;
            SiteState peer = await SendAsync(view, page, cancel).ConfigureAwait(false);
            SettingsMark? staged = peer.Origin == view.Row.PeerOrigin && view.Row.Holds(peer.Staged) ? peer.Staged : null;
            if (staged is not null && page.Last && view.Row.Holds(peer.Settings) && peer.Settings.Number >= page.Until)
            {
                var confirm = new ConfirmSettings { Mark = peer.Settings, ReadMs = view.ReadMs };
                if (view.Row.HasUnconfirmed)
                    await parts.ChangeAsync(view, new ChangeSite { Confirm = confirm }, cancel).ConfigureAwait(false);

                _sent = view;
                _beatAt = beats ? parts.Time.GetTimestamp() : _beatAt;
                return peer;
            }

            misses += staged?.Number > page.After ? 0 : 1;
            await GoOnAsync(view, peer, staged, query, cancel).ConfigureAwait(false);
        }

        throw new ReplicationException(ReplicationFaultKind.Unreachable, "The standby does not take the settings.");
    }

    private async Task CompareHistoryAsync(SiteView view, CancellationToken cancel)
    {
        if (!view.Page.Remote.Equals(_history?.Remote))
            _history = parts.HistoryOf(view);

        if (!view.Row.HasUnconfirmed && _advancedAt is { } last && parts.Time.GetElapsedTime(last) < TokenAgeMax)
        {
            await _history!.VerifyAsync(view.Origin, cancel).ConfigureAwait(false);
            return;
        }

        await _history!.BeforeSendingAsync(view.Read, cancel).ConfigureAwait(false);
        _advancedAt = parts.Time.GetTimestamp();
    }

    private async Task GoOnAsync(SiteView view, SiteState peer, SettingsMark? staged, GetSite query, CancellationToken cancel)
    {
        if (staged is not null)
        {
            query.After = staged.Number;
            return;
        }

        // The standby has something that the changes here do not build on.
        query.ClearAfter();
        if (!Planted.Has(PlantedBug.RollbackNotDetected))
            await parts.RequireNotAheadAsync(peer, cancel).ConfigureAwait(false);

        await parts.ResendAsync(view, peer, cancel).ConfigureAwait(false);
    }

    private async Task<SiteState> SendAsync(SiteView view, SettingsPage page, CancellationToken cancel)
    {
        using (var secrets = new SiteSecrets(parts.Masters, view.Page.Remote.Secret))
            secrets.Export(page.Items);

        (page.UntilMs, page.Origin) = (view.ObjectsUntilMs ?? 0, view.Row.PeerOrigin);
        SiteState peer = (await parts.CallAsync(view, new SiteCall { Settings = page }, cancel).ConfigureAwait(false)).State;
        return peer.Role == SiteRole.SiteStandby && peer.Era == view.Row.Era
            ? peer
            : throw new ReplicationException(ReplicationFaultKind.Role, $"Its role is {SiteView.NameOf(peer.Role)}, in era {peer.Era}.");
    }
}
