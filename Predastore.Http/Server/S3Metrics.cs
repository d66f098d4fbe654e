using System.Diagnostics.Metrics;
using Predastore.Http.Logs;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Shards.Metrics;

namespace Predastore.Http.Server;

/// <summary>Counts and times the requests of one S3 door. Thread-safe.</summary>
internal sealed class S3Metrics : IDisposable
{
    private static readonly string[] Classes = ["", "1xx", "2xx", "3xx", "4xx", "5xx"];

    private readonly Meter _meter;
    private readonly Counter<long> _requests;
    private readonly Counter<long> _errors;
    private readonly Counter<long> _received;
    private readonly Counter<long> _sent;
    private readonly Counter<long> _rejected;
    private readonly UpDownCounter<long> _active;
    private readonly Histogram<double> _durations;
    private readonly Histogram<double> _firstBytes;

    public S3Metrics(NodeMeters meters, AccessLog? log, BucketLogs buckets)
    {
        _meter = meters.Create("S3");
        _requests = _meter.CreateCounter<long>("predastore.s3.requests", null,
            "Completed requests, by operation and HTTP status.");
        _errors = _meter.CreateCounter<long>("predastore.s3.errors", null, "Error responses, by operation and S3 error code.");
        _received = _meter.CreateCounter<long>("predastore.s3.received", "By", "Bytes of request bodies.");
        _sent = _meter.CreateCounter<long>("predastore.s3.sent", "By", "Bytes of response bodies.");
        _rejected = _meter.CreateCounter<long>(
            "predastore.s3.rejected", null, "Requests rejected for an invalid key or signature, clock skew or a rate limit, "
                + "or because the node is not ready.");
        _active = _meter.CreateUpDownCounter<long>("predastore.s3.active_requests", null, "Requests in progress.");
        _durations = _meter.CreateHistogram(
            "predastore.s3.request.duration", "s", "Time from the request headers "
                + "to the end of the response.", null, DurationBounds.Requests);
        _firstBytes = _meter.CreateHistogram(
            "predastore.s3.time_to_first_byte", "s", "Time from the request headers to the first "
                + "byte of the response body.", null, DurationBounds.Requests);
        _meter.CreateObservableCounter(
            "predastore.access_log.dropped", () => log?.Dropped ?? 0, null, "Lines of the access log that could not be written.");
        _meter.CreateObservableCounter(
            "predastore.bucket_logs.dropped", () => buckets.Dropped, null,
            "Bucket access log lines that could not be written to their target buckets.");
    }

    /// <summary>Counts a request that is being served.</summary>
    public void Begin(RequestRecord request)
    {
        if (!_requests.Enabled)
            return;
        request.IsCounted = true;
        _active.Add(1);
    }

    /// <summary>Counts a request that has ended.</summary>
    public void End(RequestRecord request)
    {
        if (!request.IsCounted)
            return;
        _active.Add(-1);
        if (request.IsInternal)
            return;
        var operation = new KeyValuePair<string, object?>("operation", request.Operation);
        _requests.Add(1, operation, new("status", request.Status));
        _durations.Record(request.Duration.TotalSeconds, operation, new("class", Classes[Math.Clamp(request.Status / 100, 0, Classes.Length - 1)]));
        if (request.FirstByte is { } firstByte)
            _firstBytes.Record(firstByte.TotalSeconds, operation);
        if (request.Received > 0)
            _received.Add(request.Received, operation);
        if (request.Sent > 0)
            _sent.Add(request.Sent, operation);
        if (request.Error is not { } error)
            return;
        _errors.Add(1, operation, new("error", error.Code));
        if ((request.IsLimited ? "limit" : ReasonOf(error)) is { } reason)
            _rejected.Add(1, new KeyValuePair<string, object?>("reason", reason));
    }

    public void Dispose() => _meter.Dispose();

    private static string? ReasonOf(S3Error error) => error.Code switch
    {
        "SignatureDoesNotMatch" or "InvalidAccessKeyId" => "signature",
        "RequestTimeTooSkewed" => "clock",
        "SlowDown" => "not_ready",
        _ => null,
    };
}
