using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>
/// Caddy and Traefik often lose a response that arrives while they still forward the body, and the client then sees a broken
/// connection instead of 403 or 412. So behind a proxy, the body of a refused request is discarded before the response.
/// </summary>
internal static class RefusedBody
{
    // More than the default part size of the SDKs.
    private const long BytesMax = 16 << 20;
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    public static async Task DiscardAsync(HttpContext http)
    {
        // Whoever has begun to read a body may still hold it.
        if (http.Features.Get<IRequestBodyPipeFeature>() is not TimedBody { WasRead: false } body
            || !http.Request.Headers.ContainsKey("X-Forwarded-For") || http.Request.ContentLength > BytesMax
            || HeaderSection.IsAmbiguous(http.Request))
            return;
        using var limit = new CancellationTokenSource(WaitMax);
        try
        {
            for (bool hasEnded = false; !hasEnded && body.Consumed <= BytesMax;)
            {
                ReadResult read = await body.ReadAsync(limit.Token);
                body.AdvanceTo(read.Buffer.End);
                hasEnded = read.IsCompleted;
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or S3Exception)
        {
            http.Response.Headers.Connection = "close";
        }
    }
}
