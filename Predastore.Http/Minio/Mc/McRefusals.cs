using System.Text;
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

    private static readonly TimeSpan ProxyPause = TimeSpan.FromMilliseconds(100);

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

    /// <summary>Sends the document of an error.</summary>
    public static async Task WriteAsync(HttpContext http, string call, int status, byte[] document)
    {
        if (status != StatusCodes.Status501NotImplemented || call is not ("export-iam" or "export-bucket-metadata")
            || http.Request.Protocol != HttpProtocol.Http11 || http.Request.Headers.ContainsKey("X-Forwarded-For")
            || !http.Request.Headers.UserAgent.ToString().Contains("madmin-go", StringComparison.Ordinal))
        {
            await CallBodies.WriteAsync(http, new(status, document));
            return;
        }

        // For an export, mc discards the body, shows no status line, and reports that it cannot parse the empty rest. The only
        // text of a server that it prints is a trailer without a colon. With this header, Kestrel leaves the chunks to us.
        HttpResponse response = http.Response;
        (response.StatusCode, response.Headers.TransferEncoding, response.Headers.Connection) = (status, "chunked", "close");
        byte[] chunk = [.. Encoding.ASCII.GetBytes($"{document.Length:x}\r\n"), .. document, .. "\r\n"u8];
        await response.Body.WriteAsync(chunk, http.RequestAborted);

        // A proxy that has not yet forwarded the status would make it 502, which mc retries for minutes.
        await Task.Delay(ProxyPause, http.RequestAborted);
        await response.WriteAsync($"0\r\n{MessageFor(call)}\r\n\r\n", http.RequestAborted);
    }

    private static string MessageFor(string call)
        => $"Predastore does not support '{call}' of MinIO's admin API. {McAdvice.For(call)}";

    private static Task<JsonNode?> TraceAsync(IamCall call, McCall asked)
    {
        return Task.FromResult<JsonNode?>(
            new JsonObject { ["type"] = MessageRecord, ["time"] = McCall.Time(call.NowMs), ["msg"] = MessageFor("trace") });
    }
}
