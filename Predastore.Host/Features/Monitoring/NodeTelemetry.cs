using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using Predastore.Actors.Metadata;
using Predastore.Shards.Metrics;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Collects the meters of one node, for the page that Prometheus reads and for a collector that is sent them.</summary>
internal sealed class NodeTelemetry : IAsyncDisposable
{
    // The web server's meter tells of connections, TLS handshakes and refused clients.
    private static readonly string[] Meters = [NodeMeters.Pattern, "System.Runtime", "Microsoft.AspNetCore.Server.Kestrel"];

    private readonly ProcessMetrics _process;
    private readonly MeterProvider _provider;
    private readonly ExportFailures? _failures;
    private MetricsPage? _page;

    private NodeTelemetry(uint node, MetricsOptions options, NodeMeters meters, ILoggerFactory loggers)
    {
        _process = new ProcessMetrics(meters);
        MeterProviderBuilder builder = Sdk.CreateMeterProviderBuilder()
            .SetResourceBuilder(ResourceOf(node))
            .AddMeter(Meters)
            .AddView(instrument => meters.Shows(instrument) ? null : MetricStreamConfiguration.Drop);
        if (options.Listen is not null)
        {
            builder.AddPrometheusExporter(prometheus =>
            {
                prometheus.ScopeInfoEnabled = false;
                prometheus.TargetInfoEnabled = false;
            });
        }

        if (options.Push)
        {
            _failures = new ExportFailures(loggers.CreateLogger<NodeTelemetry>());
            builder.AddOtlpExporter();
        }

        _provider = builder.Build();
    }

    /// <summary>The page for Prometheus; null if there is none.</summary>
    public Uri? Page => _page?.Address;

    /// <summary>How a collector knows a node.</summary>
    public static ResourceBuilder ResourceOf(uint node) => ResourceBuilder.CreateEmpty()
        .AddService("predastore", serviceVersion: FeatureLevels.Version, serviceInstanceId: $"node-{node}")
        .AddTelemetrySdk()
        .AddEnvironmentVariableDetector();

    /// <summary>Begins to collect; null if nobody gets the numbers.</summary>
    /// <exception cref="IOException">The port cannot be bound.</exception>
    public static async Task<NodeTelemetry?> StartAsync(uint node, MetricsOptions options, NodeMeters meters, ILoggerFactory loggers, CancellationToken cancel)
    {
        if (options is { Listen: null, Push: false })
            return null;
        var telemetry = new NodeTelemetry(node, options, meters, loggers);
        try
        {
            if (options.Listen is { } listen)
                telemetry._page = await MetricsPage.OpenAsync(listen, options.Token, telemetry._provider, loggers, cancel);
            return telemetry;
        }
        catch
        {
            await telemetry.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_page is not null)
            await _page.DisposeAsync();
        _provider.Dispose();
        _failures?.Dispose();
        _process.Dispose();
    }
}
