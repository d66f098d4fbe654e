using Microsoft.Extensions.Logging;

namespace Predastore.Host.Config;

/// <summary>What the command line says about a node; null where it is silent. Flags win over the cluster file.</summary>
public sealed record NodeFlags
{
    /// <summary>The one node to run; null for all nodes of the file in this process.</summary>
    public uint? Node { get; init; }

    /// <summary>Address S3 listens on.</summary>
    public string? Host { get; init; }

    /// <summary>HTTPS port of S3.</summary>
    public int? Port { get; init; }

    /// <summary>Folder below which each node has its own, <c>node-N</c>.</summary>
    public string? BasePath { get; init; }

    public string? TlsCa { get; init; }

    public string? TlsCert { get; init; }

    public string? TlsKey { get; init; }

    /// <summary>In the order given: the first seals.</summary>
    public IReadOnlyList<string> EncryptionKeyFiles { get; init; } = [];

    /// <summary>The node's metadata replica was lost; an empty folder stands for a new one.</summary>
    public bool NewReplica { get; init; }

    /// <summary>True to start although the metadata is older than the disks. It then counts as restored.</summary>
    public bool AcceptsOlderMetadata { get; init; }

    /// <summary>True if administrators may override a rewind lock through this node. Only the command line sets it.</summary>
    public bool AllowsRewindOverride { get; init; }

    /// <summary>Storage ids whose disks were lost; an empty folder stands for a new one.</summary>
    public IReadOnlyList<uint> NewDisks { get; init; } = [];

    /// <summary>Seconds that a node goes on serving after it has told load balancers that it stops.</summary>
    public int? StopGraceSeconds { get; init; }

    /// <summary>Where the node shows its metrics: a port, an address with a port, or "off".</summary>
    public string? Metrics { get; init; }

    /// <summary>Where requests are logged: a file, "stdout" or "off".</summary>
    public string? AccessLog { get; init; }

    /// <summary>As <see cref="AccessLog"/>, for changes, deletions and denials.</summary>
    public string? AuditLog { get; init; }

    /// <summary>Requests that take this long are logged with their phases.</summary>
    public TimeSpan? SlowRequest { get; init; }

    public LogLevel? LogLevel { get; init; }

    /// <inheritdoc cref="NodeOptions.ReservedPorts"/>
    public Http.Server.ReservedPorts? ReservedPorts { get; init; }

    /// <summary>True if the command line says anything but <c>--base-path</c>, <c>--stop-grace</c>, <c>--metrics</c> and the flags of logs: then a cluster file is needed.</summary>
    public bool NeedFile =>
        Node is not null || Host is not null || Port is not null || TlsCa is not null || TlsCert is not null || TlsKey is not null
        || EncryptionKeyFiles.Count > 0 || NewReplica || NewDisks.Count > 0;
}
