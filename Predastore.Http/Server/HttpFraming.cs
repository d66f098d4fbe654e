using System.Buffers;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>
/// Ends an HTTP/1 connection if client and server may disagree on where a message ends, whichever handler serves the request.
/// Otherwise bytes of one request could be taken for the next one, or a truncated response for a complete one.
/// </summary>
internal static class HttpFraming
{
    public static RequestDelegate Before(RequestDelegate serve) => http =>
    {
        HttpRequest request = http.Request;
        if (HeaderSection.IsAmbiguous(request))
            http.Response.Headers.Connection = "close";
        else if (request.Headers.Expect.Count > 0 && !HttpProtocol.IsHttp2(request.Protocol) && !ContinueEmptyBody(http))
            http.Response.OnStarting(CloseUnlessContinued, http);
        return HttpProtocol.IsHttp10(request.Protocol) ? AbortOnFailureAsync(http, serve) : serve(http);
    };

    // Kestrel sends no 100 Continue for an empty body. botocore then misreads the next response on the connection, and hangs.
    // Closing the connection does not help behind HAProxy, which keeps that of the client open. The response flushes these bytes.
    private static bool ContinueEmptyBody(HttpContext http)
    {
        if (http.Request is not { ContentLength: 0, Protocol: "HTTP/1.1" }
            || http.Features.Get<Http10Reader>() is not { } transport
            || !string.Equals(http.Request.Headers.Expect, "100-continue", StringComparison.OrdinalIgnoreCase))
            return false;
        transport.Output.Write("HTTP/1.1 100 Continue\r\n\r\n"u8);
        return true;
    }

    // A client that waited for 100 Continue in vain may or may not send its body.
    private static Task CloseUnlessContinued(object state)
    {
        var http = (HttpContext)state;
        if (http.Response.StatusCode >= StatusCodes.Status300MultipleChoices
            || RequestRecord.Of(http) is not { WasBodyRead: true })
            http.Response.Headers.Connection = "close";
        return Task.CompletedTask;
    }

    // In HTTP/1.0, a response without a length ends with its connection. Kestrel closes that cleanly after an exception too.
    private static async Task AbortOnFailureAsync(HttpContext http, RequestDelegate serve)
    {
        try
        {
            await serve(http);
        }
        catch when (http.Response.HasStarted)
        {
            http.Abort();
            throw;
        }
    }
}
