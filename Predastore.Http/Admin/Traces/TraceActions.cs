using System.Text.Json.Serialization;
using Predastore.Http.Requests;
using Predastore.Http.Routing;

namespace Predastore.Http.Admin.Traces;

/// <summary>The requests of all nodes, as they end.</summary>
public static class TraceActions
{
    public static readonly AdminContract<TraceFilter> Watch = new(
        "trace/watch", AdminEffect.Reads, TraceJson.Default.TraceFilter,
        "Return the requests that completed since the last call, as a protobuf WatchAnswer.");

    /// <summary>The operation names that a trace can show.</summary>
    public static IReadOnlyList<string> Operations
        => [.. Routes.All.Select(route => route.Name).Union([RequestRecord.Iam, RequestRecord.Website, RequestRecord.Unknown])];
}

/// <summary>Selects the requests to trace.</summary>
/// <param name="Id">Identifies the trace, so that the next call returns the requests since this one.</param>
/// <param name="SlowerMs">The minimum duration of a request.</param>
/// <param name="Errors">True for failed requests only.</param>
/// <param name="Match">Further conditions. They need feature level 4.</param>
public sealed record TraceFilter(Guid Id, double SlowerMs, bool Errors, TraceMatch? Match = null);

/// <summary>Conditions that a traced request must all meet.</summary>
/// <param name="Denied">True for denied requests only.</param>
/// <param name="Prefix">The start of the object key.</param>
/// <param name="User">The caller's ARN, the name of a user or role session, or <c>root</c>.</param>
/// <param name="Operation">An operation such as <c>PutObject</c>.</param>
public sealed record TraceMatch(
    bool Denied = false, string? Bucket = null, string? Prefix = null, string? User = null, string? AccessKey = null,
    string? Operation = null);

/// <summary>The JSON form of <see cref="TraceFilter"/>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(TraceFilter))]
public sealed partial class TraceJson : JsonSerializerContext;
