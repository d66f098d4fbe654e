using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Protocol;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Server;

/// <summary>What flags and variables ask of <c>s3d server</c>. A flag wins over our variable, and that over MinIO's.</summary>
internal sealed record ServerSettings
{
    private const int DefaultPort = 9000, DefaultConsolePort = 9001;

    // The image names this file for the nodes of a cluster, whether or not it is there.
    private const string KeyOfImage = "/etc/predastore/master.key";

    public required ServerFlags Flags { get; init; }

    /// <summary>The data directories. A witness has none.</summary>
    public required IReadOnlyList<string> Folders { get; init; }

    public DiskFlags Disks { get; private init; } = DiskFlags.None;

    /// <summary>The metadata directory, if there is one, and then the data directories.</summary>
    public IReadOnlyList<string> AllDirectories => [.. Folders.Prepend(Disks.MetadataDirectory).OfType<string>().Distinct()];

    /// <summary>The directories of a cluster, as they were written. With them, <see cref="Folders"/> is not known yet.</summary>
    public IReadOnlyList<string> Urls { get; private init; } = [];

    public required HostPort Address { get; init; }

    /// <summary>Where S3 serves plain HTTP beside HTTPS; null for nowhere.</summary>
    public HostPort? PlainAddress { get; private init; }

    /// <summary>Null for no console.</summary>
    public required HostPort? Console { get; init; }

    /// <summary>True if nobody has chosen the console's address.</summary>
    public bool IsConsoleDefault { get; private init; }

    /// <summary>What the search for <see cref="Certificate"/> has found.</summary>
    public required ServerCertificate CertificateSearch { get; init; }

    /// <summary>Null for plain HTTP, unless the settings file names one.</summary>
    public CertificateFiles? Certificate => CertificateSearch.Files;

    /// <summary>Null if the store makes its own.</summary>
    public required RootKey? Root { get; init; }

    /// <summary>Master keys that are kept apart from the data.</summary>
    public required IReadOnlyList<string> MasterKeyFiles { get; init; }

    /// <summary>Null if nobody has named one.</summary>
    public required string? Region { get; init; }

    public required IReadOnlyList<(string Name, string? Policy)> Buckets { get; init; }

    public required IReadOnlyList<string> Domains { get; init; }

    /// <summary>Null if nobody has named any.</summary>
    public required IReadOnlyList<string>? CorsOrigins { get; init; }

    public required Uri? PublicUrl { get; init; }

    /// <summary>Null if nobody has set it.</summary>
    public DiskReserve? DiskReserve { get; private init; }

    /// <summary>The MinIO volume to import; null for none.</summary>
    public string? MinioDirectory { get; private init; }

    /// <summary>False leaves the stored setting as it is.</summary>
    public bool IgnoresPublicAcls { get; private init; }

    /// <summary>Null leaves the stored LDAP configuration as it is.</summary>
    public LdapEnvironment? Ldap { get; private init; }

    /// <summary>What has no effect, and what is unsafe.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <exception cref="StartupException">Something is wrong; one line.</exception>
    public static ServerSettings Read(ServerFlags flags, CommandContext context)
    {
        var variables = new ServerVariables(context.Environment, context.Variables());
        // Refuse a wrong value before any directory is created.
        _ = DirectWritesSetting.Parse(variables.Find(DirectWritesSetting.Variable)?.Text);
        Given? volumes = variables.Find("MINIO_VOLUMES"), buckets = variables.Find("S3D_BUCKETS", "MINIO_DEFAULT_BUCKETS");
        Given? origins = variables.Find("S3D_CORS_ORIGINS", "MINIO_API_CORS_ALLOW_ORIGIN");
        List<string> warnings = [.. flags.Warnings];
        if (flags.Folders.Count == 0 && QuotedVolumes(context) is { } quoted)
        {
            volumes = quoted;
            warnings.Add($"MINIO_VOLUMES has quotes, and this store was created in {Path.GetFullPath(quoted.Words[0])}; "
                + "stop the server, move the data to the intended directory, and remove the quotes");
        }

        var opts = new MinioOpts(variables.Find(MinioOpts.Variable)?.Text ?? "");
        Given? address = Pick("--address", flags.Address, variables.Find("S3D_ADDRESS", "MINIO_ADDRESS"), opts);
        Given? console = Pick(
            "--console-address", flags.ConsoleAddress, variables.Find("S3D_CONSOLE_ADDRESS", "MINIO_CONSOLE_ADDRESS"), opts);
        Given? browser = variables.Find("MINIO_BROWSER");
        if (browser is { Switch: null })
            warnings.Add($"MINIO_BROWSER: \"{browser.Text}\" has no effect; write on or off");
        HostPort s3 = address is null ? new HostPort(ServerWords.Everywhere, DefaultPort) : ServerWords.Address(address);
        IReadOnlyList<string> words = flags.Folders.Count > 0 ? flags.Folders : volumes?.Words ?? [];
        bool isCluster = words.Any(word => word.Contains("://", StringComparison.Ordinal));
        var disks = DiskFlags.Read(flags, variables);
        var settings = new ServerSettings
        {
            Flags = flags,
            Folders = isCluster || (words is [] && disks.MetadataDirectory is not null) ? [] : ServerWords.Folders(words),
            Disks = disks,
            Urls = isCluster ? words : [],
            Address = s3,
            PlainAddress = flags.PlainAddress is { } http ? ServerWords.Address(new Given("--plain-address", http)) : null,
            Console = browser is { Switch: false } ? null : ConsoleOf(console, s3),
            IsConsoleDefault = console is null,
            CertificateSearch = ServerCertificate.Find(flags, variables, opts),
            Root = RootKey.Find(context.Environment),
            MasterKeyFiles = KeyFilesOf(flags, variables),
            Region = RegionOf(variables.Find("S3D_REGION", "MINIO_SITE_REGION", "MINIO_REGION_NAME", "MINIO_REGION")),
            Buckets = [.. buckets?.Words.Select(word => ServerWords.Bucket(word, buckets)) ?? []],
            MinioDirectory = MinioImportStart.DirectoryOf(flags.MinioDirectory, variables),
            IgnoresPublicAcls = IgnoresAcls(variables.Find("S3D_PUBLIC_ACLS")),
            Ldap = new LdapVariables(variables).Read(warnings),
            Domains = DomainsOf(variables),
            CorsOrigins = origins is null
                ? null
                : origins.Text == "off" ? [] : WebAddresses.Origins(origins.Words, origins.Wrong),
            DiskReserve = variables.Find("S3D_DISK_RESERVE") is { } reserve
                ? DiskReserveText.Parse(reserve.Text, reserve.Wrong)
                : null,
            PublicUrl = variables.Find("S3D_PUBLIC_URL", "MINIO_SERVER_URL") is { } url
                ? WebAddresses.Endpoint(url.Text, url.Wrong)
                : null,
        };
        string[] guessable = settings.Root is { IsWellKnown: true } root
            ? [$"the password of {root.Id} is well known, so anyone who can reach port {s3.Port} can manage this store"]
            : [];
        if (settings.CertificateSearch.Warning is { } plain)
            warnings.Add(plain);
        warnings.AddRange(settings.CertificateSearch.Extras.Warnings);
        warnings.AddRange([.. settings.Root?.Warnings(context.Environment) ?? [], .. opts.Unused(flags.Words)]);
        return settings with { Warnings = [.. guessable, .. warnings, .. variables.Unused()] };
    }

    /// <summary>The warnings that hold for a node. Its settings may name the certificate.</summary>
    public IEnumerable<string> WarningsOf(NodeOptions node)
        => Warnings.Where(warning => node.Certificate is null || warning != CertificateSearch.Warning);

    private static Given? Pick(string flag, string? value, Given? variable, MinioOpts opts)
    {
        Given? inOpts = opts.Take(flag);
        return value is null ? variable ?? inOpts : new Given(flag, value);
    }

    // Version 0.3.0 took the quotes as part of the path. Without them, the server would start empty in another directory.
    private static Given? QuotedVolumes(CommandContext context)
        => new Given("MINIO_VOLUMES", context.Environment("MINIO_VOLUMES") ?? "") is { Words: [['"' or '\'', ..], ..] } given
            && Directory.Exists(Path.Combine(RangeText.Expand(given.Words[0]).First(), NodeOptions.StoreFolder))
            ? given
            : null;

    private static HostPort? ConsoleOf(Given? given, HostPort s3)
    {
        if (given?.Text == "off")
            return null;
        if (given is null)
            return s3 with { Port = s3.Port == DefaultConsolePort ? DefaultConsolePort + 1 : DefaultConsolePort };
        HostPort console = ServerWords.Address(given);
        return console.Port != s3.Port
            ? console
            : throw given.Wrong($"S3 uses port {s3.Port}; give the console a port of its own");
    }

    private static string[] KeyFilesOf(ServerFlags flags, ServerVariables variables)
    {
        string? named = variables.Find(NodeOptionsResolver.KeyFileVariable)?.Text;
        IEnumerable<string> files = flags.Node.EncryptionKeyFiles.Count > 0 ? flags.Node.EncryptionKeyFiles
            : named is not null && (named != KeyOfImage || File.Exists(named)) ? [named]
            : [];
        return files.Contains("") ? throw new StartupException("--encryption-key-file is empty; specify a file", ExitCode.Usage)
            : [.. files.Select(Path.GetFullPath)];
    }

    // A start never opens what an administrator has closed.
    private static bool IgnoresAcls(Given? given) => given is null or { Text: "ignore" }
        ? given is not null
        : throw given.Wrong("set it to ignore, or leave it unset; 's3d admin public-access set --acls honour' switches it off");

    private static string? RegionOf(Given? given) => given is null || ResourceName.IsValidRegion(given.Text)
        ? given?.Text
        : throw given.Wrong($"\"{given.Text}\" is not a region; use letters, digits, hyphens and underscores");

    private static string[] DomainsOf(ServerVariables variables)
    {
        if (variables.Find("S3D_DOMAINS", "MINIO_DOMAIN") is not { } given)
            return [];
        string[] domains = [.. given.Words.Select(WithoutPort).Select(name => HostAddress.IsDomain(name)
            ? name.ToLowerInvariant()
            : throw given.Wrong($"\"{name}\" is not a domain; write it like s3.example.com, without a scheme"))];

        // MinIO's operator sets the domain of the namespace, in which "minio" is the service. A domain never names a bucket.
        IEnumerable<string> namespaces = domains.Where(domain => domain.Split('.') is [_, "svc", ..]);
        return given.Source == "MINIO_DOMAIN" && variables.Find("KUBERNETES_SERVICE_HOST") is not null
            ? [.. domains, .. namespaces.Select(domain => $"minio.{domain}").Where(HostAddress.IsDomain)]
            : domains;

        // A domain applies on every port.
        static string WithoutPort(string word)
            => word.Split(':') is [var name, var port] && ushort.TryParse(port, out _) ? name : word;
    }
}
