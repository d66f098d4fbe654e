using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Deployment.Keys;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Admin.MasterKeys;
using Predastore.Http.Admin.SharedSettings;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Deployment.Members;

/// <summary>The admin actions for the two ways in which a master key outlives its hosts: a copy, and a passphrase.</summary>
internal sealed class SavedKeyActions(DefinitionStore store, LocalMember member, ClusterNode node)
{
    public IEnumerable<AdminAction> All =>
    [
        SettingsActions.ConfirmSaved.By(ConfirmSavedAsync),
        MasterKeyActions.Passphrase.By(SetPassphraseAsync),
        BackupActions.SealedKeys.By(SealAsync),
    ];

    private async Task<SavedKeys> ConfirmSavedAsync(SavedKeys keys, CancellationToken cancel)
    {
        MasterKeys masters = node.Masters.Keys;
        if (masters.Needed.Append(masters.Current.Id).Select(MasterKey.NameOf).Except(keys.Keys).FirstOrDefault() is { } missing)
            throw new AdminException(
                AdminFault.Refused, $"The copy lacks master key {missing}. Run 's3d admin master-key export' again.");
        string[] saved = [.. masters.All.Select(key => MasterKey.NameOf(key.Id)).Intersect(keys.Keys)];
        return new SavedKeys((await store.ChangeAsync(known => known with { SavedKeys = saved }, cancel)).SavedKeys);
    }

    private async Task<PassphraseState> SetPassphraseAsync(PassphraseChange change, CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.RecoveryKey)
            throw new AdminException(AdminFault.Refused, "The upgrade is not finished. Run 's3d admin upgrade finish' first.");
        PassphraseProof.Require(change, node.Masters.Keys.Current, TimeProvider.System.GetUtcNow());
        string? key = change.RecoveryKey.IsEmpty ? null : Convert.ToBase64String(change.RecoveryKey.Span);
        if (key is not null && !RecoveryKey.IsValid(change.RecoveryKey.Span))
            throw new AdminException(AdminFault.Invalid, "The recovery key is malformed. Use 's3d admin master-key passphrase'.");
        await store.ChangeAsync(
            known => Task.FromResult((known with { RecoveryKey = key }, $"recovery passphrase {(key is null ? "off" : "set")}")),
            cancel);
        return new PassphraseState(key is not null);
    }

    private async Task SealAsync(SealRequest request, Stream output, CancellationToken cancel)
    {
        if (request.Keys is not { Count: <= MasterKeys.KeysMax })
            throw new AdminException(AdminFault.Invalid, $"Name at most {MasterKeys.KeysMax} master keys.");

        // Another node may have just changed the passphrase.
        await store.RefreshAsync(cancel);
        MasterKeys masters = node.Masters.Keys;
        IEnumerable<string> ids = request.Keys.DefaultIfEmpty(MasterKey.NameOf(masters.Current.Id));
        try
        {
            if (member.Definition.RecoveryKey is { } key)
                await output.WriteAsync(masters.Seal(Convert.FromBase64String(key), ids), cancel);
        }
        catch (MasterKeyException missing)
        {
            throw new AdminException(AdminFault.Refused, missing.Message);
        }
    }
}
