using System.Net;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin.Rewind;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Transport;
using static Predastore.Host.Config.SettingTypes;

namespace Predastore.Host.Config;

/// <summary>
/// The table of the settings of a node, however it is started. A row gives its setting a key, a flag and variables, its place in
/// the order of precedence, in <c>last-start.toml</c> and in the shared settings, and its text in the help and the manual. Code
/// reads a value with <see cref="SettingValues.Of"/>.
/// </summary>
internal static class NodeSetting
{
    /// <summary>In a path, this stands for the node number, so that one file serves all nodes.</summary>
    public const string NodePlaceholder = "{node}";

    public const string KeyFileVariable = "ENCRYPTION_KEY_FILE";

    public static readonly SettingGroup
        S3 = new("s3") { MergesByKey = true, Rules = CheckS3 },
        Metrics = new("metrics"),
        Backup = new("backup") { Rules = BackupTable.Check, Guard = "the target or retention of [backup]" },
        Vault = new("vault") { Guard = "[vault]" },
        Nats = new("nats") { Rules = ServiceTables.CheckNats, Guard = "[nats]" },
        Transport = new("transport") { Guard = "[transport]", Level = Feature.SharedTransport },
        Local = new();

    /// <summary>The tables that the settings files and the shared settings may have.</summary>
    public static readonly SettingGroup[] Tables = [S3, Metrics, Backup, Vault, Nats, Transport];

    public static readonly SettingRow<string?> Bind = new(S3, "bind", ListenHost)
    { Flag = "--host ADDRESS", IsAddress = true, DefaultText = "the node's own host", Help = "The address that S3 listens on." };

    public static readonly SettingRow<int> HttpsPort = new(S3, "port", Port)
    { Flag = "--port PORT", IsAddress = true, Default = 8443, Help = "The HTTPS port of S3." };

    public static readonly SettingRow<int?>
        PlainPort = new(S3, "plain_port", Optional(Port)) { IsAddress = true, Help = "A port on which S3 serves plain HTTP." },
        ConsolePort = new(S3, "console_port", Optional(Port)) { IsAddress = true, Help = "The HTTPS port of the console." };

    public static readonly SettingRow<string?>
        Cert = new(S3, "cert", NodeFile) { Guard = "[s3] cert or key", Help = "The certificate that clients see (PEM)." },
        CertKey = new(S3, "key", NodeFile) { Guard = Cert.Guard, Help = "The private key of that certificate (PEM)." };

    public static readonly SettingRow<Uri?> PublicUrl = new(S3, "public_url", ServerUrl)
    { Variables = ["S3D_PUBLIC_URL", "MINIO_SERVER_URL"], Help = "The address of S3 in links from the console and from NATS." };

    public static readonly SettingRow<string[]> Domains = new(S3, "domains", DomainList("s3.example.com"))
    {
        Variables = ["S3D_DOMAINS", "MINIO_DOMAIN"],
        Default = [],
        Help = "Domains for virtual-hosted-style requests. Those of a variable are added to those of the key.",
    };

    public static readonly SettingRow<string[]> WebsiteDomains = new(S3, "website_domains", DomainList("web.example.com"))
    { Default = [], Help = "Domains below which each bucket is a website." };

    public static readonly SettingRow<string[]> CorsOrigins = new(S3, "cors_origins", Origins)
    {
        Variables = ["S3D_CORS_ORIGINS", "MINIO_API_CORS_ALLOW_ORIGIN"],
        Default = [],
        DefaultText = "all, or none with a cluster file",
        Help = "The origins of web pages that may use buckets without CORS rules. In a variable, off means none.",
    };

    public static readonly SettingRow<IPNetwork[]> TrustedProxies = new(S3, "trusted_proxies", Proxies)
    { Default = [], Help = "The addresses and CIDR ranges of proxies whose X-Forwarded headers are believed." };

    public static readonly SettingRow<bool> AnyBucketRegion = new(S3, "any_bucket_region", Switch)
    {
        DefaultText = "true, unless a region, strict_region or a cluster file is given",
        Help = "Lets a new bucket name any region.",
    };

    public static readonly SettingRow<bool> StrictRegion = new(S3, "strict_region", Switch)
    { Help = "Rejects requests that are signed for another region." };

    public static readonly SettingRow<string[]> RevokedRootKeys = new(S3, "revoked_root_keys", List)
    {
        Default = [],
        Guard = "[s3] revoked_root_keys",
        Help = "The IDs of additional root keys from a cluster file to refuse. Their accounts stay.",
    };

    public static readonly SettingRow<bool> CustomerKeysOverHttp = new(S3, "customer_keys_over_http", Switch)
    { Help = "Accepts SSE-C keys over plain HTTP. Behind a proxy, trusted_proxies is safer." };

    public static readonly SettingRow<DiskReserve?> DiskReserve = new(S3, "disk_reserve", Reserve)
    {
        Variables = ["S3D_DISK_RESERVE"],
        Level = Feature.DiskReserve,
        Help = "The space that uploads leave free on each file system, such as 20GiB or 2%.",
    };

    public static readonly SettingRow<int> CopiesUpToKib = new(S3, "copies_up_to_kib", Number(0, 1024))
    {
        Default = UploadLimits.CopiesBytesDefault >> 10,
        Help = "Objects up to this size are stored as whole copies instead of erasure-coded shards.",
    };

    public static readonly SettingRow<int> InlineUpToKib = new(S3, "inline_up_to_kib", Number(0, InlineSealer.BodyBytesMax >> 10))
    {
        Default = InlineSealer.BodyBytesMax >> 10,
        Level = Feature.InlineSize,
        Help = "Objects up to this size are stored inside the metadata.",
    };

    public static readonly SettingRow<int> LifecycleDaySeconds = new(S3, "lifecycle_day_seconds", Number(1, 86_400))
    { Default = 86_400, Help = "The length of a day, for testing lifecycle rules." };

    // HAProxy checks every two seconds and wants three failures, and Docker kills after ten seconds.
    public static readonly SettingRow<int> StopGraceSeconds = new(
        S3, "stop_grace_seconds", Number(0, 3600, unit: " seconds") with { Flag = FlagKind.Seconds })
    {
        Flag = "--stop-grace SECONDS",
        Default = 6,
        DefaultText = "6, or 0 for a single server",
        Help = "How long a stopping node keeps serving while /_/health/ready returns 503, so that load balancers can react.",
    };

    public static readonly SettingRow<string?> AccessLog = new(S3, "access_log", LogFile)
    { Flag = "--access-log FILE", Help = "Writes one JSON line per request to this file, or to stdout. The value off ends it." };

    public static readonly SettingRow<string?> AuditLog = new(S3, "audit_log", LogFile)
    { Flag = "--audit-log FILE", Help = "Like the access log, but only for changes, deletions and denied requests." };

    public static readonly SettingRow<int?> SlowRequestMs = new(
        S3, "slow_request_ms", Optional(Number(0, 86_400_000)) with { Flag = FlagKind.Duration })
    {
        Flag = "--slow-request TIME",
        Help = "Logs each request that takes at least this long, with the time of each phase. The flag takes a unit, like 500ms.",
    };

    public static readonly SettingRow<string?> MetricsBind = new(Metrics, "bind", ListenHost)
    { DefaultText = "loopback", Help = "The address on which the node serves Prometheus metrics." };

    public static readonly SettingRow<int> MetricsPort = new(Metrics, "port", Port) { Default = 9464, Help = "Their port." };

    public static readonly SettingRow<string?> MetricsToken = new(Metrics, "token", HeaderValue("token"))
    { IsSecret = true, Help = "A bearer token that scrapes must send." };

    public static readonly SettingRow<int> MetricsBuckets = new(Metrics, "buckets", Number(0, 1000))
    { Help = "How many of the largest buckets get their own metrics, which reveal their names." };

    public static readonly SettingRow<string> BackupRepository = new(
        Backup, "repository", new SettingType<string>("directory or URL", BackupTable.RepositoryOf) { Path = PathKind.File })
    {
        IfMissing = "add a directory, or repository = \"s3://BUCKET/PREFIX\"",
        Help = "A directory that all hosts have mounted, or s3://BUCKET/PREFIX.",
    };

    public static readonly SettingRow<TimeSpan> BackupEvery = new(Backup, "every", new("1m to 31d", BackupTable.EveryOf))
    { Default = TimeSpan.FromDays(1), Help = "The time between two backups." };

    public static readonly SettingRow<TimeOnly> BackupAt = new(Backup, "at", new("HH:MM", BackupTable.AtOf))
    { Help = "A time of day in UTC at which a backup is due." };

    public static readonly SettingRow<int>
        KeepLast = Keep("keep_last", "The prune after each backup keeps this many of the newest snapshots."),
        KeepDaily = Keep("keep_daily", "It also keeps one snapshot for this many days. Only days with a snapshot count."),
        KeepWeekly = Keep("keep_weekly", "The same for weeks."),
        KeepMonthly = Keep("keep_monthly", "The same for months.");

    public static readonly SettingRow<string?>
        BackupEndpoint = new(Backup, "endpoint", Optional(Text))
        { Help = "The S3 store of a repository in a bucket. It must use HTTPS, except on loopback." },
        BackupRegion = new(Backup, "region", Optional(Text)) { Help = "The region of that bucket." },
        BackupKeyId = new(Backup, "access_key_id", Optional(Text)) { Help = "The access key for that bucket." },
        BackupSecretFile = new(Backup, "secret_file", SettingTypes.File) { Help = "Has the secret of that key." },
        BackupCa = new(Backup, "ca", SettingTypes.File) { Help = "The CA of that store (PEM)." };

    public static readonly SettingRow<Uri> VaultAddress = new(Vault, "address", new("URL", ServiceTables.VaultAddressOf))
    {
        IfMissing = "add address = \"https://vault.example.com:8200\"",
        Help = "The Vault or OpenBao server. It must use HTTPS, except on loopback.",
    };

    public static readonly SettingRow<string> VaultMount = new(Vault, "mount", new("text", ServiceTables.VaultMountOf))
    { Default = "transit", Help = "The path of the transit engine." };

    public static readonly SettingRow<string?>
        VaultTokenFile = new(Vault, "token_file", SettingTypes.File)
        {
            IfMissing = "add the file with the token, relative to the cluster file",
            Help = "Has the token. It is read for each call, so that an agent can replace it.",
        },
        VaultCa = new(Vault, "ca", SettingTypes.File) { Help = "The CA of the server (PEM)." },
        VaultNamespace = new(Vault, "namespace", HeaderValue("namespace")) { Help = "The namespace of the engine." };

    public static readonly SettingRow<Uri[]> NatsBrokers = new(Nats, "url", new("URLs", ServiceTables.BrokersOf))
    { IfMissing = "add url = \"nats://broker.example.com:4222\"", Help = "The brokers, separated by commas." };

    public static readonly SettingRow<string>
        NatsKeyId = new(Nats, "access_key_id", Text)
        { IfMissing = "add the access key of the user that the requests run as", Help = "The key that the requests run as." },
        NatsPrefix = new(Nats, "prefix", ServiceTables.Subject("prefix")) { Default = "s3", Help = "The start of each subject." },
        NatsQueue = new(Nats, "queue", ServiceTables.Subject("queue")) { Default = "predastore", Help = "The queue group." };

    public static readonly SettingRow<string?>
        NatsUser = new(Nats, "user", Optional(Text)) { Help = "The user at the brokers." },
        NatsSecretFile = new(Nats, "secret_file", NodeFile) { Help = "Has the password of that user, or else a token." },
        NatsCa = new(Nats, "ca", NodeFile) { Help = "The CA of the brokers (PEM)." },
        NatsCredsFile = new(Nats, "creds_file", NodeFile) { Help = "A .creds file, with the JWT and the seed of a user." },
        NatsNKeyFile = new(Nats, "nkey_file", NodeFile) { Help = "Has the NKey seed of a user." },
        NatsClientCert = new(Nats, "client_cert", NodeFile) { Help = "The certificate that the node shows the brokers (PEM)." },
        NatsClientKey = new(Nats, "client_key", NodeFile) { Help = "The private key of that certificate (PEM)." };

    public static readonly SettingRow<TransportChoice> TransportKind = new(Transport, "kind", SettingTypes.TransportKind)
    { Help = "How shards travel between nodes. With quic, a node needs that library to start. With tls, it uses no UDP." };

    public static readonly SettingRow<int?> PlainReadsPort = new(Transport, "plain_reads_port", Optional(Port))
    { Help = "Turns on plain reads, on this TCP port of every node." };

    public static readonly SettingRow<string[]> MasterKeyFiles = new(Local, KeyFiles)
    {
        Flag = "--encryption-key-file FILE",
        Variables = [KeyFileVariable],
        Default = [],
        Help = "The master key file: 32 bytes for each key, mode 0600. Repeat the flag for several files.",
    };

    public static readonly SettingRow<HostPort?> MetricsListen = new(Local, new("address", MetricsAddress.Parse))
    {
        Flag = "--metrics ADDRESS",
        Variables = ["S3D_METRICS"],
        Help = "Where the node serves Prometheus metrics, in place of [metrics] bind and port: PORT, ADDRESS:PORT or off.",
    };

    public static readonly SettingRow<LogLevel> MinimumLogLevel = new(Local, Severity)
    {
        Flag = "--log-level LEVEL",
        Default = LogLevel.Information,
        DefaultText = "Information, or Warning for 's3d server' and the built-in cluster",
        Help = "The minimum log level: Trace, Debug, Information, Warning or Error.",
    };

    public static readonly SettingRow<NamedBucket[]> Buckets = new(
        Local, List.Then((words, given) => Array.ConvertAll(words, word => NamedBucket.Parse(word, given))))
    {
        Variables = ["S3D_BUCKETS", "MINIO_DEFAULT_BUCKETS"],
        Default = [],
        Help = "Buckets to create, as in logs,photos:download. The suffixes download, upload and public give everyone access.",
    };

    // A start never opens what an administrator has closed, so there is no other value.
    public static readonly SettingRow<bool> IgnoresPublicAcls = new(Local, new("ignore", given => given.Text == "ignore"
        ? true
        : throw given.Wrong("set it to ignore, or leave it unset; 's3d admin public-access set --acls honour' switches it off")))
    { Variables = ["S3D_PUBLIC_ACLS"], Help = "Makes all buckets ignore public ACLs." };

    public static readonly SettingRow<bool> RootAccess = new(Local, Switch with { Name = "on or off" })
    {
        Variables = ["S3D_ROOT_ACCESS", "MINIO_API_ROOT_ACCESS"],
        Default = true,
        DefaultText = "on",
        Help = "With off, the node refuses the root key, its sessions, and the other access keys of the root user. Add an "
            + "administrator first.",
    };

    // Older releases started with any value, so a wrong one gives only a warning.
    public static readonly SettingRow<bool?> Compression = new(Local, new("on or off", given => given.Switch))
    {
        Variables = ["S3D_COMPRESSION", "MINIO_COMPRESSION_ENABLE", "MINIO_COMPRESS_ENABLE", "MINIO_COMPRESS"],
        Help = "Sets the default for compression at every start.",
    };

    public static readonly SettingRow<bool> DirectWrites = new(
        Local, Choice<bool>("on", "off", word => word is "on" or "off" ? word is "on" : null))
    {
        Variables = ["S3D_DIRECT_WRITES"],
        Default = true,
        DefaultText = "on",
        Help = "With off, large shards are written through the page cache instead of with O_DIRECT.",
    };

    public static readonly SettingRow<TlsEngine?> Engine = new(
        Local, Choice("auto", "dotnet", TlsEngines.Parse).Then((engine, _) => (TlsEngine?)engine))
    {
        Variables = [TlsEngines.Variable],
        DefaultText = "auto",
        Help = "With dotnet, TLS runs in .NET even where the node could call OpenSSL directly.",
    };

    public static readonly SettingRow<string?> HoconFile = new(Local, SettingTypes.File)
    { Variables = ["S3D_HOCON"], Help = "Overrides the rates and timeouts of background work." };

    public static readonly SettingRow<string?>
        MetricsCollector = Collector("METRICS"), MetricsExporter = Exporter("METRICS"),
        TraceCollector = Collector("TRACES"), TraceExporter = Exporter("TRACES");

    public static readonly SettingRow<bool> NewReplica = new(Local, Switch)
    {
        Flag = "--new-replica",
        IsForOneStart = true,
        Help = "Create a metadata replica in an empty directory even if its drive seems to be unmounted. "
            + "Below feature level 5, a lost replica always needs this flag, and then 's3d admin replica replace'.",
    };

    public static readonly SettingRow<uint[]> NewDisks = new(Local, Ids)
    {
        Flag = "--new-disk DISK",
        Default = [],
        IsForOneStart = true,
        Help = "Accept an empty directory as the replacement of this lost disk, even if nothing is mounted there. The cluster "
            + "heals it from the other disks. Only needed if the directory looks like a bare mount point, or if more disks are "
            + "new than parity can rebuild. Give its ID, its name or its directory, and repeat the flag for several disks.",
    };

    public static readonly SettingRow<bool> AcceptsOlderMetadata = new(Local, Switch)
    {
        Flag = "--accept-older-metadata",
        IsForOneStart = true,
        Help = "Start even though the metadata is older than the data on the disks. Later changes are then missing, their "
            + "shards are kept, and background jobs are paused as after a restore.",
    };

    public static readonly SettingRow<bool> AllowsRewindOverride = new(Local, Switch)
    {
        Flag = RewindLockGuard.Flag,
        Help = "Let administrators override rewind locks through this node. No lock stops a stolen root key while it is set.",
    };

    public static IEnumerable<SettingRow> All => Tables.Append(Local).SelectMany(group => group.Rows);

    /// <summary>The keys that name a file which every node reads.</summary>
    public static IEnumerable<SettingRow> FileKeys => Tables.SelectMany(table => table.Rows)
        .Where(row => row.Type.Path is PathKind.File or PathKind.NodeFile && row != BackupRepository);

    private static SettingRow<int> Keep(string key, string help)
        => new(Backup, key, Number(1, 10_000)) { DefaultText = "without any of the four, all are kept", Help = help };

    private static SettingRow<string?> Collector(string signal) => new(Local, Optional(Text))
    {
        Variables = [$"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT"],
        Help = $"The OpenTelemetry collector that gets {signal.ToLowerInvariant()}.",
    };

    private static SettingRow<string?> Exporter(string signal) => new(Local, Optional(Text))
    { Variables = [$"OTEL_{signal}_EXPORTER"], Help = $"With none, no collector gets {signal.ToLowerInvariant()}." };

    private static void CheckS3(SettingValues s3)
    {
        (int port, int? plain, int? console) = (s3.Of(HttpsPort), s3.Of(PlainPort), s3.Of(ConsolePort));
        if (plain == port)
            throw s3.Wrong(PlainPort, $"plain_port and port are both {port}; plain HTTP needs a port of its own");
        if (console is not null && (console == port || console == plain))
            throw s3.Wrong(ConsolePort, $"console_port is {console}, and S3 uses that port; the console needs a port of its own");
        if (s3.Of(Domains).Intersect(s3.Of(WebsiteDomains)).FirstOrDefault() is { } both)
        {
            throw s3.Wrong(
                WebsiteDomains, $"\"{both}\" is also in domains; website hosting needs its own domain, like \"web.example.com\"");
        }

        if (s3.Has(Cert) != s3.Has(CertKey))
            throw s3.Wrong(s3.Has(Cert) ? Cert : CertKey, "the S3 certificate needs both cert and key; add the other one");
        if (s3.Of(AnyBucketRegion) && s3.Of(StrictRegion))
        {
            throw s3.Wrong(
                AnyBucketRegion,
                "strict_region would reject requests to buckets in other regions; remove one of the two settings");
        }
    }
}
