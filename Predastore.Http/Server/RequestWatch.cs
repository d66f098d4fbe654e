using Microsoft.AspNetCore.Http;
using Predastore.Http.Logs;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>Keeps a record of each request that is served, for metrics, traces, access logs and the audit log.</summary>
internal sealed class RequestWatch(S3Metrics metrics, S3EndpointOptions options, ServerLogs buckets)
{
    /// <summary>Begins the record of a request. Whether its bucket has a log is known only later.</summary>
    public RequestRecord Begin(HttpContext http, TimedBody? body)
    {
        var request = RequestRecord.Begin(http, body);
        metrics.Begin(request);
        request.Trace = options.Tracer?.Begin();
        body?.Trace = request.Trace;
        return request;
    }

    /// <summary>Tells of a request that has ended.</summary>
    public Task EndAsync(RequestRecord request, string id)
    {
        metrics.End(request);
        if (!request.IsInternal)
            Log(request, id);
        return options.AuditLog is { } audit && AuditLines.Of(request, id) is { Length: > 0 } lines
            ? audit.AddAsync(lines, AuditLines.AreDurable(lines))
            : Task.CompletedTask;
    }

    private void Log(RequestRecord request, string id)
    {
        if (request.Trace is { } trace)
            request.EndTrace(options.Tracer!, trace, id);
        options.Traffic.Add(request, id);
        options.Counts?.Add(request.Status, request.TurnAround, request.Received, request.Sent);
        AccessLog? log = options.AccessLog;
        LogSource? source = buckets.SourceOf(request);
        if (log is null && source is null)
            return;
        AccessLine line = request.ToLine(id);
        log?.Add(line);
        if (source is not null)
            buckets.Add(source, request, line);
    }
}
