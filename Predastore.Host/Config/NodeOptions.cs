using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Server;
using Predastore.Shards.Transport;

namespace Predastore.Host.Config;

/// <summary>
/// Everything one node needs to start: cluster file, flags and defaults resolved, all paths absolute. Made by
/// <see cref="NodeOptionsResolver"/>.
/// </summary>
public sealed record NodeOptions
{
    /// <summary>What <c>s3d server</c> keeps in each of its folders. No bucket can have this name.</summary>
    public const string StoreFolder = "_predastore";

    /// <summary>Longest <see cref="StopGrace"/>.</summary>
    public const int StopGraceSecondsMax = 3600;

    /// <summary>The default: HAProxy looks every two seconds and wants three bad answers, and Docker kills after ten seconds.</summary>
    public static readonly TimeSpan DefaultStopGrace = TimeSpan.FromSeconds(6);

    public required ClusterFile Cluster { get; init; }

    /// <summary>The node number.</summary>
    public required uint Node { get; init; }

    /// <summary>The node's own folder, <c>BASE/node-N</c>: relative paths of the cluster file are below it.</summary>
    public required string NodeFolder { get; init; }

    /// <summary>The metadata replica, or null for a node without <c>[[db]]</c>.</summary>
    public required DbOptions? Db { get; init; }

    /// <summary>The node's disks by storage id; empty for a node without <c>[[storage]]</c>.</summary>
    public required IReadOnlyList<StorageOptions> Storages { get; init; }

    /// <summary>Where the S3 door listens with HTTPS; null for nowhere. The host may be a wildcard.</summary>
    public required HostPort? S3 { get; init; }

    /// <summary>Where the S3 door listens without TLS; null for nowhere.</summary>
    public required HostPort? S3Plain { get; init; }

    /// <summary>Where the web console listens; null for none.</summary>
    public HostPort? Console { get; init; }

    /// <summary>True if the console speaks plain HTTP.</summary>
    public bool IsConsolePlain { get; init; }

    /// <summary>Where clients go first: the plain port if the console is plain as well, else that of HTTPS.</summary>
    public (string Scheme, HostPort Address) Door => (IsConsolePlain || S3 is null) && S3Plain is { } plain ? ("http", plain) : ("https", S3!);

    /// <summary>The certificate that clients see, with absolute paths; null if they see the node's own.</summary>
    public CertificateFiles? Certificate { get; init; }

    /// <summary>The broker whose requests the node answers, with absolute paths; null for none.</summary>
    public NatsTable? Nats { get; init; }

    /// <summary>Where the others dial this node's control plane.</summary>
    public required HostPort Control { get; init; }

    /// <summary>Address the control plane listens on; may be a wildcard.</summary>
    public required string ControlBind { get; init; }

    /// <summary>Where the others dial this node's data plane.</summary>
    public required HostPort Data { get; init; }

    /// <summary>Address the data plane listens on; may be a wildcard.</summary>
    public required string DataBind { get; init; }

    /// <summary>Null for a node of <c>s3d server</c>, which needs no certificate files.</summary>
    public required TlsFiles? Tls { get; init; }

    /// <summary>Every running node has one. It is null only while a start is being planned.</summary>
    public IMembership? Membership { get; init; }

    /// <summary>Keeps the ports of clients open during a restart within the process.</summary>
    public ReservedPorts? ReservedPorts { get; init; }

    /// <summary>Master key files: the first seals, all open.</summary>
    public required IReadOnlyList<string> MasterKeyFiles { get; init; }

    public required TransportChoice Transport { get; init; }

    /// <summary>The port for sealed fragments without a second encryption; null for none.</summary>
    public int? PlainReadsPort { get; init; }

    /// <summary>True when all nodes of the cluster file run in this process, and the in-process transport joins them.</summary>
    public required bool AllInProcess { get; init; }

    /// <summary>The least severe log line that is written.</summary>
    public LogLevel LogLevel { get; init; } = LogLevel.Information;

    /// <summary>True if the node's metadata replica was lost and an empty folder stands for a new one.</summary>
    public bool NewReplica { get; init; }

    /// <summary>True to start although the metadata is older than the disks. It then counts as restored.</summary>
    public bool AcceptsOlderMetadata { get; init; }

    /// <summary>True if administrators may override a rewind lock through this node. Only the command line sets it.</summary>
    public bool AllowsRewindOverride { get; init; }

    /// <summary>Storage ids whose disks were lost and have empty ones in their place.</summary>
    public IReadOnlyCollection<uint> NewDisks { get; init; } = [];

    /// <inheritdoc cref="ClusterNodeSettings.FencedDisks"/>
    public IReadOnlyDictionary<uint, string> FencedDisks { get; init; } = new Dictionary<uint, string>();

    /// <summary>
    /// How long a node that stops goes on as before while <c>/_/health/ready</c> answers 503, so that load balancers send no more requests.
    /// Where nobody asks for that there is nothing to wait for.
    /// </summary>
    public TimeSpan StopGrace { get; init; } = DefaultStopGrace;

    /// <summary>Who gets the node's metrics.</summary>
    public MetricsOptions Metrics { get; init; } = MetricsOptions.None;

    /// <summary>Where requests are logged: an absolute path or <see cref="Http.Logs.AccessLog.StandardOutput"/>; null for nowhere.</summary>
    public string? AccessLog { get; init; }

    /// <summary>As <see cref="AccessLog"/>, for changes, deletions and denials.</summary>
    public string? AuditLog { get; init; }

    /// <summary>Requests that take this long are logged with their phases.</summary>
    public TimeSpan? SlowRequest { get; init; }

    /// <summary>True to send slow requests to the collector that the <c>OTEL_*</c> variables name.</summary>
    public bool PushesTraces { get; init; }

    /// <summary>Has keys for SSE-KMS, with absolute paths; null for none.</summary>
    public VaultTable? Vault { get; init; }

    /// <summary>A file laid over <c>hocon/</c>; null for none.</summary>
    public string? HoconFile { get; init; }

    /// <summary>False to write all shards through the page cache.</summary>
    public bool DirectWrites { get; init; } = true;

    /// <summary>What runs TLS for clients and for shard transfers.</summary>
    public TlsEngine TlsEngine { get; init; } = TlsEngines.Default;

    /// <summary>Finds more buckets to create while the node runs; null if only the cluster file has some.</summary>
    public Func<IEnumerable<BucketEntry>>? FindBuckets { get; init; }

    /// <summary>The MinIO volume of <c>s3d server</c>; null for none.</summary>
    public VolumeImportOptions? MinioImport { get; init; }

    /// <summary>True to switch on the store-wide setting for public ACLs before the node is ready.</summary>
    public bool IgnoresPublicAcls { get; init; }

    /// <summary>Null leaves the stored LDAP configuration as it is.</summary>
    public LdapEnvironment? Ldap { get; init; }

    /// <summary>The variables for <see cref="Compression"/>. The first that is set wins.</summary>
    public static string[] CompressionVariables
        => ["S3D_COMPRESSION", "MINIO_COMPRESSION_ENABLE", "MINIO_COMPRESS_ENABLE", "MINIO_COMPRESS"];

    /// <summary>Null leaves the stored compression default as it is.</summary>
    internal Given? Compression { get; init; }

    /// <summary>Makes the job that looks after the files of <c>s3d server</c>; null for a node of a cluster.</summary>
    public Func<ClusterNode, Job>? StoreJob { get; init; }

    /// <summary>The folder of the disk that has the metadata too, in a store that <c>s3d server</c> has made; else null.</summary>
    public string? DiskOfDb => Storages.Select(storage => storage.Folder).FirstOrDefault(
        disk => Path.GetDirectoryName(disk) is { } own && Path.GetFileName(own) == StoreFolder
            && Db is not null && LocalPaths.IsWithin(Db.Folder, own));

    /// <summary>True for a cluster on loopback: it uses the quick cluster timings; production uses calmer ones.</summary>
    public bool IsDevelopment => !Cluster.IsAlone && HostAddress.IsLoopback(Control.Host);

    /// <summary>The timings of this node. More than eight nodes on one machine slow each other too much for the short ones.</summary>
    public TimingProfile Timing => Cluster.IsAlone ? TimingProfile.Alone
        : IsDevelopment && Cluster.Nodes.Count <= 8 ? TimingProfile.Development : TimingProfile.Production;
}

/// <summary>A metadata replica and its folder.</summary>
public sealed record DbOptions(DbEntry Entry, string Folder);

/// <summary>A disk and its folder.</summary>
public sealed record StorageOptions(StorageEntry Entry, string Folder);

/// <summary>PEM files of a node, absolute paths. The one certificate serves S3, control and data plane.</summary>
/// <param name="CaFile">The cluster CA; the only authority that peers are checked against.</param>
public sealed record TlsFiles(string CaFile, string CertFile, string KeyFile);
