using System.Diagnostics;
using System.Threading.RateLimiting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Trace;
using Predastore.Actors.Tracing;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Logs each slow request of a node with its phases, and sends it to an OpenTelemetry collector if there is one. Thread-safe.</summary>
internal sealed partial class SlowRequests : IDisposable
{
    private const int LinesPerSecondMax = 20;

    private readonly ILogger _log;
    private readonly ActivitySource _source;
    private readonly TracerProvider? _provider;
    private readonly ExportFailures? _failures;
    private readonly FixedWindowRateLimiter _lines = new(new() { PermitLimit = LinesPerSecondMax, Window = TimeSpan.FromSeconds(1) });
    private int _leftOut;

    public SlowRequests(uint node, bool push, ILogger log)
    {
        // Each node of a process has its own source, or all of them would send each span.
        (_log, _source) = (log, new ActivitySource($"Predastore.Node{node}"));
        _failures = push ? new ExportFailures(log) : null;

        // The duration has chosen the request already, so the client's sampling flag does not count.
        _provider = !push ? null : Sdk.CreateTracerProviderBuilder()
            .SetResourceBuilder(NodeTelemetry.ResourceOf(node)).SetSampler(new AlwaysOnSampler()).AddSource(_source.Name).AddOtlpExporter().Build();
    }

    public void Tell(TracedRequest request)
    {
        Export(request);
        using RateLimitLease line = _lines.AttemptAcquire();
        if (!line.IsAcquired)
        {
            Interlocked.Increment(ref _leftOut);
            return;
        }

        if (Interlocked.Exchange(ref _leftOut, 0) is > 0 and var leftOut)
            LogLeftOut(_log, leftOut);
        LogSlow(_log, TraceText.Of(request), string.Join("; ", request.Spans.Select(span => TraceText.Of(span, request.Node))));
    }

    public void Dispose()
    {
        _provider?.Dispose();
        _failures?.Dispose();
        _source.Dispose();
        _lines.Dispose();
    }

    private void Export(TracedRequest request)
    {
        // Nobody exports the web server's activity, so it must not become the parent.
        Activity.Current = null;
        ActivityContext parent = ActivityContext.TryParse(request.TraceParent, null, isRemote: true, out ActivityContext given) ? given : default;
        DateTime start = DateTimeOffset.FromUnixTimeMilliseconds(request.TimeMs).UtcDateTime;
        using Activity? root = _source.StartActivity($"S3 {request.Operation}", ActivityKind.Server, parent, startTime: start);
        if (root is null)
            return;
        root.SetTag("aws.s3.bucket", request.Bucket).SetTag("aws.s3.key", request.Key).SetTag("aws.request_id", request.RequestId)
            .SetTag("http.response.status_code", (int)request.Status).SetTag("client.address", request.Address)
            .SetTag("http.request.body.size", request.Received).SetTag("http.response.body.size", request.Sent)
            .SetStatus(request.Status >= 500 ? ActivityStatusCode.Error : ActivityStatusCode.Unset, request.Error)
            .SetEndTime(start.AddMilliseconds(request.DurationMs));
        foreach (TraceSpan span in request.Spans)
        {
            using Activity? child = _source.StartActivity(span.Name, ActivityKind.Internal, root.Context, startTime: start.AddMilliseconds(span.StartMs));
            child?.SetTag("predastore.node", (long)span.Node).SetTag("predastore.storage", span.Storage == 0 ? null : (long)span.Storage)
                .SetTag("predastore.count", (long)span.Count).SetTag("predastore.busy_ms", span.BusyMs).SetEndTime(start.AddMilliseconds(span.EndMs));
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Slow request {Request}: {Phases}")]
    private static partial void LogSlow(ILogger log, string request, string phases);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Too many requests were slow, so {Count} of them were not logged")]
    private static partial void LogLeftOut(ILogger log, int count);
}
