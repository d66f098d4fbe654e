using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Traces;

/// <summary>The requests of all nodes, as they end.</summary>
public static class TraceActions
{
    public static readonly AdminContract<TraceFilter> Watch = new(
        "trace/watch", AdminEffect.Reads, TraceJson.Default.TraceFilter,
        "Return the requests that completed since the last call, as a protobuf WatchAnswer.");
}

/// <summary>Selects the requests to trace.</summary>
/// <param name="Id">Identifies the trace, so that the next call returns the requests since this one.</param>
/// <param name="SlowerMs">The minimum duration of a request.</param>
/// <param name="Errors">True for failed requests only.</param>
public sealed record TraceFilter(Guid Id, double SlowerMs, bool Errors);

/// <summary>The JSON form of <see cref="TraceFilter"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TraceFilter))]
public sealed partial class TraceJson : JsonSerializerContext;
