using System.Buffers;
using System.Net;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Auth;
using Predastore.Http.Remotes;

namespace Predastore.Http.Replication.S3;

/// <summary>
/// Sends the requests that change another store. Only replication has one, so a move cannot write. It repeats nothing, because a
/// request without an answer may have made a version. Thread-safe.
/// </summary>
internal sealed class S3TargetWriter : IDisposable
{
    private const int AnswerBytesMax = 64 << 10, PieceBytes = 64 << 10;

    // Before a larger body the store can refuse. Else it would close the connection, and its reason would be lost.
    private const long UnaskedBytesMax = 64 << 10;

    // A store may need minutes to join the parts of an upload.
    private const int PatienceOfPosts = 10;

    private readonly RemoteConnection _line;
    private readonly RemoteSigner _signer;
    private readonly HttpMessageInvoker _http;

    public S3TargetWriter(RemoteRow row, RemoteSecrets secret, RemoteConnection line, Func<IPAddress, bool> isRefused)
    {
        SocketsHttpHandler handler = RemoteSockets.HandlerOf(row, secret, isRefused);
        handler.RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1;
        (_line, _signer, _http) = (line, new RemoteSigner(row, secret, line.Time), new HttpMessageInvoker(handler));
    }

    /// <returns>The answer, whatever its status.</returns>
    /// <exception cref="RemoteStoreException">There is none.</exception>
    public async Task<RemoteResponse> SendAsync(
        HttpMethod method, RemoteCall call, Stream body, long size, CancellationToken cancel)
    {
        TimeSpan patience = _line.Patience * (method == HttpMethod.Post ? PatienceOfPosts : 1);
        using var limit = new CancellationTokenSource(patience, _line.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);

        // Without a body the handler would repeat the request by itself.
        using var content = new Body(body, size, limit, patience);
        using HttpRequestMessage request = _signer.Sign(
            method, call, size == 0 ? SigV4.EmptySha256 : "UNSIGNED-PAYLOAD", content);
        request.Headers.ExpectContinue = size > UnaskedBytesMax;
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, either.Token);
            return new RemoteResponse(response, await RemoteConnection.ReadAsync(response.Content, AnswerBytesMax, either.Token));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw limit.IsCancellationRequested
                ? _line.TooSlow()
                : _line.Unusable("takes no connection. Check the store and the network");
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw _line.Unusable($"cannot be reached: {RemoteSockets.Explain(error)}", error);
        }
    }

    public void Dispose() => _http.Dispose();

    private sealed class Body(Stream from, long size, CancellationTokenSource limit, TimeSpan patience) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context)
            => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent(PieceBytes);
            for (int count = -1; count != 0;)
            {
                // The store is not to blame for the time that the cluster or the limit of bytes takes.
                limit.CancelAfter(Timeout.InfiniteTimeSpan);
                count = await from.ReadAsync(buffer, cancellationToken);
                limit.CancelAfter(patience);
                await stream.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }

            ArrayPool<byte>.Shared.Return(buffer);
        }

        protected override bool TryComputeLength(out long length) => (length = size) >= 0;
    }
}
