using System.Buffers;
using System.Net;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Auth;
using Predastore.Http.Remotes;

namespace Predastore.Http.Replication.S3;

/// <summary>
/// Sends the requests that modify a third-party S3 target. Only replication has a writer, so a migration cannot write to its
/// source. It never retries, because a request without a response may have created a version. Thread-safe.
/// </summary>
internal sealed class S3TargetWriter : IDisposable
{
    private const int ResponseBytesMax = 64 << 10, BufferBytes = 64 << 10;

    // A larger body waits for 100 Continue. Otherwise a refusal would close the connection, and its reason would be lost.
    private const long ExpectContinueBytes = 64 << 10;

    // A target may need minutes to complete a multipart upload.
    private const int PostTimeoutFactor = 10;

    private readonly RemoteConnection _connection;
    private readonly RemoteSigner _signer;
    private readonly HttpMessageInvoker _http;

    public S3TargetWriter(RemoteRow row, RemoteSecrets secret, RemoteConnection connection, Func<IPAddress, bool> isRefused)
    {
        SocketsHttpHandler handler = RemoteSockets.HandlerOf(row, secret, isRefused);
        handler.RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1;
        (_connection, _signer, _http) =
            (connection, new RemoteSigner(row, secret, connection.Time), new HttpMessageInvoker(handler));
    }

    /// <returns>The response, whatever its status.</returns>
    /// <exception cref="RemoteStoreException">There is no response.</exception>
    public async Task<RemoteResponse> SendAsync(
        HttpMethod method, RemoteCall call, Stream body, long size, CancellationToken cancel)
    {
        TimeSpan timeout = _connection.ResponseTimeout * (method == HttpMethod.Post ? PostTimeoutFactor : 1);
        using var timer = new CancellationTokenSource(timeout, _connection.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, timer.Token);

        // Without content, the handler would retry the request by itself.
        using var content = new Body(body, size, timer, timeout);
        using HttpRequestMessage request = _signer.Sign(
            method, call, size == 0 ? SigV4.EmptySha256 : "UNSIGNED-PAYLOAD", content);
        request.Headers.ExpectContinue = size > ExpectContinueBytes;
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, linked.Token);
            return new RemoteResponse(
                response, await RemoteConnection.ReadAsync(response.Content, ResponseBytesMax, linked.Token));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw timer.IsCancellationRequested
                ? _connection.TooSlow()
                : _connection.Unusable("does not accept connections. Check the remote and the network");
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw _connection.Unusable($"cannot be reached: {RemoteSockets.Explain(error)}", error);
        }
    }

    public void Dispose() => _http.Dispose();

    private sealed class Body(Stream from, long size, CancellationTokenSource timer, TimeSpan timeout) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context)
            => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
            for (int count = -1; count != 0;)
            {
                // Time spent reading the source, or waiting for the bandwidth limit, does not count against the target.
                timer.CancelAfter(Timeout.InfiniteTimeSpan);
                count = await from.ReadAsync(buffer, cancellationToken);
                timer.CancelAfter(timeout);
                await stream.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }

            ArrayPool<byte>.Shared.Return(buffer);
        }

        protected override bool TryComputeLength(out long length) => (length = size) >= 0;
    }
}
