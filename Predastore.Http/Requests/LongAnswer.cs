using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;

namespace Predastore.Http.Requests;

/// <summary>
/// An answer that takes long, such as that of a copy that moves bytes. After <see cref="Silence"/> the server sends status 200, then white space at
/// the same interval until the document is ready. A later error is a document with that status 200, and SDKs look for one in answers to copies.
/// </summary>
internal static class LongAnswer
{
    /// <summary>The longest silence. The AWS SDK for Java gives up after 30 s without a byte.</summary>
    public static readonly TimeSpan Silence = TimeSpan.FromSeconds(10);

    private static readonly object Begun = new();

    /// <summary>Waits for the work, even if the connection breaks, because the work uses resources of the caller.</summary>
    public static async Task<T> WaitAsync<T>(S3Request request, Task<T> work)
    {
        using var silence = new PeriodicTimer(Silence, request.Gate.Time);
        try
        {
            while (await Task.WhenAny(work, silence.WaitForNextTickAsync().AsTask()) != work)
                await SpaceAsync(request);
        }
        finally
        {
            await ((Task)work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await work;
    }

    /// <summary>True if nothing but white space has gone out so far; what comes next is the document.</summary>
    public static bool End(HttpContext http) => http.Items.Remove(Begun);

    private static async Task SpaceAsync(S3Request request)
    {
        HttpResponse response = request.Response;
        bool begun = !request.Http.Items.TryAdd(Begun, null);
        if (!begun)
            response.ContentType = ErrorDocument.ContentType;
        new S3XmlWriter(response.BodyWriter, begun).Declaration().Space();
        await response.BodyWriter.FlushAsync(request.Cancel);
    }
}
