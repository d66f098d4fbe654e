using Predastore.Host.Config;

namespace Predastore.Host.Features.Monitoring;

/// <summary>Who gets a node's metrics.</summary>
/// <param name="Listen">Where Prometheus finds them; null for nowhere.</param>
/// <param name="Token">What a scrape must bring; null if everybody may read them.</param>
/// <param name="Push">True to send them to the collector that the <c>OTEL_*</c> variables name.</param>
public sealed record MetricsOptions(HostPort? Listen, string? Token, bool Push)
{
    /// <summary>Names no token: records print all members, and options end in logs.</summary>
    public override string ToString() => $"MetricsOptions {{ {Listen}, {(Push ? "pushed" : "not pushed")} }}";
}
