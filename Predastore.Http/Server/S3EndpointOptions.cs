using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Objects;
using Predastore.Actors.Tracing;
using Predastore.Actors.Transfers;
using Predastore.Http.Admin;
using Predastore.Http.Console;
using Predastore.Http.Identity.Vault;
using Predastore.Http.Logs;
using Predastore.Http.Replication;
using Predastore.Http.Requests;
using Predastore.Http.Sites;
using Predastore.Shards.Metrics;
using Predastore.Shards.Transport;

namespace Predastore.Http.Server;

/// <summary>What the server of a gate is made from.</summary>
public sealed record S3EndpointOptions : GateOptions
{
    /// <summary>Where HTTPS listens; null for nowhere.</summary>
    public required IPEndPoint? Endpoint { get; init; }

    /// <summary>Where plain HTTP listens; null for nowhere.</summary>
    public IPEndPoint? Plain { get; init; }

    /// <summary>Certificate of HTTPS, with its key. <see cref="CertificateFor"/> replaces it.</summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>What runs TLS.</summary>
    public TlsEngine TlsEngine { get; init; } = TlsEngines.Default;

    /// <summary>The proxies whose <c>X-Forwarded-For</c> and <c>X-Forwarded-Proto</c> count.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>The certificate for a handshake that begins now, by the name or address that the client has dialled.</summary>
    public Func<string, SslStreamCertificateContext>? CertificateFor { get; init; }

    /// <summary>Gives the CA that clients need, as PEM; null if the authority is not this cluster's own.</summary>
    public Func<string>? Authority { get; init; }

    /// <summary>The address of S3 in links of the console; null for the host of the browser with the port of S3.</summary>
    public Uri? PublicUrl { get; init; }

    /// <summary>True if the console speaks plain HTTP, and links to the plain port.</summary>
    public bool IsConsolePlain { get; init; }

    /// <summary>True if no other node could serve the clients. A stop then does not wait for their next request.</summary>
    public bool IsAlone { get; init; }

    /// <summary>Keeps the ports of clients open during a restart within the process.</summary>
    public ReservedPorts? ReservedPorts { get; init; }

    /// <summary>Where the web console listens; null for none.</summary>
    public IPEndPoint? Console { get; init; }

    /// <summary>Keeps the last requests for the web console.</summary>
    public LiveTraffic Traffic { get; init; } = new(TimeProvider.System);

    /// <summary>Counts the requests for the history of figures; null for no counts.</summary>
    public RequestCounts? Counts { get; init; }

    /// <summary>Domains under which <c>bucket.domain</c> names a bucket, longest first.</summary>
    public IReadOnlyList<string> Domains { get; init; } = [];

    /// <summary>Domains under which <c>bucket.domain</c> is the website of a bucket, longest first.</summary>
    public IReadOnlyList<string> WebsiteDomains { get; init; } = [];

    public required INodeHealth Health { get; init; }

    /// <summary>Makes what <c>/_/admin/</c> serves.</summary>
    public Func<Gate, AdminActions> Admin { get; init; } = _ => AdminActions.None;

    /// <summary>
    /// False if this node has something besides its disks and its replica that the cluster cannot do without now.
    /// </summary>
    public Func<CancellationToken, Task<bool>>? MayStop { get; init; }

    /// <summary>The store for replication; null for a gate that neither sends nor takes any.</summary>
    public IReplicationStore? LinkStore { get; init; }

    /// <summary>The nodes that share the sending of replicas; null if this node sends all of them.</summary>
    public ITransferNodes? Transfers { get; init; }

    /// <summary>Null for a gate that knows no second site.</summary>
    public SiteOptions? Site { get; init; }

    /// <summary>For tests of the link door: it answers in place of <see cref="Site"/>, and may stall or read a body.</summary>
    internal ReplicationHandler? SiteCalls { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    public S3Limits Limits { get; init; } = new();

    /// <summary>Gets a line for each request; null for none. Stays the caller's.</summary>
    public AccessLog? AccessLog { get; init; }

    /// <summary>Gets changes, deletions and denials; null for no audit log.</summary>
    public AuditLog? AuditLog { get; init; }

    /// <summary>Traces requests while somebody wants that; null for never.</summary>
    public Tracer? Tracer { get; init; }

    /// <summary>Has keys for SSE-KMS besides the cluster's own; null for none.</summary>
    public VaultSettings? Vault { get; init; }

    /// <summary>Age at which lines of access logs of buckets are written to their target buckets.</summary>
    public TimeSpan LogsDeliverAfter { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Runs the background work; null where no node shows its faults.</summary>
    public BackgroundJobs? Jobs { get; init; }

    /// <summary>Makes the gate's meter.</summary>
    public NodeMeters Meters { get; init; } = new();
}
