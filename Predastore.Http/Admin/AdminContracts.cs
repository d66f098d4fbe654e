using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Predastore.Http.Policies;

namespace Predastore.Http.Admin;

/// <summary>Every declared action: one entry for each area.</summary>
public static class AdminContracts
{
    /// <summary>Sorted by name.</summary>
    public static IReadOnlyList<AdminContract> All => field ??= [.. Declared().OrderBy(one => one.Name, StringComparer.Ordinal)];

    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "No request may be authorized before the routes have their permissions.")]
    internal static void PassPermissionsDown()
        => AdminRoutes.OfContracts = () => All.SelectMany(one => one.Needs, (one, action) => (one.Name, action));

    private static AdminContract[] Declared() =>
    [
        .. Alerts.AlertActions.All, .. Problems.ProblemActions.All,
        .. Backups.BackupActions.All, .. Census.CensusActions.All, .. Codes.CodeActions.All,
        .. Compression.CompressionActions.All, .. Events.EventActions.All, .. Exposure.PublicAccessActions.All,
        .. Ldap.LdapActions.All, .. MasterKeys.MasterKeyActions.All, .. Migration.MigrationActions.All, .. Nodes.NodeActions.All,
        .. Quotas.NoncurrentActions.All, .. Quotas.QuotaActions.All, .. Recovery.RecoveryActions.All,
        .. Remotes.RemoteActions.All, .. Replicas.ReplicaActions.All, .. Replication.ReplicationActions.All,
        .. Rewind.RewindActions.All, .. SharedSettings.SettingsActions.All, .. Sites.SiteActions.All,
        .. Storages.StorageActions.All, .. Traces.TraceActions.All, .. Traffic.TrafficActions.All, .. Upgrades.UpgradeActions.All,
        .. Users.IdentityActions.All,
        .. Reviews.ReviewActions.All,
        .. Damage.DamageActions.All,
        .. Figures.HistoryActions.All, .. Support.SupportActions.All,
    ];
}
