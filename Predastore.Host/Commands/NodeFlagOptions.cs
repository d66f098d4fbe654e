using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;

namespace Predastore.Host.Commands;

/// <summary>The flags that describe a node, shared by running it and by checking it.</summary>
internal sealed class NodeFlagOptions
{
    public Option<string?> Config { get; } = new("--config", "-c")
    {
        Description = "The cluster file (TOML). Without it, s3d runs a built-in cluster of three nodes in this process.",
        HelpName = "FILE",
    };

    private readonly Option<uint?> _node = new("--node")
    {
        Description = "The number of the node that this process runs. Without it, the process runs all nodes of the cluster file, on loopback only.",
        HelpName = "N",
    };

    private readonly Option<string?> _host = new("--host")
    {
        Description = "The address that S3 listens on. It overrides [s3] bind and the node's own host.",
        HelpName = "ADDRESS",
    };

    private readonly Option<int?> _port = new("--port")
    {
        Description = "The HTTPS port of S3. It overrides [s3] port.",
        HelpName = "PORT",
    };

    public Option<string?> BasePath { get; } = new("--base-path")
    {
        Description = "The folder for data. Node N uses DIR/node-N.",
        HelpName = "DIR",
    };

    private readonly Option<string?> _tlsKey = new("--tls-key")
    {
        Description = "The node's private key (PEM). In a TLS path, {node} stands for the node number.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _tlsCert = new("--tls-cert") { Description = "The node's certificate (PEM).", HelpName = "FILE" };

    private readonly Option<string?> _tlsCa = new("--tls-ca") { Description = "The cluster's CA (PEM).", HelpName = "FILE" };

    public Option<string[]> Keys { get; } = new("--encryption-key-file")
    {
        Description = $"The master key file: 32 bytes, mode 0600. Repeat the flag while the cluster changes to a new master key. Without the flag, ${NodeOptionsResolver.KeyFileVariable} names the file.",
        HelpName = "FILE",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _newReplica = new("--new-replica")
    {
        Description = "Accept an empty metadata folder, because the replica in it was lost. The new replica takes part after 's3d admin replica replace'.",
    };

    private readonly Option<uint[]> _newDisks = new("--new-disk")
    {
        Description = "Accept an empty folder for this storage id, because its disk was lost. The other disks fill it. The flag is only needed "
            + "where the folder looks like a bare mount point, or more disks are new than parity can replace. "
            + "Repeat it for several disks.",
        HelpName = "ID",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _olderMetadata = new("--accept-older-metadata")
    {
        Description = "Start although the metadata is older than the disks. The later changes are missing then, their shards "
            + "are kept, and background jobs are paused as after a restore.",
    };

    private readonly Option<int?> _stopGrace = new("--stop-grace")
    {
        Description = "When the node stops: how long it serves on while /_/health/ready already answers 503, for load balancers. Default "
            + $"{NodeOptions.DefaultStopGrace.TotalSeconds:0}; overrides [s3] stop_grace_seconds.",
        HelpName = "SECONDS",
    };

    private readonly Option<string?> _metrics = new("--metrics")
    {
        Description = $"Where Prometheus finds the node's metrics: PORT, ADDRESS:PORT or off. It overrides ${MetricsAddress.Variable} and [metrics].",
        HelpName = "ADDRESS",
    };

    private readonly Option<string?> _accessLog = new("--access-log")
    {
        Description = "Write one line of JSON for each request to this file, to stdout, or nowhere (off). It overrides [s3] access_log.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _auditLog = new("--audit-log")
    {
        Description = "Write one line of JSON for each change, deletion and denial to this file, to stdout, or nowhere (off). It overrides [s3] audit_log.",
        HelpName = "FILE",
    };

    private readonly Option<TimeSpan?> _slowRequest = DurationOption.Create(
        "--slow-request", "Log each request that takes this long, like 500ms, with its phases. It overrides [s3] slow_request_ms.");

    private readonly Option<LogLevel?> _logLevel = new("--log-level")
    {
        Description = "The least severe lines in the log: Trace, Debug, Information, Warning or Error.",
        HelpName = "LEVEL",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(Config);
        command.Options.Add(_node);
        command.Options.Add(_host);
        command.Options.Add(_port);
        command.Options.Add(BasePath);
        command.Options.Add(_tlsKey);
        command.Options.Add(_tlsCert);
        command.Options.Add(_tlsCa);
        command.Options.Add(Keys);
        command.Options.Add(_newReplica);
        AddCommonTo(command);
    }

    /// <summary>Adds the flags that <c>s3d server</c> has as well.</summary>
    public void AddCommonTo(Command command)
    {
        command.Options.Add(_newDisks);
        command.Options.Add(_olderMetadata);
        command.Options.Add(_stopGrace);
        command.Options.Add(_metrics);
        command.Options.Add(_accessLog);
        command.Options.Add(_auditLog);
        command.Options.Add(_slowRequest);
        command.Options.Add(_logLevel);
    }

    public NodeFlags Read(ParseResult result) => ReadCommon(result) with
    {
        Node = result.GetValue(_node),
        Host = result.GetValue(_host),
        Port = result.GetValue(_port),
        BasePath = result.GetValue(BasePath),
        TlsCa = result.GetValue(_tlsCa),
        TlsCert = result.GetValue(_tlsCert),
        TlsKey = result.GetValue(_tlsKey),
        EncryptionKeyFiles = result.GetValue(Keys) ?? [],
        NewReplica = result.GetValue(_newReplica),
    };

    /// <summary>Reads the flags of <see cref="AddCommonTo"/>.</summary>
    public NodeFlags ReadCommon(ParseResult result) => new()
    {
        NewDisks = result.GetValue(_newDisks) ?? [],
        AcceptsOlderMetadata = result.GetValue(_olderMetadata),
        StopGraceSeconds = result.GetValue(_stopGrace),
        Metrics = result.GetValue(_metrics),
        AccessLog = result.GetValue(_accessLog),
        AuditLog = result.GetValue(_auditLog),
        SlowRequest = result.GetValue(_slowRequest),
        LogLevel = result.GetValue(_logLevel),
    };
}
