using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <content>A cluster takes a standby.</content>
public sealed partial class SiteControl
{
    /// <summary>The name of the key and of the remote by which the standby reaches the cluster that took it.</summary>
    public const string WayBack = "other-site";

    /// <summary>Makes a remote the standby of this cluster, and gives it a key for the way back.</summary>
    /// <param name="remote">Its name. Its key is that of a site.</param>
    /// <param name="wayBack">Name, address, region and CA of this cluster, as the standby will store them.</param>
    /// <param name="allowsDifferences">
    /// True if the cluster files may differ in all but the accounts. Joined sites accept their present differences.
    /// </param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task JoinAsync(string remote, RemoteRow wayBack, bool allowsDifferences, CancellationToken cancel)
    {
        SiteView view = await parts.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
        if (view.Row.Role == SiteRole.SitePrimary && view.Row.Remote == remote && (view.Row.Era == 1 || allowsDifferences))
        {
            if (wayBack.Proxy is not null)
            {
                throw new SiteException(
                    $"The sites are joined already. Run 's3d admin remote set --name {WayBack} --proxy URL' at the standby.");
            }

            // This refuses if the standby has been replaced since.
            await AskAsync(() => parts.CallAsync(view, new SiteCall(), cancel)).ConfigureAwait(false);
            if (allowsDifferences)
                await AcceptDifferencesAsync(cancel).ConfigureAwait(false);
            return;
        }

        if (view.Row.Role != SiteRole.SiteNone)
            throw new SiteException($"This cluster has the other site {view.Row.Remote}. Run 's3d admin site leave' first.");

        RemoteRow standby = await FindAsync(remote, cancel).ConfigureAwait(false);

        // An older program would store the fields of the proxy without using them.
        if (wayBack.HasOptions && await AskAsync(() => parts.CallAsync(view, standby, new SiteCall(), cancel))
            .ConfigureAwait(false) is { TracksHistory: false })
            throw new SiteException($"--proxy needs feature level {Feature.RemoteOptions} at the standby. Upgrade it first.");

        ReplicationKeyRow key = await IssueKeyAsync(cancel).ConfigureAwait(false);
        var offer = new SiteOffer { AllowsDifferences = allowsDifferences };
        using (var secrets = new SiteSecrets(parts.Masters, standby.Secret))
        {
            offer.WayBack = new RemoteRow(wayBack) { KeyId = key.Id, Secret = key.Secret, Deletes = true };
            offer.WayBack.Rewrap(secrets.Export);
            offer.Facts.AddRange(_comparison.Marks(secrets));
        }

        SiteResponse answer;
        try
        {
            answer = await AskAsync(() => parts.CallAsync(view, standby, new SiteCall { Join = offer }, cancel))
                .ConfigureAwait(false);
        }
        catch (SiteException)
        {
            // The other cluster has seen the key. The next try issues another.
            await RevokeAsync(key, cancel).ConfigureAwait(false);
            throw;
        }

        await parts.ClearFlagsAsync(view, cancel).ConfigureAwait(false);
        await parts.AllowContactAsync(view, cancel).ConfigureAwait(false);
        var lead = new JoinSite { Remote = remote, Peer = answer.State, SessionKey = Wrapped(Random(32)) };
        await parts.ChangeAsync(view, new ChangeSite { Lead = lead }, cancel).ConfigureAwait(false);
        if (allowsDifferences)
            await AcceptDifferencesAsync(cancel).ConfigureAwait(false);
    }

    private static byte[] Random(int count)
    {
        byte[] bytes = new byte[count];
        Entropy.Fill(bytes);
        return bytes;
    }

    private async Task AcceptDifferencesAsync(CancellationToken cancel)
    {
        SiteView view = await parts.ReadAsync(new GetSite(), cancel).ConfigureAwait(false);
        if (await AskAsync(() => _comparison.CompareAsync(view, accepts: true, cancel)).ConfigureAwait(false) is { } left
            && left.Names.Any(SiteParts.IsAccount))
            throw new SiteException($"The accounts of two sites must not differ. {left.Warning()}");
    }

    private async Task<RemoteRow> FindAsync(string name, CancellationToken cancel)
    {
        QueryResult all = await parts.Store.QueryAsync(new Query { ListLinks = new ListLinks() }, cancel).ConfigureAwait(false);
        return all.Links.Remotes.FirstOrDefault(row => row.Name == name) switch
        {
            null => throw new SiteException($"There is no remote {name}. Enter it with 's3d admin remote set'."),
            { Merges: false } => throw new SiteException($"The key of {name} is not from 's3d admin remote accept --site'."),
            var found => found,
        };
    }

    // The key of an earlier try is of no use any more.
    private async Task<ReplicationKeyRow> IssueKeyAsync(CancellationToken cancel)
    {
        QueryResult all = await parts.Store.QueryAsync(new Query { ListLinkKeys = new ListLinkKeys() }, cancel)
            .ConfigureAwait(false);
        foreach (ReplicationKeyRow old in all.Links.Keys.Where(key => key is { Site: true, Name: WayBack }))
            await RevokeAsync(old, cancel).ConfigureAwait(false);

        var key = new ReplicationKeyRow
        {
            Id = ReplicationKeyRow.IdPrefix + Convert.ToHexString(Random((ReplicationKeyRow.IdChars - ReplicationKeyRow.IdPrefix.Length) / 2)),
            Name = WayBack,
            Secret = Wrapped(Encoding.ASCII.GetBytes(Convert.ToHexString(Random(20)))),
            Site = true,
            Deletes = true,
            CreatedMs = parts.NowMs,
        };
        await parts.RunAsync(new Command { PutLinkKey = key.Clone() }, cancel).ConfigureAwait(false);
        return key;
    }

    private Task<CommandResult> RevokeAsync(ReplicationKeyRow key, CancellationToken cancel)
        => parts.RunAsync(new Command { RemoveLinkKey = new RemoveLinkKey { Id = key.Id } }, cancel);

    private ByteString Wrapped(byte[] secret) => ByteString.CopyFrom(parts.Masters.WrapSecret(secret));
}
