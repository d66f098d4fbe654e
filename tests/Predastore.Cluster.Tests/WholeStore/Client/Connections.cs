using System.Net;
using System.Net.Sockets;
using System.Text;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.WholeStore.Client;

/// <summary>Signs each request and sends it once. Thread-safe.</summary>
/// <param name="caFile">What it trusts.</param>
/// <param name="usesHttp2">False for HTTP/1.1.</param>
/// <param name="connected">Holds a new connection back, before it has sent anything.</param>
internal sealed class Connections(string? caFile, bool usesHttp2, Func<Task>? connected = null) : IDisposable
{
    private static readonly UriCreationOptions AsWritten = new() { DangerousDisablePathAndQueryCanonicalization = true };

    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        SslOptions = { CertificateChainPolicy = caFile is null ? null : TrustedHttp.Trust(caFile) },
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(20),
        EnableMultipleHttp2Connections = true,
        ConnectCallback = connected is null ? null : (context, cancel) => ConnectAsync(context.DnsEndPoint, connected, cancel),
        UseProxy = false,
        AllowAutoRedirect = false,
    })
    { Timeout = Timeout.InfiniteTimeSpan };

    public async Task<Response> SendAsync(string url, Request request, TimeSpan patience)
    {
        request = new Signature(request.Caller, request.Service).Sign(request, new Uri(url).Authority);
        string query = request.Query.IsEmpty ? "" : "?" + Signature.QueryOf(request);
        using var message = new HttpRequestMessage(new HttpMethod(request.Method), new Uri(url + request.Path + query, AsWritten))
        {
            Version = usesHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            // HttpClient repeats a request without content if a connection that it has reused breaks.
            Content = request.Method is "GET" or "HEAD" ? null : new Content(request),
        };
        foreach ((string name, string value) in request.Headers)
        {
            if (!message.Headers.TryAddWithoutValidation(name, value))
                message.Content!.Headers.TryAddWithoutValidation(name, value);
        }

        // A server may close the connection when it refuses a large body, and the response would then be lost.
        message.Headers.ExpectContinue = request.Body.Length > 64 << 10 && request.Writer is null ? true : null;
        using var limit = new CancellationTokenSource(patience);
        try
        {
            using HttpResponseMessage response
                = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            using var body = new MemoryStream();
            Stream stream = await response.Content.ReadAsStreamAsync(limit.Token);
            await (request.Reader?.Invoke(stream, body) ?? stream.CopyToAsync(body, limit.Token)).WaitAsync(limit.Token);
            var result = new Response((int)response.StatusCode, body.ToArray(), response.Headers.NonValidated
                .Concat(response.Content.Headers.NonValidated)
                .ToDictionary(pair => pair.Key.ToLowerInvariant(), pair => pair.Value.ToString()));
            return EndsWithError(request, result)
                ? result with { Status = result.Field("Code") == "InternalError" ? 500 : 503 }
                : result;
        }
        catch (Exception error) when (NoAnswer.IsBroken(error))
        {
            return new Response(0, Encoding.UTF8.GetBytes(error.GetBaseException().Message), new Dictionary<string, string>());
        }
    }

    public void Dispose() => _http.Dispose();

    private static async ValueTask<Stream> ConnectAsync(EndPoint server, Func<Task> connected, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(server, cancel);
        await connected();
        return new NetworkStream(socket, ownsSocket: true);
    }

    // A slow copy or completion starts its response with 200.
    private static bool EndsWithError(Request request, Response response)
        => response.Status == 200 && request is { Method: "PUT" or "POST", Key: not null } && response.Text.Contains("<Error>");

    private sealed class Content(Request request) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context)
            => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancel)
            => request.Writer?.Invoke(stream) ?? stream.WriteAsync(request.Body, cancel).AsTask();

        protected override bool TryComputeLength(out long length)
        {
            length = request.Body.Length;
            return !request.IsChunked;
        }
    }
}
