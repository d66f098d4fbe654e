using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Plans;

namespace Predastore.Host.Deployment.Server;

/// <summary>What a start of <c>s3d server</c> says about flags that its store or its cluster overrules.</summary>
internal static class ServerWarnings
{
    /// <param name="settings">The flags and variables.</param>
    /// <param name="member">This host.</param>
    /// <param name="plan">Its node.</param>
    /// <param name="ownRoot">The root key of its variables or its files; null if it has none.</param>
    public static IEnumerable<string> Of(ServerSettings settings, LocalMember member, NodePlan plan, RootKey? ownRoot)
    {
        ClusterDefinition definition = member.Definition;
        if (settings.Region is { } region && region != definition.Region)
        {
            yield return definition.IsAlone
                ? $"the store keeps its region {definition.Region}, and serves clients that sign for {region} as well"
                : $"the cluster keeps its region {definition.Region}";
        }

        if (MinioKmsVariable.WarningOf(settings) is { } exposed)
            yield return exposed;
        if (definition.IsAlone)
        {
            if (plan.Settings.Has(NodeSetting.Transport))
                yield return "[transport] has no effect on a single server, because no shards travel between hosts";
            yield break;
        }

        if (settings.MinioDirectory is not null && definition.Members.Count > 1)
        {
            yield return "a cluster begins no import of a single MinIO drive; unless one is running, remove "
                + $"{MinioImportStart.Flag} or {MinioImportStart.Variable}";
        }

        if (settings is { SettingsFile: not null, AreSettingsLocal: false })
            yield return "--config counts only when this host founds a cluster; use 's3d admin settings' from now on";
        if (definition is { SavedKeys: [], Import: null, RecoveryKey: null })
            yield return KeyAdvice.NotSaved;
        if (definition.Import?.Joins is null)
            yield break;
        if (plan.Self.Ports.Certificate is null)
            yield return "this host serves plain HTTP, unlike the nodes with a cluster file; add --certs-dir DIR";
        if (ownRoot is not null
            && plan.Self.Accounts.All(one => (one.AccessKeyId, one.SecretAccessKey) != (ownRoot.Id, ownRoot.Secret)))
            yield return $"this host accepts the access keys of the cluster files, and not that of {ownRoot.Source}; unset it";
    }
}
