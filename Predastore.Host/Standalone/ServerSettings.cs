using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Protocol;

namespace Predastore.Host.Standalone;

/// <summary>What flags and variables ask of <c>s3d server</c>. A flag wins over our variable, and that over MinIO's.</summary>
internal sealed record ServerSettings
{
    private const int DefaultPort = 9000, DefaultConsolePort = 9001;

    // The image names this file for the nodes of a cluster, whether or not it is there.
    private const string KeyOfImage = "/etc/predastore/master.key";

    public required ServerFlags Flags { get; init; }

    public required IReadOnlyList<string> Folders { get; init; }

    public required HostPort Address { get; init; }

    /// <summary>Null for no console.</summary>
    public required HostPort? Console { get; init; }

    /// <summary>Null for plain HTTP, unless the settings file names one.</summary>
    public required CertificateFiles? Certificate { get; init; }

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

    /// <summary>The MinIO volume to import; null for none.</summary>
    public string? MinioDirectory { get; private init; }

    /// <summary>False leaves the stored setting as it is.</summary>
    public bool IgnoresPublicAcls { get; private init; }

    /// <summary>What has no effect, and what is unsafe.</summary>
    public IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <exception cref="StartupException">Something is wrong; one line.</exception>
    public static ServerSettings Read(ServerFlags flags, CommandContext context)
    {
        var variables = new ServerVariables(context.Environment, context.Variables());
        Given? volumes = variables.Find("MINIO_VOLUMES"), buckets = variables.Find("S3D_BUCKETS", "MINIO_DEFAULT_BUCKETS");
        Given? origins = variables.Find("S3D_CORS_ORIGINS", "MINIO_API_CORS_ALLOW_ORIGIN");
        Given? address = Pick("--address", flags.Address, variables.Find("S3D_ADDRESS", "MINIO_ADDRESS"));
        HostPort s3 = address is null ? new HostPort(ServerWords.Everywhere, DefaultPort) : ServerWords.Address(address);
        var settings = new ServerSettings
        {
            Flags = flags,
            Folders = ServerWords.Folders(flags.Folders.Count > 0 ? flags.Folders : volumes?.Words ?? []),
            Address = s3,
            Console = ConsoleOf(flags, variables, s3),
            Certificate = CertificateOf(flags, variables),
            Root = RootKey.Find(context.Environment),
            MasterKeyFiles = KeyFilesOf(flags, variables),
            Region = RegionOf(variables.Find("S3D_REGION", "MINIO_SITE_REGION", "MINIO_REGION_NAME", "MINIO_REGION")),
            Buckets = [.. buckets?.Words.Select(word => ServerWords.Bucket(word, buckets)) ?? []],
            MinioDirectory = MinioImportStart.DirectoryOf(flags.MinioDirectory, variables),
            IgnoresPublicAcls = IgnoresAcls(variables.Find("S3D_PUBLIC_ACLS")),
            Domains = DomainsOf(variables.Find("S3D_DOMAINS", "MINIO_DOMAIN")),
            CorsOrigins = origins is null
                ? null
                : origins.Text == "off" ? [] : WebAddresses.Origins(origins.Words, origins.Wrong),
            PublicUrl = variables.Find("S3D_PUBLIC_URL", "MINIO_SERVER_URL") is { } url
                ? WebAddresses.Endpoint(url.Text, url.Wrong)
                : null,
        };
        string[] guessable = settings.Root is { IsWellKnown: true } root
            ? [$"the password of {root.Id} is well known, so anyone who can reach port {s3.Port} can manage this store"]
            : [];
        return settings with { Warnings = [.. guessable, .. variables.Unused()] };
    }

    private static Given? Pick(string flag, string? value, Given? variable) => value is null ? variable : new Given(flag, value);

    private static HostPort? ConsoleOf(ServerFlags flags, ServerVariables variables, HostPort s3)
    {
        Given? given = Pick(
            "--console-address", flags.ConsoleAddress, variables.Find("S3D_CONSOLE_ADDRESS", "MINIO_CONSOLE_ADDRESS"));
        if (variables.Find("MINIO_BROWSER")?.Text.ToLowerInvariant() is "off" or "false" || given?.Text == "off")
            return null;
        if (given is null)
            return s3 with { Port = s3.Port == DefaultConsolePort ? DefaultConsolePort + 1 : DefaultConsolePort };
        HostPort console = ServerWords.Address(given);
        return console.Port != s3.Port
            ? console
            : throw given.Wrong($"S3 uses port {s3.Port}; give the console a port of its own");
    }

    private static CertificateFiles? CertificateOf(ServerFlags flags, ServerVariables variables)
    {
        if (flags.TlsCert is null != flags.TlsKey is null || flags.TlsCert is "" || flags.TlsKey is "")
            throw new StartupException("specify both --tls-cert FILE and --tls-key FILE", ExitCode.Usage);
        if (flags is { TlsCert: { } cert, TlsKey: { } key })
            return new CertificateFiles(Path.GetFullPath(cert), Path.GetFullPath(key));
        if (Pick("--certs-dir", flags.CertsFolder, variables.Find("S3D_CERTS_DIR")) is not { } given)
            return null;
        string folder = Path.GetFullPath(given.Text is "" ? "." : given.Text);
        return new[] { (Cert: "public.crt", Key: "private.key"), (Cert: "tls.crt", Key: "tls.key") }
            .Select(names => new CertificateFiles(Path.Combine(folder, names.Cert), Path.Combine(folder, names.Key)))
            .FirstOrDefault(files => File.Exists(files.Cert))
            ?? throw given.Wrong(
                $"{folder} has neither public.crt nor tls.crt; "
                    + "put the certificate there, or omit the option to serve plain HTTP");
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
        : throw given.Wrong($"\"{given.Text}\" is not a region; use lower-case letters, digits and hyphens");

    private static string[] DomainsOf(Given? given) => given?.Words.FirstOrDefault(name => !HostAddress.IsDomain(name)) is { } bad
        ? throw given.Wrong($"\"{bad}\" is not a domain; write it like s3.example.com, without scheme and port")
        : [.. given?.Words.Select(name => name.ToLowerInvariant()) ?? []];
}
