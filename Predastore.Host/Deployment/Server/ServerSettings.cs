using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Minio.Mc;
using Predastore.Http.Minio.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>The flags and variables of <c>s3d server</c>. A flag wins over our variable, and that over MinIO's.</summary>
/// <param name="Values">The rows of <see cref="ServerSetting.All"/>.</param>
/// <param name="CertificateSearch">The certificate that they name. The settings file may name one too.</param>
/// <param name="Root">Null if the store makes its own.</param>
/// <param name="Ldap">Null leaves the stored LDAP configuration as it is.</param>
internal sealed record ServerSettings(
    SettingValues Values, ServerCertificate CertificateSearch, RootKey? Root, LdapEnvironment? Ldap)
{
    public const string OwnDefault = "the default of 's3d server'";

    private const int DefaultConsolePort = 9001;

    // The image names this file for the nodes of a cluster, whether or not it is there.
    private const string KeyOfImage = "/etc/predastore/master.key";

    /// <summary>The data directories. A witness has none.</summary>
    public required IReadOnlyList<string> Folders { get; init; }

    /// <summary>The directories of a cluster, as they were written. With them, <see cref="Folders"/> is not known yet.</summary>
    public required IReadOnlyList<string> Urls { get; init; }

    /// <summary>Null for no console.</summary>
    public required Listener? Console { get; init; }

    /// <summary>Master keys that are kept apart from the data.</summary>
    public required IReadOnlyList<string> MasterKeyFiles { get; init; }

    public required IReadOnlyList<TargetVariables> EventTargets { get; init; }

    /// <summary>What has no effect, and what is unsafe.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    public DiskFlags Disks => DiskFlags.Of(Values);

    /// <summary>The metadata directory, if there is one, and then the data directories.</summary>
    public IReadOnlyList<string> AllDirectories => [.. Folders.Prepend(Disks.MetadataDirectory).OfType<string>().Distinct()];

    public HostPort Address => Values.Of(ServerSetting.Address);

    public Listener S3 => Listener.At(Address, "S3", "--address")!;

    /// <summary>Where S3 serves plain HTTP beside HTTPS; null for nowhere.</summary>
    public Listener? Plain => Listener.At(Values.Of(ServerSetting.PlainAddress), "S3", "--plain-address");

    /// <summary>Null if nobody has named one.</summary>
    public string? Region => Values.Of(ServerSetting.Region);

    /// <summary>The single MinIO drive that the flag names; null for none.</summary>
    public string? MinioDirectory => TakesOver ? null : Values.Of(ServerSetting.ImportMinio);

    /// <summary>True if the data directories are the drives of a MinIO.</summary>
    public bool TakesOver => Values.Of(ServerSetting.ImportMinio) == MinioImportStart.Takeover;

    /// <summary>The directories to import.</summary>
    public IReadOnlyList<string> MinioDrives => TakesOver ? Folders : MinioDirectory is { } only ? [only] : [];

    /// <summary>MinIO's static KMS key. An import decrypts with it, and clients name it.</summary>
    public required MinioKms Kms { get; init; }

    /// <summary>The parity that MinIO's standard storage class had; null if it is not given.</summary>
    public int? MinioParity => Values.Of(ServerSetting.Parity);

    public RequiredParity Parity => new(Values);

    public string? SettingsFile => Values.Of(ServerSetting.Config) ?? Values.Of(ServerSetting.LocalConfig);

    /// <summary>True if <see cref="SettingsFile"/> applies at every start of a cluster member too, and is never shared.</summary>
    public bool AreSettingsLocal => Values.Has(ServerSetting.LocalConfig);

    /// <param name="directories">The arguments of the command line.</param>
    /// <param name="flagOf">Its flags.</param>
    /// <param name="commandLine">All its words.</param>
    /// <param name="notes">Warnings about it.</param>
    /// <param name="context">Has the variables.</param>
    /// <exception cref="StartupException">Something is wrong; one line.</exception>
    public static ServerSettings Read(
        string[] directories, Func<SettingRow, Given?> flagOf, IEnumerable<string> commandLine, IEnumerable<string> notes,
        CommandContext context)
    {
        var variables = new ServerVariables(context.Environment, context.Variables());
        var opts = new MinioOpts(variables.Find(MinioOpts.Variable)?.Text ?? "");
        Dictionary<SettingRow, Given?> inOpts = new SettingRow[]
        {
            ServerSetting.Address, ServerSetting.ConsoleAddress, ServerSetting.CertsDirectory, ServerSetting.TlsCert,
            ServerSetting.TlsKey, NodeSetting.AuditLog,
        }.ToDictionary(row => row, row => opts.Take(row.FlagNames));
        (directories, Given? import) = MinioImportStart.Untangle(
            directories, flagOf(ServerSetting.ImportMinio), variables.Find(ServerSetting.Volumes.Variables) is not null);
        SettingValues values = Complete(
            SettingValues.Read(ServerSetting.All, row => (row == ServerSetting.ImportMinio ? import : flagOf(row))
                ?? variables.Find(row.Variables) ?? inOpts.GetValueOrDefault(row)),
            variables);
        if (opts.Take(NodeSetting.MasterKeyFiles.FlagNames) is { } key
            && flagOf(NodeSetting.MasterKeyFiles) is null && !values.Of(NodeSetting.MasterKeyFiles).Contains(key.Text))
            throw key.Wrong($"it has no effect there; put it on the command line, or set {NodeSetting.KeyFileVariable}");
        if (opts.Take(ServerSetting.Config.FlagNames) is { } file && flagOf(ServerSetting.Config) is null)
            throw file.Wrong("MinIO's configuration file is not read; give its settings as flags or variables");
        if (values.Has(ServerSetting.Config) && values.Has(ServerSetting.LocalConfig))
            throw new StartupException("give either --config or --local-config", ExitCode.Usage);
        if (values.Has(ServerSetting.ImportMinio))
            MinioImportStart.RefuseKeyServer(variables);
        List<string> warnings = [.. notes];
        if (values.SourceOf(ServerSetting.ImportLimit) is { } limit && !values.Has(ServerSetting.ImportMinio))
            warnings.Add($"{limit.Source} has no effect without {MinioImportStart.Flag}; remove it");
        string[] words = directories is [] ? VolumesOf(values, context, warnings) : directories;
        bool isCluster = words.Any(word => word.Contains("://", StringComparison.Ordinal));
        var settings = new ServerSettings(
            values, ServerCertificate.Find(values, variables), RootKey.Find(context.Environment),
            new LdapVariables(variables).Read())
        {
            Folders = isCluster || (words is [] && values.Has(ServerSetting.MetadataDirectory)) ? [] : ServerWords.Folders(words),
            Urls = isCluster ? words : [],
            Console = Listener.At(ConsoleOf(values), "the console", "--console-address"),
            MasterKeyFiles = values.SourceOf(NodeSetting.MasterKeyFiles) is { IsFlag: false, Text: KeyOfImage }
                && !File.Exists(KeyOfImage)
                ? []
                : Array.ConvertAll(values.Of(NodeSetting.MasterKeyFiles), Path.GetFullPath),
            EventTargets = variables.EventTargets(warnings),
            Kms = MinioKmsVariable.Read(variables, context.Environment),
            Warnings = [],
        };
        settings.RequireOwnPorts(metrics: null);
        if (settings.Root is { IsWellKnown: true } root)
        {
            warnings.Insert(0, $"the password of {root.Id} is well known, "
                + $"so anyone who can reach port {settings.S3.Port} can manage this store");
        }

        return settings with
        {
            Warnings =
            [
                .. warnings.Append(settings.CertificateSearch.Warning).OfType<string>(),
                .. settings.CertificateSearch.Extras.Warnings,
                .. settings.Root?.Warnings(context.Environment) ?? [], .. opts.Unused(commandLine), .. variables.Unused(),
            ],
        };
    }

    /// <summary>The warnings that hold for a node. Its settings may name the certificate.</summary>
    public IEnumerable<string> WarningsOf(ClientPorts ports)
        => Warnings.Where(warning => ports.Certificate is null || warning != CertificateSearch.Warning);

    /// <summary>Gives a node what MinIO's variables configure.</summary>
    public LocalNode AddTo(LocalNode node)
        => node with { Ldap = Ldap, EventTargets = EventTargets, KmsKey = Kms.Name is "" ? null : Kms.Name };

    /// <summary>Adds the defaults with which clients of MinIO work. Its pages upload from any origin, with a signature.</summary>
    public SettingValues WithDefaults(SettingValues values) => values
        .OrDefault(NodeSetting.Domains, [], OwnDefault).OrDefault(NodeSetting.CorsOrigins, ["*"], OwnDefault)
        .OrDefault(NodeSetting.AnyBucketRegion, Region is null && !values.Of(NodeSetting.StrictRegion), OwnDefault);

    /// <summary>What the host opens for clients.</summary>
    /// <param name="values">All layers, with the paths of the node.</param>
    /// <param name="host">Its address in the cluster.</param>
    /// <exception cref="StartupException">The listeners do not fit together.</exception>
    public ClientPorts PortsOf(SettingValues values, string host)
    {
        CertificateFiles? certificate = CertificateSearch.Files ?? CertificateFiles.Of(values);
        Listener? metrics = Listener.At(MetricsAddress.Find(values, host), "metrics", "--metrics");
        RequireOwnPorts(metrics);
        if (certificate is not null)
            return new(S3, Plain, Console, metrics, certificate);
        return Plain is null
            ? new(null, S3, Console, metrics, null) { IsConsolePlain = true }
            : throw new StartupException("--plain-address: S3 has no certificate; add --certs-dir DIR", ExitCode.Usage);
    }

    // MinIO's operator sets the domain of the namespace, in which "minio" is the service. A domain never names a bucket.
    // The server logs only warnings, so that a new user finds the guide.
    private static SettingValues Complete(SettingValues values, ServerVariables variables)
    {
        if (values.SourceOf(NodeSetting.Domains) is { Source: "MINIO_DOMAIN" } given
            && variables.Find("KUBERNETES_SERVICE_HOST") is not null)
        {
            string[] domains = values.Of(NodeSetting.Domains);
            IEnumerable<string> services = domains.Where(one => one.Split('.') is [_, "svc", ..]).Select(one => $"minio.{one}");
            values = values.With(NodeSetting.Domains, [.. domains, .. services.Where(HostAddress.IsDomain)], given.Source);
        }

        return values.OrDefault(NodeSetting.MinimumLogLevel, LogLevel.Warning, OwnDefault);
    }

    // Version 0.3.0 took the quotes as part of the path. Without them, the server would start empty in another directory.
    private static string[] VolumesOf(SettingValues values, CommandContext context, List<string> warnings)
    {
        if (new Given("", context.Environment("MINIO_VOLUMES") ?? "").Words is not [['"' or '\'', ..] first, ..] quoted
            || !Directory.Exists(Path.Combine(RangeText.Expand(first).First(), LocalPaths.StoreFolder)))
            return values.Of(ServerSetting.Volumes);
        warnings.Add($"MINIO_VOLUMES has quotes, and this store was created in {Path.GetFullPath(first)}; "
            + "stop the server, move the data to the intended directory, and remove the quotes");
        return quoted;
    }

    private static HostPort? ConsoleOf(SettingValues values) => values.SourceOf(ServerSetting.ConsoleAddress) switch
    {
        var given when given?.Text == "off" || !values.Of(ServerSetting.Browser) => null,
        { } given => ServerWords.Address(given),
        _ => values.Of(ServerSetting.Address) is var s3 && s3.Port == DefaultConsolePort
            ? s3 with { Port = DefaultConsolePort + 1 }
            : s3 with { Port = DefaultConsolePort },
    };

    // A restart keeps the ports of clients by their numbers, so different hosts are not enough.
    private void RequireOwnPorts(Listener? metrics)
    {
        if (Listener.SharingPorts([S3, Console, metrics, Plain]).FirstOrDefault().Later is not { } taken)
            return;
        throw taken == Console
            ? Values.Wrong(ServerSetting.ConsoleAddress, $"S3 uses port {taken.Port}; give the console a port of its own")
            : new StartupException($"{taken.PortOption}: port {taken.Port} is already in use; choose another"
                + (taken == metrics ? " port for metrics" : ""), ExitCode.Usage);
    }
}
