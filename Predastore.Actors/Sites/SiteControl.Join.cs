using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <content>Joins a standby to this cluster.</content>
public sealed partial class SiteControl
{
    /// <summary>
    /// The name of the replication key and of the remote with which the standby reaches the cluster it was joined to.
    /// </summary>
    public const string ReturnRemoteName = "other-site";

    /// <summary>Makes a remote the standby of this cluster, and issues it a key for calls in the other direction.</summary>
    /// <param name="remote">The name of the remote, which must have a site key.</param>
    /// <param name="returnRemote">Name, address, region and CA of this cluster, as the standby will store them.</param>
    /// <param name="allowsDifferences">
    /// True if the cluster files may differ in everything but the accounts. For sites that are already joined, this accepts their
    /// current differences.
    /// </param>
    /// <param name="cancel">Cancels the join.</param>
    public async Task JoinAsync(string remote, RemoteRow returnRemote, bool allowsDifferences, CancellationToken cancel)
    {
        SiteView view = await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
        if (view.Row.Role == SiteRole.SitePrimary && view.Row.Remote == remote && (view.Row.Era == 1 || allowsDifferences))
        {
            if (returnRemote.Proxy is not null)
            {
                throw new SiteException(
                    $"The sites are already joined. Run 's3d admin remote set --name {ReturnRemoteName} --proxy URL' on the "
                    + "standby.");
            }

            // This fails if the standby has been replaced since.
            await ContactAsync(() => context.CallAsync(view, new SiteCall(), cancel)).ConfigureAwait(false);
            if (allowsDifferences)
                await AcceptDifferencesAsync(cancel).ConfigureAwait(false);
            return;
        }

        if (view.Row.Role != SiteRole.SiteNone)
            throw new SiteException(
                $"This cluster is already paired with the site {view.Row.Remote}. Run 's3d admin site leave' first.");

        RemoteRow standby = await FindRemoteAsync(remote, cancel).ConfigureAwait(false);

        // An older version would store the proxy settings without using them.
        if (returnRemote.HasOptions && await ContactAsync(() => context.CallAsync(view, standby, new SiteCall(), cancel))
            .ConfigureAwait(false) is { TracksHistory: false })
            throw new SiteException($"--proxy needs feature level {Feature.RemoteOptions} on the standby. Upgrade it first.");

        // An older standby would refuse all settings.
        if (view.ReportedLevel > 0 && await LevelOfIdentitiesAsync(cancel).ConfigureAwait(false) is var level
            && level >= Feature.Administrators
            && (await ContactAsync(() => context.CallAsync(view, standby, new SiteCall(), cancel)).ConfigureAwait(false))
                .FeatureLevel < level)
            throw new SiteException($"The users and policies need feature level {level} on the standby. Upgrade it first.");

        ReplicationKeyRow key = await IssueKeyAsync(cancel).ConfigureAwait(false);
        var offer = new SiteOffer { AllowsDifferences = allowsDifferences };
        using (var secrets = new SiteSecrets(context.Masters, standby.Secret))
        {
            offer.WayBack = new RemoteRow(returnRemote) { KeyId = key.Id, Secret = key.Secret, Deletes = true };
            offer.WayBack.Rewrap(secrets.Export);
            offer.Facts.AddRange(_comparison.FactHashes(secrets));
        }

        SiteResponse response;
        try
        {
            response = await ContactAsync(() => context.CallAsync(view, standby, new SiteCall { Join = offer }, cancel))
                .ConfigureAwait(false);
        }
        catch (SiteException)
        {
            // The other cluster has seen the key. The next attempt issues a new one.
            await RevokeAsync(key, cancel).ConfigureAwait(false);
            throw;
        }

        await context.ClearFlagsAsync(view, cancel).ConfigureAwait(false);
        await context.AllowContactAsync(view, cancel).ConfigureAwait(false);
        var lead = new JoinSite { Remote = remote, Peer = response.State, SessionKey = context.NewSessionKey() };
        var change = new ChangeSite { Lead = lead };
        if (view.ReportedLevel > 0)
            change.PeerLevel = response.FeatureLevel;
        await context.ChangeAsync(view, change, cancel).ConfigureAwait(false);
        if (allowsDifferences)
            await AcceptDifferencesAsync(cancel).ConfigureAwait(false);
    }

    private ValueTask<uint> LevelOfIdentitiesAsync(CancellationToken cancel) => Enum.GetValues<IdentityType>().ToAsyncEnumerable()
        .Select(kind => new Query { ListIdentities = new() { Kind = kind, AllAccounts = true } })
        .SelectMany(query => query.PagesAsync(next => context.Store.QueryAsync(next, cancel)))
        .SelectMany(page => page.Identities.Select(CommandLevel.OfStatus))
        .AggregateAsync(Feature.Sites, Math.Max, cancel);

    private async Task AcceptDifferencesAsync(CancellationToken cancel)
    {
        SiteView view = await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
        if (await ContactAsync(() => _comparison.CompareAsync(view, accepts: true, cancel)).ConfigureAwait(false) is { } remaining
            && remaining.Names.Any(SiteContext.IsAccount))
            throw new SiteException($"The accounts of two sites must not differ. {remaining.Warning()}");
    }

    private async Task<RemoteRow> FindRemoteAsync(string name, CancellationToken cancel)
    {
        // Every page has all remotes.
        QueryResult all = await context.Store.QueryAsync(new Query { ListLinks = new ListLinks() }, cancel).ConfigureAwait(false);
        return all.Links.Remotes.FirstOrDefault(row => row.Name == name) switch
        {
            null => throw new SiteException($"There is no remote {name}. Register it with 's3d admin remote set'."),
            { Merges: false } => throw new SiteException(
                $"The key of {name} was not issued by 's3d admin remote accept --site'."),
            { RefusalAsSite: { } untrusted } => throw new SiteException(untrusted),
            var found => found,
        };
    }

    // Revokes the key of an earlier attempt, and issues a new one.
    private async Task<ReplicationKeyRow> IssueKeyAsync(CancellationToken cancel)
    {
        // Every page has all replication keys.
        QueryResult all = await context.Store.QueryAsync(new Query { ListLinkKeys = new ListLinkKeys() }, cancel)
            .ConfigureAwait(false);
        foreach (ReplicationKeyRow previous in all.Links.Keys.Where(key => key is { Site: true, Name: ReturnRemoteName }))
            await RevokeAsync(previous, cancel).ConfigureAwait(false);

        int idBytes = (ReplicationKeyRow.IdChars - ReplicationKeyRow.IdPrefix.Length) / 2;
        var key = new ReplicationKeyRow
        {
            Id = ReplicationKeyRow.IdPrefix + Convert.ToHexString(Entropy.Bytes(idBytes)),
            Name = ReturnRemoteName,
            Secret = context.Masters.WrapSecret(Encoding.ASCII.GetBytes(Convert.ToHexString(Entropy.Bytes(20)))),
            Site = true,
            Deletes = true,
            CreatedMs = context.NowMs,
        };
        await context.RunAsync(new Command { PutLinkKey = key.Clone() }, cancel).ConfigureAwait(false);
        return key;
    }

    private Task<CommandResult> RevokeAsync(ReplicationKeyRow key, CancellationToken cancel)
        => context.RunAsync(new Command { RemoveLinkKey = new RemoveLinkKey { Id = key.Id } }, cancel);
}
