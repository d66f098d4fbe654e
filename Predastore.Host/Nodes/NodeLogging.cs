using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Predastore.Host.Config;
using Predastore.Host.Features.Support;
using Predastore.Host.Plans;
using Predastore.Host.Status;

namespace Predastore.Host.Nodes;

/// <summary>Where a node logs to: standard output, one line an entry, UTC.</summary>
internal static class NodeLogging
{
    public static ILoggerFactory Create(NodePlan plan, Func<ClusterNames> names) => LoggerFactory.Create(logging => logging
        .SetMinimumLevel(plan.Of(NodeSetting.MinimumLogLevel))
        .AddFilter("Microsoft", plan.Of(NodeSetting.MinimumLogLevel) is < LogLevel.Information and var detailed ? detailed : LogLevel.Warning)
        // These two loggers print request lines, and the query of a presigned URL is as valuable as a key.
        .AddFilter("Microsoft.AspNetCore.Hosting", LogLevel.Warning)
        .AddFilter("Microsoft.AspNetCore.Server.Kestrel.BadRequests", LogLevel.Warning)
        // While this logger is on at any level, the web server makes an activity and a scope for every request.
        .AddFilter("Microsoft.AspNetCore.Hosting.Diagnostics", LogLevel.None)
        .AddProvider(RecentLog.OfNode(plan.Node)).AddFilter<RecentLog>(nameof(Predastore), RecentLog.Level)
        .AddConsole(console => console.FormatterName = NodeLogFormatter.FormatterName)
        .Services.AddSingleton<ConsoleFormatter, NodeLogFormatter>()
        .Configure<NodeLogFormatterOptions>(format =>
        {
            format.Node = plan.Self.SharesProcess ? plan.Node : null;
            format.AddNames = text => NameLegend.AddTo(text, names, plan.Node);
        }));
}
