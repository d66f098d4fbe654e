using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Http.Admin.Rewind;

namespace Predastore.Host.Commands;

/// <summary>The flags that describe a node, shared by running it and by checking it.</summary>
internal sealed class NodeFlagOptions
{
    public Option<string?> Config { get; } = new("--config", "-c")
    {
        Description = "The cluster file (TOML). Without it, s3d runs a built-in demo cluster of three nodes in this process.",
        HelpName = "FILE",
    };

    private readonly Option<uint?> _node = new("--node")
    {
        Description = "The node to run. Without it, this process runs all nodes of the cluster file, which must have loopback addresses.",
        HelpName = "N",
    };

    private readonly Option<string?> _host = new("--host")
    {
        Description = "The address that S3 listens on. Overrides [s3] bind and the node's own host.",
        HelpName = "ADDRESS",
    };

    private readonly Option<int?> _port = new("--port")
    {
        Description = "The HTTPS port of S3. Overrides [s3] port.",
        HelpName = "PORT",
    };

    public Option<string?> BasePath { get; } = new("--base-path")
    {
        Description = "The data directory. Node N uses DIR/node-N, so the nodes of one machine can share it. Relative paths in the cluster file are resolved against it.",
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
        Description = $"The master key file: 32 bytes, mode 0600. During a key rotation, the file may hold several keys, or the option may be repeated. Default: ${NodeOptionsResolver.KeyFileVariable}.",
        HelpName = "FILE",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _newReplica = new("--new-replica")
    {
        Description = "Create a metadata replica in an empty directory even if its drive seems to be unmounted. "
            + "Below feature level 5, a lost replica always needs this flag, and then 's3d admin replica replace'.",
    };

    private readonly Option<uint[]> _newDisks = new("--new-disk")
    {
        Description = "Accept an empty directory as the replacement of this lost disk, even if nothing is mounted there. The cluster heals it from the other disks. "
            + "Only needed if the directory looks like a bare mount point, or if more disks are new than parity can rebuild. "
            + "Repeat it for several disks.",
        HelpName = "ID",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _olderMetadata = new("--accept-older-metadata")
    {
        Description = "Start even though the metadata is older than the data on the disks. Later changes are then missing, their shards "
            + "are kept, and background jobs are paused as after a restore.",
    };

    private readonly Option<bool> _rewindOverride = CommonOptions.Switch(
        RewindLockGuard.Flag,
        "Let administrators override rewind locks through this node. No lock stops a stolen root key while it is set.");

    private readonly Option<int?> _stopGrace = new("--stop-grace")
    {
        Description = "How long a stopping node keeps serving requests while /_/health/ready returns 503, so that load balancers can react. Default: "
            + $"{NodeOptions.DefaultStopGrace.TotalSeconds:0}. Overrides [s3] stop_grace_seconds.",
        HelpName = "SECONDS",
        CustomParser = result => DurationOption.Seconds<int>(result),
    };

    private readonly Option<string?> _metrics = new("--metrics")
    {
        Description = $"Where the node serves Prometheus metrics: PORT, ADDRESS:PORT or off. Overrides ${MetricsAddress.Variable} and [metrics].",
        HelpName = "ADDRESS",
    };

    private readonly Option<string?> _accessLog = new("--access-log")
    {
        Description = "Write one JSON line per request to this file. The values stdout and off are also accepted. Overrides [s3] access_log.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _auditLog = new("--audit-log")
    {
        Description = "Write one JSON line per change, deletion and denied request to this file. The values stdout and off are also accepted. Overrides [s3] audit_log.",
        HelpName = "FILE",
    };

    private readonly Option<TimeSpan?> _slowRequest = DurationOption.Create(
        "--slow-request", "Log each request that takes at least this long, like 500ms, with the time of each phase. Overrides [s3] slow_request_ms.");

    private readonly Option<LogLevel?> _logLevel = new("--log-level")
    {
        Description = "The minimum log level: Trace, Debug, Information, Warning or Error. Default: Information, or Warning for 's3d server' and the built-in cluster.",
        HelpName = "LEVEL",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(Config);
        command.Options.Add(_node);
        command.Options.Add(_host);
        command.Options.Add(_port);
        command.Options.Add(BasePath);
        AddTlsTo(command);
        command.Options.Add(Keys);
        AddCommonTo(command);
    }

    public void AddTlsTo(Command command)
    {
        command.Options.Add(_tlsKey);
        command.Options.Add(_tlsCert);
        command.Options.Add(_tlsCa);
    }

    /// <summary>Adds the flags that <c>s3d server</c> has as well.</summary>
    public void AddCommonTo(Command command)
    {
        command.Options.Add(_newReplica);
        command.Options.Add(_newDisks);
        command.Options.Add(_olderMetadata);
        command.Options.Add(_rewindOverride);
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
    };

    /// <summary>Reads the flags of <see cref="AddCommonTo"/>.</summary>
    public NodeFlags ReadCommon(ParseResult result) => new()
    {
        NewReplica = result.GetValue(_newReplica),
        NewDisks = result.GetValue(_newDisks) ?? [],
        AcceptsOlderMetadata = result.GetValue(_olderMetadata),
        AllowsRewindOverride = result.GetValue(_rewindOverride),
        StopGraceSeconds = result.GetValue(_stopGrace),
        Metrics = result.GetValue(_metrics),
        AccessLog = result.GetValue(_accessLog),
        AuditLog = result.GetValue(_auditLog),
        SlowRequest = result.GetValue(_slowRequest),
        LogLevel = result.GetValue(_logLevel),
    };
}
