using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Deployment.ClusterFiles;

/// <summary>
/// <c>s3d server</c> on the directory of the built-in cluster. Its three nodes run from their cluster file, and the first one
/// opens the ports of the server as well.
/// </summary>
internal static class BuiltInStart
{
    /// <exception cref="StartupException">A flag does not apply to that cluster, or a port is in use.</exception>
    public static async Task<(Membership[] Nodes, RootKey Root)> PlanAsync(
        ServerSettings settings, string folder, StartAttempt attempt, CommandContext context)
    {
        if (settings is not { Flags.SettingsFile: null, MasterKeyFiles.Count: 0, Disks.UsedFlag: null })
            throw new StartupException(
                $"{folder} has its own cluster.toml and master.key; edit those files, and do not specify others", ExitCode.Usage);
        if (settings.MinioDirectory is not null)
            throw new StartupException($"{folder} has the built-in cluster; import into a new directory", ExitCode.Usage);
        var local = LocalCluster.Prepare(folder, context.Time);
        ClusterFile file = ClusterFile.Load(local.ConfigFile);
        AuthEntry kept = file.Auths.First(auth => auth.IsAdmin);
        RootKey root = settings.Root ?? new RootKey(kept.AccessKeyId, kept.SecretAccessKey, local.ConfigFile);
        AuthEntry[] auths =
        [
            .. file.Auths.Where(auth => auth.AccessKeyId != root.Id),
            kept with { AccessKeyId = root.Id, SecretAccessKey = root.Secret },
        ];
        Membership[] nodes = FileStart.Plan(
            file, local.With(settings.Flags.Node), attempt, context, all => [.. all.Select(Adjust)]);
        await ServerDoors.CheckAsync(ServerDoors.WithDoors(nodes[0].Options, settings), attempt.Cancel);
        return (nodes, root);

        NodeOptions Adjust(NodeOptions node, int at)
        {
            node = node with { Cluster = ServerDoors.With(node.Cluster, settings, kept.AccountId) with { Auths = auths } };
            return at == 0 && ServerDoors.WithDoors(node, settings) is var first ? first with { S3 = first.S3 ?? node.S3 } : node;
        }
    }
}
