using System.Net;
using Predastore.Shards.Disk;

namespace Predastore.Host.Config;

/// <summary><c>[rs]</c>: Reed-Solomon geometry of new objects, K data and M parity shards, K+M at most <see cref="ShardsMax"/>.</summary>
public sealed record RsTable(int Data, int Parity, int Line)
{
    /// <summary>Shards a stripe may have.</summary>
    public const int ShardsMax = 32;

    public int Shards => Data + Parity;
}

/// <summary><c>[[db]]</c>: node <see cref="Node"/> (its <c>id</c>) has a metadata replica, reached at <see cref="Address"/>.</summary>
/// <param name="Path">Absolute, or relative to the node's folder.</param>
/// <param name="DataPort">Port of the data plane of a node without <c>[[storage]]</c>; null where the disks' entries name it.</param>
/// <param name="Line">1-based line of the entry.</param>
public sealed record DbEntry(uint Node, HostPort Address, string Path, int? DataPort, int Line)
{
    /// <summary>False to keep no copies of the replica on the node's disks.</summary>
    public bool CopiesOnDisks { get; init; } = true;
}

/// <summary><c>[[storage]]</c>: one disk. Entries of one node share one address: one listener serves them all.</summary>
/// <param name="Id">The storage id, unique in the cluster for ever.</param>
/// <param name="Node">The node that has the disk; the storage id where the file does not say.</param>
/// <param name="Address">Where the node's data plane is dialled (UDP for QUIC and TCP for TLS, same number).</param>
/// <param name="Path">Absolute, or relative to the node's folder.</param>
/// <param name="Weight">Share of the ring relative to the others, 1..1000; configured capacity, never live free space.</param>
/// <param name="Zone">Failure domain above the host; empty where the file does not say.</param>
/// <param name="Line">1-based line of the entry.</param>
public sealed record StorageEntry(uint Id, uint Node, HostPort Address, string Path, int Weight, string Zone, int Line)
{
    /// <summary>A folder for the disk's index, absolute or relative to the node's folder; null if the disk holds it.</summary>
    public string? IndexPath { get; init; }

    /// <summary>The control port of a node without a <c>[[db]]</c> entry; null for <c>[cluster] port</c>.</summary>
    public int? ControlPort { get; init; }
}

/// <summary><c>[[auth]]</c>: one access key of one account.</summary>
/// <param name="AccountId">12 digits, as AWS writes them.</param>
/// <param name="CanonicalId">64 hex digits; derived from the account id where the file does not say.</param>
/// <param name="IsAdmin">True if this key may see the cluster's status and manage it.</param>
public sealed record AuthEntry(
    string AccessKeyId, string SecretAccessKey, string AccountId, string DisplayName, string? Email, string CanonicalId, bool IsAdmin, int Line)
{
    /// <summary>Names the key and never the secret: records print all members, and options end in logs.</summary>
    public override string ToString() => $"AuthEntry {{ {AccessKeyId}, account {AccountId} }}";
}

/// <summary><c>[[bucket]]</c>: a bucket that exists from the cluster's first day.</summary>
/// <param name="AccountId">Its owner; the first <c>[[auth]]</c> account where the file does not say.</param>
/// <param name="Public">True if everybody may read it without credentials.</param>
public sealed record BucketEntry(string Name, string Region, string AccountId, bool Public, int Line)
{
    /// <summary>The policy that it is created with; null for none.</summary>
    public string? Policy { get; init; }
}

/// <summary>PEM files: a certificate with those between it and its CA, and its private key.</summary>
public sealed record CertificateFiles(string Cert, string Key)
{
    /// <summary>Certificates for the names that this one lacks.</summary>
    public IReadOnlyList<CertificateFiles> Others { get; init; } = [];
}

/// <summary><c>[s3]</c>: the public door.</summary>
/// <param name="Bind">Address to listen on; null for the node's own host. May be a wildcard.</param>
/// <param name="Port">HTTPS port.</param>
/// <param name="PlainPort">Plain-HTTP port for loopback and for proxies that end TLS; null for none.</param>
/// <param name="Domains">Domains under which <c>bucket.domain</c> names a bucket.</param>
public sealed record S3Table(string? Bind, int Port, int? PlainPort, IReadOnlyList<string> Domains, int Line)
{
    /// <summary>How long a node that stops goes on serving after it said so to load balancers; null for the default.</summary>
    public int? StopGraceSeconds { get; init; }

    /// <summary>True to refuse requests that are signed for another region.</summary>
    public bool StrictRegion { get; init; }

    /// <summary>HTTPS port of the web console; null for none.</summary>
    public int? ConsolePort { get; init; }

    /// <summary>Domains under which <c>bucket.domain</c> is the website of a bucket.</summary>
    public IReadOnlyList<string> WebsiteDomains { get; init; } = [];

    /// <summary>True to accept encryption keys of clients also over plain HTTP.</summary>
    public bool CustomerKeysOverHttp { get; init; }

    /// <summary>The certificate that clients see, relative to the cluster file; null if they see the node's own.</summary>
    public CertificateFiles? Certificate { get; init; }

    /// <summary>The address of S3 in links that the node makes; null for the one that the node finds itself.</summary>
    public Uri? PublicUrl { get; init; }

    /// <summary>Origins whose pages may use buckets that have no CORS rules.</summary>
    public IReadOnlyList<string> CorsOrigins { get; init; } = [];

    /// <summary>True if the file sets <see cref="CorsOrigins"/>, even to an empty list.</summary>
    public bool HasCorsOrigins { get; init; }

    /// <summary>True to give a new bucket the region that its client names, whichever it is.</summary>
    public bool AnyBucketRegion { get; init; }

    /// <summary>The IDs of <c>[[auth]]</c> entries whose keys are refused. Their accounts stay.</summary>
    public IReadOnlyList<string> RevokedRootKeys { get; init; } = [];

    /// <summary>The proxies whose word on the address and the scheme of a client counts.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>Where requests are logged: a file, absolute or below the node's folder, or "stdout"; null for nowhere.</summary>
    public string? AccessLog { get; init; }

    /// <summary>As <see cref="AccessLog"/>, for changes, deletions and denials.</summary>
    public string? AuditLog { get; init; }

    /// <summary>Requests that take this long are logged with their phases.</summary>
    public TimeSpan? SlowRequest { get; init; }

    /// <summary>The largest object that this node stores as copies, in KiB; null for the default.</summary>
    public int? CopiesUpToKib { get; init; }

    /// <summary>The largest value of <see cref="CopiesUpToKib"/>.</summary>
    public const int CopiesUpToKibMax = 1024;

    /// <summary>What uploads leave free on each file system; null for the default.</summary>
    public DiskReserve? DiskReserve { get; init; }

    /// <summary>How many seconds a day of lifecycle rules has, to try rules out.</summary>
    public int LifecycleDaySeconds { get; init; } = LifecycleDaySecondsMax;

    /// <summary>A real day.</summary>
    public const int LifecycleDaySecondsMax = 86_400;
}

/// <summary><c>[vault]</c>: a Vault whose transit engine has keys for SSE-KMS.</summary>
/// <param name="Address">URL of the server.</param>
/// <param name="Mount">Path of the transit engine.</param>
/// <param name="TokenFile">File with the token, relative to the cluster file.</param>
/// <param name="Ca">PEM file of its CA, likewise; null for the operating system's trust store.</param>
/// <param name="Namespace">Null for none.</param>
public sealed record VaultTable(Uri Address, string Mount, string TokenFile, string? Ca, string? Namespace);

/// <summary><c>[cluster]</c>: between the nodes.</summary>
/// <param name="Name">A name for people, in logs and status.</param>
/// <param name="Bind">Address the control and data planes listen on; null for the entry's own host. May be a wildcard.</param>
/// <param name="Port">Control-plane port of nodes without a <c>[[db]]</c> entry; null where every node has one.</param>
public sealed record ClusterTable(string Name, string? Bind, int? Port, int Line);

/// <summary><c>[metrics]</c>: where each node shows its numbers to Prometheus.</summary>
/// <param name="Bind">Address to listen on; null for loopback. May be a wildcard.</param>
/// <param name="Token">What a scrape must bring as bearer token; null if everybody may read the numbers.</param>
public sealed record MetricsTable(string? Bind, int Port, string? Token, int Line)
{
    /// <summary>How many of the largest buckets have metrics of their own.</summary>
    public int Buckets { get; init; }

    /// <summary>Names no token: records print all members.</summary>
    public override string ToString() => $"MetricsTable {{ {Bind}:{Port} }}";
}

/// <summary><c>[tls]</c>: PEM files, absolute or relative to the cluster file's folder; each may instead come from a flag.</summary>
public sealed record TlsTable(string? Ca, string? Cert, string? Key);

/// <summary><c>[transport] kind</c>: how shard bytes travel between processes.</summary>
public enum TransportChoice
{
    /// <summary>QUIC where the native library is there, TLS over TCP otherwise and as the fallback.</summary>
    Auto,

    /// <summary>QUIC or no start.</summary>
    Quic,

    /// <summary>TLS 1.3 over TCP only.</summary>
    Tls,
}
