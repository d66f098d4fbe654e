using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Http.Server;
using Predastore.Shards.Transport;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Puts the layers of one start of <c>s3d server</c> in order: flags and variables, the host's own file, the shared settings, and
/// the defaults of the command. It also checks the result, and records it for other hosts and commands.
/// </summary>
internal sealed class HostSettings(ServerSettings settings, ClusterFlags flags, ReservedPorts? reserved = null)
{
    // A store that does not exist yet is previewed as a single server on loopback.
    private const string PreviewHost = "127.0.0.1";

    /// <summary>The file of <c>--config</c> or <c>--local-config</c>. It is empty if there is none.</summary>
    public OwnSettings File => field ??= OwnSettings.Of(SharedSettings.OfFile(settings.SettingsFile));

    /// <summary>A load balancer has no other node to go to.</summary>
    public static SettingValues WithoutGrace(SettingValues values)
        => values.OrDefault(NodeSetting.StopGraceSeconds, 0, "the default of a single server");

    /// <summary>The layer between the flags and the shared settings of a member; null if it has none.</summary>
    /// <exception cref="StartupException">The file cannot be read, or must not be used.</exception>
    public OwnSettings? OwnOf(ClusterDefinition definition, SharedSettings shared)
    {
        if (definition.Import?.Joins is { } terms)
        {
            return settings.AreSettingsLocal
                ? throw new StartupException(
                    "this host gets its settings from cluster files; remove --local-config", ExitCode.Usage)
                : terms.SettingsIn(definition, shared);
        }

        bool isIgnored = !definition.IsAlone && !settings.AreSettingsLocal;
        try
        {
            return settings.SettingsFile is null ? null : File with { IsIgnored = isIgnored };
        }
        catch (Exception error) when (error is StartupException or ClusterFileException && isIgnored)
        {
            // A member does not need the file with which it has founded its cluster.
            return null;
        }
    }

    /// <summary>All layers of a member. A host that has joined nodes with cluster files has their defaults.</summary>
    /// <exception cref="ClusterFileException">A file is wrong, or the two contradict each other.</exception>
    public SettingValues Resolve(ClusterDefinition definition, SharedSettings shared)
    {
        SettingValues values = Over(OwnOf(definition, shared)?.Over(shared) ?? shared.Values());
        return definition switch
        {
            { Import.Joins: not null } => values,
            { IsAlone: true } => WithoutGrace(settings.WithDefaults(values)),
            _ => settings.WithDefaults(values),
        };
    }

    /// <summary>What this host's settings would give a new store. It reads no data directory, and checks no port.</summary>
    /// <exception cref="StartupException">A node could not start with them.</exception>
    public (SettingValues Values, ClientPorts Ports) Preview(SettingValues shared)
    {
        SettingValues values = settings.WithDefaults(Over(File.Values.Over(shared)));
        string folder = StorePaths.NodeOf(settings.AllDirectories is [var first, ..] ? first : Path.GetFullPath("."), 1);
        SettingValues ofNode = values.ForNode(1, folder);
        NodePlan.RequireDistinctLogs([ofNode]);
        ClientPorts ports = settings.PortsOf(ofNode, PreviewHost);
        RequireFit(ofNode, ports, folder);
        if (flags.NamesCluster)
            RequireTransport(values, ports);
        return (values, ports);
    }

    /// <summary>Checks this host's settings before anything is written, and returns them as a cluster would share them.</summary>
    /// <param name="below">The settings that a single server has stored.</param>
    /// <param name="level">The feature level that the cluster is sure to have.</param>
    /// <param name="cancel">Ends the checks.</param>
    /// <exception cref="StartupException">A node could not start with them.</exception>
    public async Task<(ClientPorts Ports, SharedSettings Shared)> CheckAsync(
        SharedSettings below, uint level, CancellationToken cancel)
    {
        if (!settings.AreSettingsLocal
            && File.Values.Rows.FirstOrDefault(row => Math.Max(row.Level, row.Group.Level) > level) is { } newer)
        {
            string? what = newer.Group.Level > level ? $"[{newer.Group.Table}]" : newer.Key;
            throw File.Values.Wrong(newer, $"a single server cannot bring {what} into a cluster; remove it for "
                + "this start, and then add it with 's3d admin settings set'");
        }

        (SettingValues values, ClientPorts ports) = Preview(below.Values());
        await Preflight.CheckListenersAsync(ports.All, ports.Certificate, reserved, cancel);
        string generated = StoreKeys.MasterFileOf(settings.AllDirectories[0]);
        if (settings.MasterKeyFiles.Where(one => one != generated && Path.Exists(one)).ToArray() is [_, ..] named)
            NodeFiles.CheckMasterKeys(named);
        SettingTables tables = TablesOf(values.Without(table => table.Level > level && !table.Rows.Any(values.Has)), ports);
        if (ports.Metrics?.Address.Host is { } metrics && HostAddress.IsWildcard(metrics))
            tables[NodeSetting.MetricsBind] = metrics;
        return (ports, settings.AreSettingsLocal ? below : SharedSettings.Of(tables, File.File));
    }

    /// <summary>Checks the ports and files of a plan.</summary>
    /// <exception cref="StartupException">A port is in use, or a file is missing.</exception>
    public async Task ConfirmAsync(NodePlan plan, CancellationToken cancel)
    {
        RequireFit(plan.Settings, plan.Self.Ports, plan.Self.Folder);
        await Preflight.CheckListenersAsync(plan.Self.Ports.All, plan.Self.Ports.Certificate, reserved, cancel);
    }

    /// <summary>Writes the <see cref="LastStart"/> of a single server.</summary>
    /// <exception cref="StartupException">A file that the start before has used is missing.</exception>
    public void Record(MemberRun run, LastStart before, EnvironmentFile variables)
    {
        // A missing mount must not turn HTTPS on one address into plain HTTP on all of them.
        ClientPorts ports = run.Plan.Self.Ports;
        if (ports.Certificate is null && settings.CertificateSearch.EmptyFolder is { } empty && before.UsedHttps())
            throw new StartupException($"{empty} has neither public.crt nor tls.crt, but this server last used HTTPS; "
                + "put the certificate back, or omit the option to serve plain HTTP", ExitCode.Usage);
        if (variables.IsMissing && before.UsedEnvironmentFile())
            throw new StartupException($"the file of {EnvironmentFile.Variable} is missing, and the last start took settings "
                + "from it; put the file back, or unset the variable", ExitCode.Usage);

        // The shared schedule changes without a restart. In a cluster file, an old retention would override it and prune backups.
        SettingValues shared = run.Settings.Values().Without(table => table == NodeSetting.Backup);
        SettingTables tables = TablesOf(settings.WithDefaults(Over(File.Values.Over(shared))), ports);
        tables[NodeSetting.Bind] = ports.Main.Address.Host;
        (tables[NodeSetting.HttpsPort], tables[NodeSetting.PlainPort]) = (ports.Https?.Port, ports.Plain?.Port);
        tables[NodeSetting.ConsolePort] = ports.Console?.Port;
        new LastStart(StorePaths.OwnOf(run.Location.Home)).Write(tables, variables);
    }

    private static SettingTables TablesOf(SettingValues values, ClientPorts ports)
    {
        SettingTables tables = values.ToTables();
        tables[NodeSetting.MetricsPort] = ports.Metrics?.Port ?? tables[NodeSetting.MetricsPort];
        return tables;
    }

    private SettingValues Over(SettingValues files)
    {
        SettingValues values = settings.Values.Over(files.Checked());
        return settings.CertificateSearch is { Files: { } found, Source: var source }
            ? values.With(NodeSetting.Cert, found.Cert, source).With(NodeSetting.CertKey, found.Key, source)
            : values;
    }

    // A new cluster has no earlier settings to fall back to, so it must not store any with which its nodes cannot start.
    private void RequireTransport(SettingValues values, ClientPorts ports)
    {
        if (values.Of(NodeSetting.TransportKind) == TransportChoice.Quic && !QuicSupport.IsSupported)
            throw values.Wrong(NodeSetting.TransportKind, QuicSupport.MissingLibrary);
        string host = flags.Advertise is { } own && HostAddress.IsLoopback(own) ? own : ServerWords.Everywhere;
        HostPort? reads = values.Of(NodeSetting.PlainReadsPort) is int port ? new(host, port) : null;
        IEnumerable<Listener?> peers = PortFlags.ListenersOf(flags.Ports.Apply(null, settings) ?? PeerPorts.Default, host)
            .Append(Listener.At(reads, "plain reads", NodeSetting.PlainReadsPort.Name));
        Listener.RequireNone(Listener.Overlapping(peers.Concat(ports.All)), ExitCode.Startup);
    }

    private void RequireFit(SettingValues ofNode, ClientPorts ports, string nodeFolder)
    {
        if (flags.List is { IsHttps: true } && ports.Certificate is null)
        {
            throw new StartupException(
                "the URLs begin with https, but S3 has no certificate; add --certs-dir DIR, or write http", ExitCode.Usage);
        }

        // A log with a relative path lies in the node directory, which a new store does not have yet.
        foreach (string? folder in NodePlan.LogsOf(ofNode).Select(Path.GetDirectoryName))
        {
            if (folder is { Length: > 0 } && !Directory.Exists(folder) && !LocalPaths.IsWithin(nodeFolder, folder))
                throw new StartupException($"the log directory {folder} does not exist; create it, or specify another file");
        }
    }
}
