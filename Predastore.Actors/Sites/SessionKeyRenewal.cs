using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Sites;

/// <summary>
/// Replaces the key that seals the session tokens of a pair, once either site has removed a master key. Whoever has stolen that
/// master key and a disk can read the session key, and forge tokens with it. The tags of its row name the master keys that it has
/// outlived, so each removal replaces it once. Only one job of the primary runs this.
/// </summary>
internal sealed class SessionKeyRenewal(SiteContext context)
{
    private const int TagsMax = 64;

    private (ulong LeadsFrom, string[] Removed) _checked = (0, []);

    /// <summary>The IDs of the retired master keys that this node no longer has.</summary>
    public static IEnumerable<string> RemovedMasterKeys(SiteView view, MasterKeys masters)
        => from key in view.Result.Cluster.MasterKeys
           where view.Result.Cluster.FeatureLevel >= Feature.PairSessionsEnd
           where key.State == MasterKeyState.MasterKeyRetired && masters.All.All(held => held.Id != key.Id)
           select MasterKey.NameOf(key.Id);

    /// <param name="view">Of the primary.</param>
    /// <param name="ofStandby">What the standby has reported as its <see cref="RemovedMasterKeys"/>, at any time.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="SiteException">The key was changed meanwhile.</exception>
    public async Task RunAsync(SiteView view, IEnumerable<string> ofStandby, CancellationToken cancel)
    {
        string[] removed = [.. RemovedMasterKeys(view, context.Masters), .. ofStandby.Take(MasterKeys.KeysMax)];
        if (removed.Length == 0 || view.Result.Cluster.FeatureLevel < Feature.PairSessionsEnd
            || (_checked.LeadsFrom == view.Row.LeadsFrom && removed.SequenceEqual(_checked.Removed)))
            return;

        var name = new IdentityName { Kind = IdentityType.IdentitySiteKey, Id = SiteRow.SessionKeyId };
        QueryResult found = await context.Store.QueryAsync(new Query { FindIdentities = new() { Names = { name } } }, cancel)
            .ConfigureAwait(false);
        var key = new IdentityRow(found.Identities[0]);
        string[] outlived = [.. key.Tags.Select(tag => tag.Name)];
        if (key.Id.Length > 0 && removed.Except(outlived).Any())
        {
            key.Secret = context.NewSessionKey();
            key.Tags.Clear();
            key.Tags.AddRange(removed.Union(outlived).Take(TagsMax).Select(id => new Pair { Name = id }));
            var change = new ChangeIdentities { Expected = found.IdentitiesChanged, Puts = { key } };
            await context.RunAsync(new Command { ChangeIdentities = change }, cancel).ConfigureAwait(false);
        }

        _checked = (view.Row.LeadsFrom, removed);
    }
}
