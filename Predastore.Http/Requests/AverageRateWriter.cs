using System.Diagnostics;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Predastore.Http.Requests;

/// <summary>
/// Applies the minimum transfer rate to the average of a download. With HTTP/1.1 and a Content-Length, Kestrel does not count
/// bytes that are written into its buffer after the response has started, so it would reset every client that pauses for the
/// grace period. This writer extends that period by the time that the client is ahead of the minimum rate.
/// </summary>
internal sealed class AverageRateWriter(PipeWriter body, IHttpMinResponseDataRateFeature limit, MinDataRate minimum) : PipeWriter
{
    // Longer than a download may take, and short enough for Kestrel's timestamps.
    private const double GraceSecondsMax = 24 * 60 * 60;

    private readonly long _started = Stopwatch.GetTimestamp();
    private long _written;

    /// <summary>The body of a response. HTTP/2 counts all bytes, and has no limit for a single request.</summary>
    public static PipeWriter Of(HttpResponse response)
        => response.HttpContext.Features.Get<IHttpMinResponseDataRateFeature>() is { MinDataRate: { } minimum } limit
            ? new AverageRateWriter(response.BodyWriter, limit, minimum)
            : response.BodyWriter;

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        double secondsAhead = (_written / minimum.BytesPerSecond) - Stopwatch.GetElapsedTime(_started).TotalSeconds;
        double graceSeconds = Math.Max(minimum.GracePeriod.TotalSeconds, Math.Min(secondsAhead, GraceSecondsMax));
        limit.MinDataRate = new MinDataRate(minimum.BytesPerSecond, TimeSpan.FromSeconds(graceSeconds));
        return body.FlushAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void Advance(int bytes)
    {
        body.Advance(bytes);
        _written += bytes;
    }

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0) => body.GetMemory(sizeHint);

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) => body.GetSpan(sizeHint);

    /// <inheritdoc/>
    public override void CancelPendingFlush() => body.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => body.Complete(exception);
}
