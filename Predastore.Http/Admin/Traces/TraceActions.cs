using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Traces;

/// <summary>The requests of all nodes, as they end.</summary>
public static class TraceActions
{
    public static readonly AdminContract<TraceFilter> Watch = new(
        "trace/watch", AdminEffect.Reads, TraceJson.Default.TraceFilter,
        "Return the requests that completed since the last call, as a protobuf WatchAnswer.");
}

/// <summary>Which requests somebody wants to see.</summary>
/// <param name="Id">Names the watch, so that the next question gets what came meanwhile.</param>
/// <param name="SlowerMs">The shortest duration.</param>
/// <param name="Errors">True for failed requests only.</param>
public sealed record TraceFilter(Guid Id, double SlowerMs, bool Errors);

/// <summary>The JSON form of <see cref="TraceFilter"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TraceFilter))]
public sealed partial class TraceJson : JsonSerializerContext;
