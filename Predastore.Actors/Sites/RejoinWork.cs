using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// One pass of a former primary over all that never arrived. It forgets a change only after the primary has noted it, so a pass
/// may break off anywhere. When nothing is left, the site becomes the standby.
/// </summary>
internal sealed class RejoinWork(SiteParts parts, CancellationToken cancel)
{
    /// <summary>So many notes with the longest keys and ids fit into one entry of the log.</summary>
    public const int NotesMax = 64;

    private string _problem = "";
    private bool _isLeft;
    private RejoinScope _scope;

    /// <summary>What the other site must know of a bucket to merge into it.</summary>
    public static BucketRow Outline(BucketRow row)
        => new() { Name = row.Name, Uid = row.Uid, Owner = row.Owner, Versioning = row.Versioning, ObjectLock = row.ObjectLock };

    /// <returns>Why a version cannot be brought; empty if nothing hinders.</returns>
    /// <exception cref="ReplicationException">The primary does not answer.</exception>
    public async Task<string> RunAsync(SiteView view)
    {
        SiteResponse answer = await parts.CallAsync(view, new SiteCall(), cancel).ConfigureAwait(false);
        SiteState primary = answer.State;
        if (primary is not { Role: SiteRole.SitePrimary, Rejoin: RejoinPhase.RejoinOpen } || primary.Era <= view.Row.Era)
            return "";

        if (!await IsUnchangedAsync(view, primary).ConfigureAwait(false))
            return "";

        await WidenAsync(view, answer).ConfigureAwait(false);
        await parts.CallAsync(view, new SiteCall { Notes = new TakeNotes { Stamp = view.Result.Counters.Stamp } }, cancel)
            .ConfigureAwait(false);
        await ListSettingsAsync().ConfigureAwait(false);
        var query = new ListLinks();
        QueryResult page;
        do
        {
            page = await parts.Store.QueryAsync(new Query { ListLinks = query.Clone() }, cancel).ConfigureAwait(false);
            foreach (ReplicationStreamRow link in page.Links.Links.Where(link => link is { Site: true, State: ReplicationStreamState.Active }))
                await BringAsync(view, primary, link).ConfigureAwait(false);

            query.After = page.NextCursor;
        }
        while (page.Truncated);

        if (!_isLeft && await IsUnchangedAsync(view, primary).ConfigureAwait(false))
            await parts.ChangeAsync(view, new ChangeSite { Rejoined = primary }, cancel).ConfigureAwait(false);

        return _problem;
    }

    // A primary that was rolled back learns it from the token, and then has another origin.
    private async Task<bool> IsUnchangedAsync(SiteView view, SiteState primary)
    {
        await parts.HistoryOf(view).BeforeSendingAsync(view.Read, cancel).ConfigureAwait(false);
        return (await parts.CallAsync(view, new SiteCall(), cancel).ConfigureAwait(false)).State.Origin == primary.Origin;
    }

    // After a restore the backlog no longer says how the sites differ. A restored primary may lack what it has confirmed, and
    // its settings would drop the last copy of that. A restored former primary has versions that were deleted since.
    private async Task WidenAsync(SiteView view, SiteResponse answer)
    {
        bool isPrimaryRestored = answer.State.Origin != view.Row.PeerOrigin;
        if (!isPrimaryRestored && !(answer.TracksHistory && (view.Row.Origin != view.Origin || view.IsOutdated)))
            return;

        _scope = !answer.TracksHistory ? RejoinScope.Backlog
            : view.Row.Inbox is not null && !isPrimaryRestored ? RejoinScope.Replicas
            : RejoinScope.Everything;
        string rejoin = FormattableString.Invariant($"{view.Row.Era} {view.Row.SinceMs} {view.Origin} {answer.State.Origin}");
        if (view.Flags.Rejoined == rejoin)
            return;

        await parts.ChangeLinksAsync(new ChangeLink { Rescan = true }, cancel).ConfigureAwait(false);
        await parts.SetAsync(ReplicationFlags.RejoinedName, rejoin, cancel).ConfigureAwait(false);
    }

    private async Task ListSettingsAsync()
    {
        while (await parts.ReadAsync(new GetSite { Settings = true }, cancel).ConfigureAwait(false)
            is { Row: { Role: SiteRole.SiteFormer, HasUnconfirmed: true } } view)
        {
            SettingsPage page = view.Page.Settings;
            using (var secrets = new SiteSecrets(parts.Masters, view.Page.Remote.Secret))
                secrets.Export(page.Items);

            await parts.CallAsync(view, new SiteCall { Changed = new SettingList { Items = { page.Items } } }, cancel)
                .ConfigureAwait(false);
            var confirm = new ConfirmSettings { Mark = new SettingsMark { Series = page.Series, Number = page.Until } };
            await parts.ChangeAsync(view, new ChangeSite { Confirm = confirm }, cancel).ConfigureAwait(false);
        }
    }

    private async Task BringAsync(SiteView view, SiteState primary, ReplicationStreamRow link)
    {
        // Versions that the first walk has not reached are not due yet.
        while (link.Scanning)
        {
            var walk = new ChangeLink { Link = link.Id, ScanLimit = 1000 };
            ByteString before = link.ScanCursor;
            link = (await parts.RunAsync(new Command { ChangeLink = walk }, cancel).ConfigureAwait(false)).Links.Links[0];
            if (link.Scanning && link.ScanCursor == before)
            {
                (_isLeft, _problem) = (true, $"It is moving the bucket {link.Bucket} in. Finish or cancel that move there.");
                return;
            }
        }

        if (link.Backlog == 0)
            return;

        await BringAsync(view, primary, new ListBacklog { Link = link.Id, Limit = NotesMax }).ConfigureAwait(false);
        await BringAsync(view, primary, new ListBacklog { Link = link.Id, Limit = NotesMax, Failing = true }).ConfigureAwait(false);
    }

    private async Task BringAsync(SiteView view, SiteState primary, ListBacklog query)
    {
        for (ByteString? after = ByteString.Empty; after is not null;)
        {
            query.After = after;
            QueryResult page = await parts.Store.QueryAsync(new Query { ListBacklog = query.Clone() }, cancel).ConfigureAwait(false);
            after = page.Truncated ? page.NextCursor : null;
            if (page.Links is not { Versions.Count: > 0 })
                return;

            // This site was promoted during the pass. If its new writes went now, their deletions would not follow.
            if (page.Links.Versions.Any(row => row.Backlog.SlotWasEmpty && row.Backlog.First > page.Links.Links[0].Taken))
                return;

            var batch = new RejoinBatch(parts, view, primary, page, _scope, cancel);
            IReadOnlyList<SiteNote> notes = await batch.BringAsync().ConfigureAwait(false);
            _isLeft |= notes.Count < page.Links.Versions.Count;
            _problem = _problem.Length > 0 ? _problem : batch.Problem;
            if (notes.Where(note => !batch.Unchanged.Contains(note)).ToList() is { Count: > 0 } news)
            {
                await parts.CallAsync(view, new SiteCall { Notes = new TakeNotes { Items = { news } } }, cancel)
                    .ConfigureAwait(false);
                if (!await IsUnchangedAsync(view, primary).ConfigureAwait(false))
                    throw new ReplicationException(ReplicationFaultKind.Role, "The primary was restored or rolled back during the rejoin.");
            }

            var settle = new SettleRejoin { Link = query.Link, Items = { notes } };
            await parts.ChangeAsync(view, new ChangeSite { Settle = settle }, cancel).ConfigureAwait(false);
        }
    }
}
