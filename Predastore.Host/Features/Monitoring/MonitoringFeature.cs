using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Console;
using Predastore.Http.Logs;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Monitoring;

/// <summary>The logs of requests, metrics, traces, and the commands that show what the nodes hold and serve.</summary>
internal sealed class MonitoringFeature(NodeContext context) : NodeFeature
{
    private readonly NodePlan _plan = context.Plan;
    private readonly ClusterNode _node = context.Node;
    private readonly LiveTraffic _traffic = new(TimeProvider.System);
    private AccessLog? _accessLog;
    private AuditLog? _auditLog;
    private SlowRequests? _slow;
    private NodeTelemetry? _telemetry;
    private LeaderMetrics? _leader;
    private Meter? _names;

    public static MetricsOptions MetricsOf(NodePlan plan) => new(
        plan.Self.Ports.Metrics?.Address, plan.Of(NodeSetting.MetricsToken),
        plan.Settings.Has(NodeSetting.MetricsCollector) && plan.Of(NodeSetting.MetricsExporter) != "none");

    public static bool PushesTraces(NodePlan plan)
        => plan.Settings.Has(NodeSetting.TraceCollector) && plan.Of(NodeSetting.TraceExporter) != "none";

    public override S3EndpointOptions Configure(S3EndpointOptions gateway)
    {
        _node.Reports.ServeTraffic(_traffic.Report);
        _accessLog = OpenLog(NodeSetting.AccessLog, "access", AccessLog.Open);
        _auditLog = OpenLog(NodeSetting.AuditLog, "audit", AuditLog.Open);
        if (_auditLog is { } audit)
            _node.Store.Audit.WriteAsync = done => VersionAuditLines.WriteAsync(audit, done, TimeProvider.System.GetUtcNow());
        if (_plan.Of(NodeSetting.SlowRequestMs) is int limitMs)
        {
            _slow = new SlowRequests(_plan.Node, PushesTraces(_plan), context.Loggers.CreateLogger<SlowRequests>());
            _node.Traces.Tracer.Listen(TimeSpan.FromMilliseconds(limitMs), _slow.Tell);
        }

        return gateway with { AccessLog = _accessLog, AuditLog = _auditLog, Traffic = _traffic, Tracer = _node.Traces.Tracer };
    }

    public override IEnumerable<AdminAction> Actions(Gate gate) => new ReportAdmin(context.Cluster, _node, _traffic).Actions();

    public override async Task OpenAsync(CancellationToken cancel)
    {
        try
        {
            _telemetry = await NodeTelemetry.StartAsync(_plan.Node, MetricsOf(_plan), context.Meters, context.Loggers, cancel);
        }
        catch (IOException error) when (_plan.Self.Ports.Metrics is { } page)
        {
            throw new StartupException(
                $"cannot listen for metrics on {page.Address}: {error.Message}; choose another address with {page.PortOption}");
        }

        _names = new NameMetrics(context).MakeMeter();
        if (_node.LeaderRows is { } rows)
            _leader = new LeaderMetrics(context.Meters, rows, _plan.Of(NodeSetting.MetricsBuckets), TimeProvider.System);
    }

    public override async ValueTask DisposeAsync()
    {
        _leader?.Dispose();
        _names?.Dispose();
        await (_accessLog?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_auditLog?.DisposeAsync() ?? ValueTask.CompletedTask);
        _slow?.Dispose();
        await (_telemetry?.DisposeAsync() ?? ValueTask.CompletedTask);
        await base.DisposeAsync();
    }

    private T? OpenLog<T>(SettingRow<string?> row, string kind, Func<string, ILogger, BackgroundJobs, T> open)
        where T : class
    {
        try
        {
            return _plan.Of(row) is { } path ? open(path, context.Loggers.CreateLogger<T>(), _node.Jobs) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(
                $"cannot write the {kind} log: {error.Message}; choose another file with {row.FlagNames[0]} or {row.Name}");
        }
    }
}
