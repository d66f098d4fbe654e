using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// <para>One pass of a rejoin, run by the former primary.</para>
/// <para>
/// After a failover, the former primary may hold acknowledged writes that the new primary never received. Becoming the standby at
/// once would lose them. So it first transfers its changed settings and its backlog, and forgets a change only after the primary
/// has recorded it in the rejoin report. A pass may therefore be interrupted anywhere. When nothing is left, the site becomes the
/// standby.
/// </para>
/// </summary>
internal sealed class RejoinPass(SiteContext context, CancellationToken cancel)
{
    /// <summary>This many report entries with the longest keys and IDs fit into one Raft log entry.</summary>
    public const int NotesMax = 64;

    /// <summary>Likewise for settings, whose entries have longer texts.</summary>
    public const int SettingNotesMax = 16;

    private string _problem = "";
    private bool _hasWorkLeft;
    private RejoinScope _scope;

    /// <summary>What the other site needs to know about a bucket to merge into it.</summary>
    public static BucketRow SummaryOf(BucketRow row) => new()
    {
        Name = row.Name,
        Uid = row.Uid,
        Owner = row.Owner,
        Versioning = row.Versioning,
        ObjectLock = row.ObjectLock,
        Compression = row.Compression,
    };

    /// <returns>Why a version cannot be transferred; empty if nothing failed.</returns>
    /// <exception cref="ReplicationException">The primary does not respond.</exception>
    public async Task<string> RunAsync(SiteView view)
    {
        SiteResponse response = await context.CallAsync(view, new SiteCall(), cancel).ConfigureAwait(false);
        SiteState primary = response.State;
        if (primary is not { Role: SiteRole.SitePrimary, Rejoin: RejoinPhase.RejoinOpen } || primary.Era <= view.Row.Era)
            return "";

        if (!await HasSameOriginAsync(view, primary).ConfigureAwait(false))
            return "";

        await WidenScopeAsync(view, response).ConfigureAwait(false);
        await context.CallAsync(view, new SiteCall { Notes = new TakeNotes { Stamp = view.Result.Counters.Stamp } }, cancel)
            .ConfigureAwait(false);
        await ReportSettingsAsync().ConfigureAwait(false);
        if (primary.Origin != view.Row.PeerOrigin)
            await SendKmsKeysAsync(view).ConfigureAwait(false);
        var streams = new Query { ListLinks = new ListLinks() };
        await foreach (QueryResult page in context.Store.PagesAsync(streams, cancel).ConfigureAwait(false))
        {
            foreach (ReplicationStreamRow stream in page.Links.Links.Where(stream => stream.IsOfSite))
                await TransferStreamAsync(view, primary, stream).ConfigureAwait(false);
        }

        if (!_hasWorkLeft && await HasSameOriginAsync(view, primary).ConfigureAwait(false))
            await context.ChangeAsync(view, new ChangeSite { Rejoined = primary }, cancel).ConfigureAwait(false);

        return _problem;
    }

    // A primary that was rolled back detects that from the history token, and then reports a new origin.
    private async Task<bool> HasSameOriginAsync(SiteView view, SiteState primary)
    {
        await context.HistoryOf(view).BeforeSendingAsync(view.ReadPosition, cancel).ConfigureAwait(false);
        return (await context.CallAsync(view, new SiteCall(), cancel).ConfigureAwait(false)).State.Origin == primary.Origin;
    }

    // After a restore, the backlog no longer describes how the sites differ, so all versions are enqueued. A restored primary may
    // lack versions that it had acknowledged, and its settings would drop the last copy of them. A restored former primary has
    // versions that were deleted since.
    private async Task WidenScopeAsync(SiteView view, SiteResponse response)
    {
        bool isPrimaryRestored = response.State.Origin != view.Row.PeerOrigin;
        if (!isPrimaryRestored && !(response.TracksHistory && (view.Row.Origin != view.Origin || view.IsOutdated)))
            return;

        _scope = view.Row switch
        {
            _ when !response.TracksHistory => RejoinScope.Backlog,
            { Inbox: not null } when !isPrimaryRestored => RejoinScope.Replicas,
            _ => RejoinScope.Everything,
        };

        // The flag identifies this rejoin, so that later passes do not enqueue everything again.
        string rejoin = FormattableString.Invariant($"{view.Row.Era} {view.Row.SinceMs} {view.Origin} {response.State.Origin}");
        if (view.Flags.Rejoined == rejoin)
            return;

        await context.ChangeStreamsAsync(new ChangeLink { Rescan = true }, cancel).ConfigureAwait(false);
        await context.SetFlagAsync(ReplicationFlags.RejoinedName, rejoin, cancel).ConfigureAwait(false);
    }

    private async Task ReportSettingsAsync()
    {
        while (await context.ReadAsync(new GetSite { Settings = true }, cancel).ConfigureAwait(false)
            is { Row: { Role: SiteRole.SiteFormer, HasUnconfirmed: true } } view)
        {
            SettingsPage page = view.Page.Settings;
            await SendAsync(view, new SettingList { Items = { page.Items } }).ConfigureAwait(false);
            var confirm = new ConfirmSettings { Mark = new SettingsMark { Series = page.Series, Number = page.Until } };
            await context.ChangeAsync(view, new ChangeSite { Confirm = confirm }, cancel).ConfigureAwait(false);
        }
    }

    // A restored primary may lack keys that it had confirmed.
    private async Task SendKmsKeysAsync(SiteView view)
    {
        var query = new Query { ListIdentities = new ListIdentities { Kind = IdentityType.IdentityEncryptionKey } };
        await foreach (QueryResult page in context.Store.PagesAsync(query, cancel).ConfigureAwait(false))
        {
            if (page.Identities.Count > 0)
                await SendAsync(view, new SettingList { Items = { page.Identities.Select(Setting.Of) } }).ConfigureAwait(false);
        }
    }

    private Task<SiteResponse> SendAsync(SiteView view, SettingList settings)
    {
        using (var secrets = new SiteSecrets(context.Masters, view.Page.Remote.Secret))
            secrets.Export(settings.Items);
        return context.CallAsync(view, new SiteCall { Changed = settings }, cancel);
    }

    private async Task TransferStreamAsync(SiteView view, SiteState primary, ReplicationStreamRow stream)
    {
        // Versions that the initial scan has not reached are not in the backlog yet.
        while (stream.Scanning)
        {
            var scan = new ChangeLink { Link = stream.Id, ScanLimit = 1000 };
            ByteString before = stream.ScanCursor;
            stream = (await context.RunAsync(new Command { ChangeLink = scan }, cancel).ConfigureAwait(false)).Links.Links[0];
            if (stream.Scanning && stream.ScanCursor == before)
            {
                _hasWorkLeft = true;
                _problem = $"It is migrating the bucket {stream.Bucket}. Finish or cancel that migration on the former primary.";
                return;
            }
        }

        if (stream.Backlog == 0)
            return;

        var ready = new ListBacklog { Link = stream.Id, Limit = NotesMax };
        var failing = new ListBacklog(ready) { Failing = true };
        await TransferBacklogAsync(view, primary, ready).ConfigureAwait(false);
        await TransferBacklogAsync(view, primary, failing).ConfigureAwait(false);
    }

    private async Task TransferBacklogAsync(SiteView view, SiteState primary, ListBacklog query)
    {
        await foreach (QueryResult page in context.Store.PagesAsync(new() { ListBacklog = query }, cancel).ConfigureAwait(false))
        {
            if (page.Links is not { Versions.Count: > 0 })
                return;

            // This site was promoted during the pass. If its new writes were sent now, their later deletions would not follow.
            if (page.Links.Versions.Any(row => row.Backlog.IsUnknownToTarget(page.Links.Links[0])))
                return;

            var batch = new RejoinBatch(context, view, primary, page, _scope, cancel);
            IReadOnlyList<SiteNote> notes = await batch.TransferAsync().ConfigureAwait(false);
            _hasWorkLeft |= notes.Count < page.Links.Versions.Count;
            _problem = _problem.Length > 0 ? _problem : batch.Problem;
            if (notes.Where(note => !batch.Unchanged.Contains(note)).ToList() is { Count: > 0 } reportable)
            {
                await context.CallAsync(view, new SiteCall { Notes = new TakeNotes { Items = { reportable } } }, cancel)
                    .ConfigureAwait(false);
                if (!await HasSameOriginAsync(view, primary).ConfigureAwait(false))
                {
                    throw new ReplicationException(
                        ReplicationFaultKind.Role, "The primary was restored or rolled back during the rejoin.");
                }
            }

            foreach (SettleRejoin acknowledge in batch.Acknowledgements())
                await context.ChangeAsync(view, new ChangeSite { Settle = acknowledge }, cancel).ConfigureAwait(false);
        }
    }
}
