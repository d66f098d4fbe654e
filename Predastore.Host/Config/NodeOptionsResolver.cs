using Microsoft.Extensions.Logging;
using Predastore.Http.Logs;
using Predastore.Shards.Transport;

namespace Predastore.Host.Config;

/// <summary>Cluster file + flags + environment -> <see cref="NodeOptions"/> of each node to run. Pure but for <c>Path.GetFullPath</c>.</summary>
public static class NodeOptionsResolver
{
    /// <summary>Names a master key file where no flag does.</summary>
    public const string KeyFileVariable = "ENCRYPTION_KEY_FILE";

    /// <summary>Names a file whose values are laid over those of <c>hocon/</c>.</summary>
    public const string HoconVariable = "S3D_HOCON";

    /// <summary>In a path of <c>[tls]</c> or of a TLS flag this stands for the node number, so that one file serves all nodes.</summary>
    public const string NodePlaceholder = "{node}";

    /// <param name="environment">Looks up an environment variable; null where it is not set.</param>
    /// <exception cref="StartupException">Something is missing or contradicts; one line.</exception>
    public static IReadOnlyList<NodeOptions> Resolve(ClusterFile file, NodeFlags flags, Func<string, string?> environment)
    {
        IReadOnlyList<uint> nodes = file.Nodes;
        if (flags.Node is uint only)
        {
            if (!nodes.Contains(only))
                throw new StartupException(
                    $"{file.Source} does not list node {only}; --node must be one of {string.Join(", ", nodes)}");
            nodes = [only];
        }
        uint[] disks = [.. nodes.SelectMany(file.StoragesOf).Select(entry => entry.Id)];
        if (flags.NewDisks.Except(disks).FirstOrDefault() is not 0 and var unknown)
            throw new StartupException(
                $"--new-disk {unknown} is not a disk of this node; its disks are {string.Join(", ", disks)}");
        bool allInProcess = flags.Node is null;
        if (allInProcess)
            RefuseOneAddressForMany(file, flags, nodes);
        IReadOnlyList<string> keys = MasterKeyFiles(flags, environment);
        string? hocon = environment(HoconVariable) is { Length: > 0 } path ? Path.GetFullPath(path) : null;
        NodeOptions[] resolved = [.. nodes.Select(node => ResolveNode(file, flags, node, keys, allInProcess) with
        {
            HoconFile = hocon,
            Compression = Given.Find(environment, NodeOptions.CompressionVariables),
            DirectWrites = DirectWritesSetting.Parse(environment(DirectWritesSetting.Variable)),
            TlsEngine = TlsEngines.Parse(environment(TlsEngines.Variable)) ?? throw new StartupException(
                $"{TlsEngines.Variable} is '{environment(TlsEngines.Variable)}'; set it to 'auto' or 'dotnet'"),
            PushesTraces = MetricsOptions.HasCollector(environment, "TRACES"),
            Metrics = new MetricsOptions(
                MetricsAddress.Find(file, node, flags.Metrics, environment), file.Metrics?.Token, MetricsOptions.HasCollector(environment)),
        })];
        if (resolved.Select(node => node.Metrics.Listen).OfType<HostPort>().GroupBy(address => address).FirstOrDefault(same => same.Count() > 1) is { } shared)
            throw new StartupException($"all nodes run in this process, and {shared.Count()} of them would serve their metrics "
                + $"on {shared.Key}; specify only a port, or add --node N");

        // Two writers of one file would overwrite each other's lines.
        if (resolved.SelectMany(node => new[] { node.AccessLog, node.AuditLog }).Where(log => log is not (null or AccessLog.StandardOutput))
            .GroupBy(log => log).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new StartupException($"{twice.Count()} logs would be written to {twice.Key}; "
                + $"give each log of each node its own file, where {NodePlaceholder} stands for the node number");
        return resolved;
    }

    private static void RefuseOneAddressForMany(ClusterFile file, NodeFlags flags, IReadOnlyList<uint> nodes)
    {
        if (flags.Host is not null && nodes.Count > 1)
            throw new StartupException($"--host applies to one node, but {file.Source} has {nodes.Count}; add --node N or remove --host");
        if (nodes.FirstOrDefault(node => !HostAddress.IsLoopback(file.HostOf(node))) is not 0 and var remote)
            throw new StartupException(
                $"without --node all nodes run in this process, which works only on loopback, but {file.Source} has node {remote} on {file.HostOf(remote)}; add --node N");
        if (file.S3.Bind is not null && nodes.Count > 1)
            throw new StartupException(
                $"without --node all nodes run in this process, but {file.Source} binds S3 of all of them to {file.S3.Bind}:{file.S3.Port}; remove [s3] bind or add --node N");
    }

    private static NodeOptions ResolveNode(
        ClusterFile file, NodeFlags flags, uint node, IReadOnlyList<string> keys, bool allInProcess)
    {
        HostPort control = file.ControlOf(node);
        HostPort data = file.DataOf(node);
        string s3Host = flags.Host ?? file.S3.Bind ?? control.Host;
        if (!HostAddress.IsWildcard(s3Host) && !HostAddress.IsValid(s3Host))
            throw new StartupException($"--host {s3Host} is not an address; write an IP address, or 0.0.0.0 for all");
        // The file alone was checked when it was read; a flag can still open the door.
        if (ClusterFileRules.KnownCredentials(file) is { } known && !HostAddress.IsLoopback(s3Host))
            throw new ClusterFileException(file.Source, known.Line, ClusterFileRules.KnownCredentialsProblem(s3Host));
        int s3Port = flags.Port ?? file.S3.Port;
        if (s3Port is < 1 or > 65535)
            throw new StartupException($"--port {s3Port} is not a port; it must be between 1 and 65535");

        string folder = FolderOf(file, flags, node);
        return new NodeOptions
        {
            Cluster = file,
            Node = node,
            NodeFolder = folder,
            Db = file.DbOf(node) is { } db ? new DbOptions(db, Below(folder, db.Path)) : null,
            Storages = [.. file.StoragesOf(node).Select(entry => new StorageOptions(entry, Below(folder, entry.Path)))],
            S3 = new HostPort(s3Host, s3Port),
            S3Plain = file.S3.PlainPort is int plain ? new HostPort(s3Host, plain) : null,
            Console = file.S3.ConsolePort is int console ? new HostPort(s3Host, console) : null,
            Control = control,
            ControlBind = HostAddress.BindFor(control.Host, file.Cluster.Bind),
            Data = data,
            DataBind = HostAddress.BindFor(data.Host, file.Cluster.Bind),
            Tls = file.IsFromFile ? Tls(file, flags, node) : null,
            Certificate = file.S3.Certificate is { } own ? new CertificateFiles(OfNode(own.Cert)!, OfNode(own.Key)!) : null,
            Nats = file.Nats?.WithPaths(OfNode),
            MasterKeyFiles = keys,
            Transport = file.Transport,
            PlainReadsPort = file.PlainReadsPort,
            AllInProcess = allInProcess,
            NewReplica = flags.NewReplica,
            ReservedPorts = flags.ReservedPorts,
            NewDisks = flags.NewDisks,
            AcceptsOlderMetadata = flags.AcceptsOlderMetadata,
            AllowsRewindOverride = flags.AllowsRewindOverride,
            LogLevel = flags.LogLevel ?? LogLevel.Information,
            StopGrace = StopGrace(file, flags),
            AccessLog = LogOf(flags.AccessLog, file.S3.AccessLog, folder, node),
            AuditLog = LogOf(flags.AuditLog, file.S3.AuditLog, folder, node),
            SlowRequest = flags.SlowRequest ?? file.S3.SlowRequest,
            Vault = file.Vault is { } vault
                ? vault with { TokenFile = BesideFile(file, vault.TokenFile), Ca = vault.Ca is { } ca ? BesideFile(file, ca) : null }
                : null,
        };

        string? OfNode(string? path)
            => path is null ? null : BesideFile(file, path).Replace(NodePlaceholder, $"{node}", StringComparison.Ordinal);
    }

    private static TimeSpan StopGrace(ClusterFile file, NodeFlags flags)
    {
        if (flags.StopGraceSeconds is < 0 or > NodeOptions.StopGraceSecondsMax)
            throw new StartupException($"--stop-grace {flags.StopGraceSeconds} is out of range; it must be between 0 and {NodeOptions.StopGraceSecondsMax} seconds");
        return (flags.StopGraceSeconds ?? file.S3.StopGraceSeconds) is int seconds ? TimeSpan.FromSeconds(seconds) : NodeOptions.DefaultStopGrace;
    }

    private static string? LogOf(string? flag, string? inFile, string folder, uint node) => (flag ?? inFile)?.Replace(NodePlaceholder, $"{node}", StringComparison.Ordinal) switch
    {
        null or "off" => null,
        AccessLog.StandardOutput => AccessLog.StandardOutput,
        var path => flag is null ? Below(folder, path) : Path.GetFullPath(path),
    };

    internal static string FolderOf(ClusterFile file, NodeFlags flags, uint node) => Path.Combine(BasePath(file, flags), $"node-{node}");

    private static string BasePath(ClusterFile file, NodeFlags flags)
    {
        if (flags.BasePath is { Length: > 0 } given)
            return Path.GetFullPath(given);
        bool needed = file.Dbs.Any(db => !Path.IsPathRooted(db.Path)) || file.Storages.Any(s => !Path.IsPathRooted(s.Path));
        return needed
            ? throw new StartupException($"{file.Source} has relative paths; specify their base directory with --base-path DIR")
            : Path.GetFullPath(".");
    }

    private static TlsFiles Tls(ClusterFile file, NodeFlags flags, uint node)
    {
        return new TlsFiles(
            Pick(flags.TlsCa, file.Tls.Ca, "--tls-ca", "ca"),
            Pick(flags.TlsCert, file.Tls.Cert, "--tls-cert", "cert"),
            Pick(flags.TlsKey, file.Tls.Key, "--tls-key", "key"));

        string Pick(string? flag, string? configured, string flagName, string key)
        {
            string path = flag is not null ? Path.GetFullPath(flag)
                : configured is not null ? BesideFile(file, configured)
                : throw new StartupException($"no TLS {key} file; specify {flagName} FILE or [tls] {key} ('s3d certs' creates "
                    + "development certificates)");
            return path.Replace(NodePlaceholder, node.ToString(System.Globalization.CultureInfo.InvariantCulture), StringComparison.Ordinal);
        }
    }

    internal static List<string> MasterKeyFiles(NodeFlags flags, Func<string, string?> environment)
    {
        IEnumerable<string> given = flags.EncryptionKeyFiles.Count > 0 ? flags.EncryptionKeyFiles
            : environment(KeyFileVariable) is { Length: > 0 } variable ? [variable]
            : throw new StartupException($"no master key; specify --encryption-key-file FILE or set {KeyFileVariable} ('s3d "
                + "keygen --out FILE' creates one for a new store)");
        return [.. given.Select(Path.GetFullPath)];
    }

    private static string BesideFile(ClusterFile file, string path) => Below(Path.GetDirectoryName(Path.GetFullPath(file.Source))!, path);

    private static string Below(string folder, string path) => Path.GetFullPath(path, folder);
}
