using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Http.Iam;
using Predastore.Http.Identity;

namespace Predastore.Http.Minio.Mc;

/// <summary>Refuses unsupported calls so that <c>mc</c> shows the advice. Some commands discard the body of an error.</summary>
internal static class McRefusals
{
    // The type of trace record whose message mc prints.
    private const int MessageRecord = 1 << 12;

    /// <summary><c>mc admin trace</c> prints the one record, and then fails because the stream has ended.</summary>
    public static readonly (string Route, McAction Action)[] All = [("GET trace", new("GetTrace", TraceAsync))];

    /// <summary>Also puts the advice into the status line, which is all that some commands show.</summary>
    public static IamError Refuse(HttpContext http, string call)
    {
        http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = $"Not Implemented. {McAdvice.For(call)}";
        return Refuse(call);
    }

    /// <summary>Refuses a call or a configuration subsystem by its name.</summary>
    public static IamError Refuse(string call) => new("NotImplemented", 501, MessageFor(call));

    private static string MessageFor(string call)
        => $"Predastore does not support '{call}' of MinIO's admin API. {McAdvice.For(call)}";

    private static Task<JsonNode?> TraceAsync(IamCall call, McCall asked)
    {
        return Task.FromResult<JsonNode?>(
            new JsonObject { ["type"] = MessageRecord, ["time"] = McCall.Time(call.NowMs), ["msg"] = MessageFor("trace") });
    }
}
