using Microsoft.Extensions.Logging;
using Predastore.Http.Protocol;

namespace Predastore.Http.Server;

/// <summary>
/// The loggers of Kestrel. A request that it refuses gets an empty response and never reaches the access log, and Kestrel
/// reports it only as a debug event. This class turns those events into warnings, at a limited rate. Thread-safe.
/// </summary>
internal sealed partial class RefusalLog(ILoggerFactory loggers, TimeProvider time) : ILoggerFactory
{
    public const int LinesPerMinuteMax = 10;

    private const int ReasonCharsMax = 200;
    private const string Kestrel = "Microsoft.AspNetCore.Server.Kestrel.";

    private static readonly (string Reason, string Advice)[] Advices =
    [
        ("no Content-Length", " Make the client or proxy use HTTP/1.1; in nginx, set proxy_http_version 1.1."),
        ("request target", " The URL must be percent-encoded, and a proxy must not decode it."),
        ("request line", " Check that the URL is percent-encoded."),
        ("HTTP version", " Make the client or proxy use HTTP/1.1, because HTTP/2 needs TLS."),
    ];

    private readonly ILogger _log = loggers.CreateLogger<RefusalLog>();
    private readonly Lock _lock = new();
    private long _minuteStart = time.GetTimestamp(), _refusals;

    public ILogger CreateLogger(string categoryName) => categoryName switch
    {
        Kestrel + "BadRequests" or Kestrel + "Http2" => new Listener(this, loggers.CreateLogger(categoryName), LogLevel.Debug),
        Kestrel + "Connections" => new Listener(this, loggers.CreateLogger(categoryName), LogLevel.Warning),
        _ => loggers.CreateLogger(categoryName),
    };

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
        // The node owns the loggers.
    }

    // Null for other events. A client that goes away during its upload was not refused.
    private static string? ReasonOf(EventId id, string message) => id.Name switch
    {
        "ConnectionBadRequest" when !message.StartsWith("Unexpected end", StringComparison.Ordinal) => message,
        "Http2ConnectionError" or "Http2StreamError" when !message.Contains("STREAM_CLOSED", StringComparison.Ordinal) => message,
        "HPackDecodingError" => message,
        "ConnectionRejected" => "The node has reached its limit of connections.",
        _ => null,
    };

    // Kestrel quotes parts of the request, and those may hold a signature or a key.
    private static string WithoutQuotation(string reason)
    {
        if (reason.IndexOf('\'', StringComparison.Ordinal) is >= 0 and int start)
            reason = reason[..start].TrimEnd(':', ' ') + reason[(reason.LastIndexOf('\'') + 1)..];
        return SafeText.Line(reason[..Math.Min(reason.Length, ReasonCharsMax)]).TrimEnd('.');
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The web server refused a request from {Client}: {Reason}.{Advice}")]
    private static partial void LogRefused(ILogger log, string client, string reason, string advice);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Refused requests that were not logged due to the rate limit: {Count}")]
    private static partial void LogOmitted(ILogger log, long count);

    private void Write(string client, string reason)
    {
        long omitted = 0;
        lock (_lock)
        {
            if (time.GetElapsedTime(_minuteStart) >= TimeSpan.FromMinutes(1))
                (omitted, _refusals, _minuteStart) = (_refusals - LinesPerMinuteMax, 0, time.GetTimestamp());
            if (++_refusals > LinesPerMinuteMax)
                return;
        }

        if (omitted > 0)
            LogOmitted(_log, omitted);
        string safe = WithoutQuotation(reason);
        string? advice = Array.Find(Advices, one => safe.Contains(one.Reason, StringComparison.Ordinal)).Advice;
        LogRefused(_log, client, safe, advice ?? "");
    }

    private sealed class Listener(RefusalLog refusals, ILogger next, LogLevel wanted) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => next.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel == wanted || next.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            // Streams are also reset after an ordinary response or a cancelled request.
            string? reason = eventId.Name == "Http2StreamResetAbort" && Field("error") == "PROTOCOL_ERROR"
                ? exception?.Message
                : ReasonOf(eventId, exception?.Message ?? "");
            if (reason is null)
                next.Log(logLevel, eventId, state, exception, formatter);
            else
                refusals.Write((Field("ConnectionId") ?? Field("TraceIdentifier") ?? "").Split('#')[0], reason);

            string? Field(string name) => (state as IEnumerable<KeyValuePair<string, object?>>)?
                .FirstOrDefault(field => field.Key == name).Value?.ToString();
        }
    }
}
