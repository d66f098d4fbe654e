using System.Text.Json.Serialization;
using Predastore.Http.Requests;
using Predastore.Http.Routing;

namespace Predastore.Http.Admin.Traces;

/// <summary>The requests of all nodes, as they end.</summary>
public static class TraceActions
{
    public static readonly AdminContract<TraceFilter> Watch = new(
        "trace/watch", AdminEffect.Reads, TraceJson.Default.TraceFilter,
        "Return the requests that completed since the last call, as a protobuf WatchAnswer.")
    {
        Needs = ["admin:ServerTrace"],
        Flags =
        [
            new("--errors", "Show only requests with a status of 400 or more."),
            new("--denied", "Show only denied requests.", "match.denied"),
            new("--bucket BUCKET", "Show only requests to this bucket.", "match.bucket") { RefusesEmpty = true },
            new("--prefix TEXT", "Show only requests to object keys with this prefix.", "match.prefix") { RefusesEmpty = true },
            new("--user NAME", "Show only requests of this user or role session: a name, an ARN, or 'root'.", "match.user")
            { RefusesEmpty = true },
            new("--key-id ID", "Show only requests with this access key.", "match.accessKey") { RefusesEmpty = true },
            new("--operation NAME", "Show only this operation, such as PutObject.", "match.operation") { RefusesEmpty = true },
        ],
        Examples = ["trace --slower 100ms", "trace --errors --json --for 5m", "trace --denied --bucket photos --user ann"],
    };

    internal static AdminContract[] All => [Watch];

    /// <summary>The operation names that a trace can show.</summary>
    public static IReadOnlyList<string> Operations
        => [.. Routes.All.Select(route => route.Name).Union([RequestRecord.Iam, RequestRecord.Website, RequestRecord.Unknown])];
}

/// <summary>Selects the requests to trace.</summary>
/// <param name="Id">Identifies the trace, so that the next call returns the requests since this one.</param>
/// <param name="SlowerMs">The minimum duration of a request.</param>
/// <param name="Errors">True for failed requests only.</param>
/// <param name="Match">Further conditions. They need feature level 4.</param>
/// <param name="Ends">True for the last call. Without one, the trace ends 15 seconds after its latest call.</param>
public sealed record TraceFilter(
    Guid Id, double SlowerMs, bool Errors, TraceMatch? Match = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Ends = false);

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
