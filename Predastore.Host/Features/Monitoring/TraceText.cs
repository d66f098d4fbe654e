using System.Text.Encodings.Web;
using Predastore.Actors.Tracing;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Traces as people read them.</summary>
internal static class TraceText
{
    // Clients choose the names, so control characters must not reach a terminal.
    public static string Of(TracedRequest request) => FormattableString.Invariant(
        $"{request.RequestId} {request.Operation} /{JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode($"{request.Bucket}/{request.Key}".TrimEnd('/'))} {$"{request.Status} {request.Error}".TrimEnd()} {request.DurationMs:0.0} ms");

    public static string Of(TraceSpan span, uint gate)
    {
        string disk = span.Storage == 0 ? "" : $" on disk {span.Storage}", node = span.Node == gate ? "" : $" on node {span.Node}";
        return FormattableString.Invariant($"{span.Name}{disk}{node} {span.BusyMs:0.0} ms{(span.Count > 1 ? $" ({span.Count} times)" : "")}");
    }
}
