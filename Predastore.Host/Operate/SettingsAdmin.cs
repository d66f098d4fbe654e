using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Backups;
using Predastore.Http.Admin.SharedSettings;

namespace Predastore.Host.Operate;

/// <summary>The actions that only a cluster without a cluster file has.</summary>
internal sealed class SettingsAdmin(IMembership? membership)
{
    private IMembership Membership => membership ?? throw new AdminException(
        AdminFault.Refused,
        "This applies only to a cluster that 's3d server' formed. This store takes its settings from the file of --config.");

    public IEnumerable<AdminAction> Actions() =>
    [
        SettingsActions.Show.By(cancel => Membership.ShowSettingsAsync(cancel)),
        SettingsActions.Set.By((change, cancel) => Membership.SetSettingsAsync(change, cancel)),
        SettingsActions.ConfirmSaved.By((keys, cancel) => Membership.ConfirmSavedAsync(keys, cancel)),
        BackupActions.ClusterFile.By(
            (_, output, cancel) => output.WriteAsync(membership?.ExportClusterFile() ?? [], cancel).AsTask()),
    ];
}
