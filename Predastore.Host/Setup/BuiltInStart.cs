using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;

namespace Predastore.Host.Setup;

/// <summary>
/// <c>s3d server</c> on the directory of the built-in cluster. Its three nodes run from their cluster file, and the first one
/// opens the ports of the server as well.
/// </summary>
internal static class BuiltInStart
{
    /// <summary>Null unless the command names only that directory.</summary>
    /// <exception cref="StartupException">A flag does not apply to that cluster, or a port is in use.</exception>
    public static Task<Membership[]>? TryPlan(
        ServerSettings settings, ClusterFlags flags, StartAttempt attempt, CommandContext context)
        => settings.Folders is [var folder] && !flags.NamesCluster && LocalCluster.IsIn(folder)
            ? PlanAsync(settings, new HostSettings(settings, flags, attempt.Ports), attempt, context)
            : null;

    private static async Task<Membership[]> PlanAsync(
        ServerSettings settings, HostSettings host, StartAttempt attempt, CommandContext context)
    {
        string folder = settings.Folders[0];
        if (settings is not { SettingsFile: null, MasterKeyFiles.Count: 0, Disks.UsedFlag: null })
            throw new StartupException(
                $"{folder} has its own cluster.toml and master.key; edit those files, and do not specify others", ExitCode.Usage);
        if (settings.Values.Has(ServerSetting.ImportMinio))
            throw new StartupException($"{folder} has the built-in cluster; import into a new directory", ExitCode.Usage);
        var local = LocalCluster.Prepare(folder, context.Time);
        ClusterFile file = ClusterFile.Load(local.ConfigFile);
        settings.Parity.Require(file.Rs.Parity);
        AuthEntry admin = file.Auths.First(auth => auth.IsAdmin);
        if (settings.Root is { } root)
            admin = admin with { AccessKeyId = root.Id, SecretAccessKey = root.Secret };
        AuthEntry[] accounts = [.. file.Auths.Where(auth => auth.AccessKeyId != admin.AccessKeyId), admin];
        Membership[] nodes = FileStart.Plan(file, local.With(settings.Values), attempt, context, Adjust);
        await host.ConfirmAsync(nodes[0].Run.Plan, attempt.Cancel);
        return nodes;

        NodePlan Adjust(NodePlan plan, int at)
        {
            LocalNode self = plan.Self with { Accounts = accounts };
            SettingValues values = settings.WithDefaults(plan.Settings);
            if (at > 0)
                return new NodePlan(plan.Cluster, self, values);
            ClientPorts ports = settings.PortsOf(values, plan.Cluster.HostOf(plan.Node));
            self = settings.AddTo(self) with { Ports = ports with { Https = ports.Https ?? self.Ports.Https } };
            return new NodePlan(plan.Cluster, self, HostSettings.WithoutGrace(values));
        }
    }
}
