using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Sites;

/// <summary>
/// Replaces the key that seals the session tokens of a pair, once either site has removed a master key. Whoever has stolen that
/// master key and a disk can read the session key, and forge tokens with it. For each site, a tag of its row names the
/// master key that it has outlived, so each removal replaces it once. Only one job of the primary runs this.
/// </summary>
internal sealed class SessionKeyRenewal(SiteContext context)
{
    private const int KeyBytes = 32;

    private (ulong LeadsFrom, string Own, string Standby) _checked;

    /// <summary>A new session key, wrapped by the master key.</summary>
    public static ByteString NewKey(MasterKeys masters)
    {
        byte[] key = new byte[KeyBytes];
        Entropy.Fill(key);
        return ByteString.CopyFrom(masters.Wrap(KeyPurpose.StoredSecret, key));
    }

    /// <summary>The ID of the master key that was retired last, if this node no longer has it; otherwise empty.</summary>
    public static string RemovedMasterKey(SiteView view, MasterKeys masters)
        => view.Result.Cluster.FeatureLevel >= Feature.PairSessionsEnd
            && view.Result.Cluster.MasterKeys.LastOrDefault(key => key.State == MasterKeyState.MasterKeyRetired) is { } retired
            && masters.All.All(key => key.Id != retired.Id)
            ? MasterKey.NameOf(retired.Id)
            : "";

    /// <param name="view">Of the primary.</param>
    /// <param name="ofStandby">What the standby has reported as its <see cref="RemovedMasterKey"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="SiteException">The key was changed meanwhile.</exception>
    public async Task RunAsync(SiteView view, string ofStandby, CancellationToken cancel)
    {
        string own = RemovedMasterKey(view, context.Masters);
        if (_checked == (view.Row.LeadsFrom, own, ofStandby) || (own, ofStandby) is ("", "")
            || view.Result.Cluster.FeatureLevel < Feature.PairSessionsEnd)
            return;

        var name = new IdentityName { Kind = IdentityType.IdentitySiteKey, Id = SiteRow.SessionKeyId };
        QueryResult found = await context.Store.QueryAsync(new Query { FindIdentities = new() { Names = { name } } }, cancel)
            .ConfigureAwait(false);
        var key = new IdentityRow(found.Identities[0]);
        Record(key, view.Result.Cluster.ClusterId, own);
        Record(key, view.Row.PeerCluster, ofStandby);
        if (key.Id.Length > 0 && !key.Equals(found.Identities[0]))
        {
            key.Secret = NewKey(context.Masters);
            var change = new ChangeIdentities { Expected = found.IdentitiesChanged, Puts = { key } };
            await context.RunAsync(new Command { ChangeIdentities = change }, cancel).ConfigureAwait(false);
        }

        _checked = (view.Row.LeadsFrom, own, ofStandby);
    }

    private static void Record(IdentityRow key, ByteString clusterId, string removedMasterKey)
    {
        if (removedMasterKey.Length == 0)
            return;

        string site = Convert.ToHexStringLower(clusterId.Span);
        if (key.Tags.FirstOrDefault(tag => tag.Name == site) is { } recorded)
            recorded.Value = removedMasterKey;
        else
            key.Tags.Add(new Pair { Name = site, Value = removedMasterKey });
    }
}
