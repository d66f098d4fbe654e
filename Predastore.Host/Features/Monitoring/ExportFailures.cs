using System.Diagnostics.Tracing;
using System.Globalization;
using Microsoft.Extensions.Logging;

namespace Predastore.Host.Features.Monitoring;

/// <summary>
/// Logs why a collector gets nothing. The exporters of OpenTelemetry tell that only to an event source of the process.
/// </summary>
internal sealed partial class ExportFailures(ILogger log) : EventListener
{
    private const string Exporters = "OpenTelemetry-Exporter-OpenTelemetryProtocol";
    private const long QuietMs = 10 * 60 * 1000;
    private const int CharsMax = 400;

    // Every listener of the process hears of every failure, and one line is enough.
    private static long s_quietUntilMs;

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == Exporters)
            EnableEvents(eventSource, EventLevel.Warning);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        long now = Environment.TickCount64, until = Interlocked.Read(ref s_quietUntilMs);
        if (eventData.Message is null || now < until
            || Interlocked.CompareExchange(ref s_quietUntilMs, now + QuietMs, until) != until)
            return;

        // Exceptions come with their stack.
        object?[] values = [.. (eventData.Payload ?? []).Select(value => $"{value}".Split('\n')[0])];
        string reason = string.Format(CultureInfo.InvariantCulture, eventData.Message, values);
        LogFails(log, reason[..Math.Min(reason.Length, CharsMax)].TrimEnd('.'));
    }

    [LoggerMessage(Level = LogLevel.Warning,
        Message = "Cannot send to the OpenTelemetry collector: {Reason}. Check OTEL_EXPORTER_OTLP_ENDPOINT. "
        + "The node uses gRPC unless OTEL_EXPORTER_OTLP_PROTOCOL is http/protobuf")]
    private static partial void LogFails(ILogger log, string reason);
}
