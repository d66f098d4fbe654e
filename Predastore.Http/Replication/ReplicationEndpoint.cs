using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>The HTTP endpoint to which another Predastore replicates. It accepts only replication keys. Thread-safe.</summary>
/// <param name="gate">The node's services.</param>
/// <param name="buckets">Handles all calls except site calls; null in an S3 gateway that accepts none.</param>
/// <param name="site">Handles site calls; likewise.</param>
internal sealed class ReplicationEndpoint(Gate gate, ReplicationHandler? buckets, ReplicationHandler? site)
{
    public const string Path = "/_/link/1";

    /// <summary>Every response has this header, so a sender can tell a refusal from a server without this endpoint.</summary>
    public const string MarkerHeader = "x-predastore-link";

    /// <summary>
    /// Limits concurrent requests and their memory. A request takes one permit, and one more for each
    /// <see cref="BytesPerPermit"/> of its <see cref="ReplicationRequest"/>.
    /// </summary>
    public const int PermitsMax = 256, BytesPerPermit = 512 << 10;

    /// <summary>While a request is being processed, the sender gets a keep-alive this often.</summary>
    public static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(10);

    // The field "same" with the value false. A ReplicationResponse means the same with any number of these before it.
    private static readonly byte[] KeepAlive = [ReplicationResponse.SameFieldNumber << 3, 0];

    private readonly ReplicationCallers _callers = new(gate);
    private int _permitsInUse;

    /// <exception cref="S3Exception">
    /// The caller is not authorized, the request is malformed, or too many are in flight.
    /// </exception>
    public async Task HandleAsync(HttpContext http, RawTarget target, Func<CancellationToken, Task> requireReady)
    {
        http.Response.Headers[MarkerHeader] = "1";
        (ReplicationKeyRow key, byte[] sha256) = await _callers.FindAsync(http, target, requireReady);
        long contentBytes = http.Request.ContentLength ?? throw new S3Exception(S3Error.MissingContentLength);
        int length = await ReplicationFrame.ReadLengthAsync(http.Request.Body, contentBytes, http.RequestAborted);
        int permits = 1 + (length / BytesPerPermit);
        byte[] response;
        try
        {
            if (Interlocked.Add(ref _permitsInUse, permits) > PermitsMax)
                throw S3Error.SlowDown.Because("This node is handling too many replication requests.");
            ReplicationRequest request = await ReplicationFrame.ReadAsync(
                http.Request.Body, length, contentBytes, sha256, http.RequestAborted);
            response = (await RunWithKeepAliveAsync(http, key, request)).ToByteArray();

            // The sender reads the response only after it has sent everything.
            if (request.BodyBytes > 0)
                await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
        }
        finally
        {
            Interlocked.Add(ref _permitsInUse, -permits);
        }

        if (!http.Response.HasStarted)
            http.Response.ContentLength = response.Length;
        await http.Response.Body.WriteAsync(response, http.RequestAborted);
    }

    // A request with a body needs no keep-alive and no time limit: its data shows progress, and each read has a timeout.
    private async Task<ReplicationResponse> RunWithKeepAliveAsync(
        HttpContext http, ReplicationKeyRow key, ReplicationRequest request)
    {
        if (request.BodyBytes > 0)
            return await DispatchAsync(key, request, http.Request.Body, http.RequestAborted);
        using var timeout = new CancellationTokenSource(RequestTimeout, gate.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, timeout.Token);
        Task<ReplicationResponse> work = DispatchAsync(key, request, Stream.Null, linked.Token);
        while (true)
        {
            await ((Task)work.WaitAsync(KeepAliveInterval, gate.Time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
                return await work;
            await http.Response.Body.WriteAsync(KeepAlive, linked.Token);
        }
    }

    private async Task<ReplicationResponse> DispatchAsync(
        ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel)
    {
        try
        {
            return request switch
            {
                { Test.Target: "" } when request.History is null || buckets is null => new ReplicationResponse(),
                { Site: not null } when !key.Site => throw new ReplicationException(
                    ReplicationFaultKind.Denied,
                    "The key is for buckets. Issue one for a site with 's3d admin remote accept --site'."),
                { Site: not null } when site is not null => await site(key, request, body, cancel),
                { Site: null, CallCase: not ReplicationRequest.CallOneofCase.None } when buckets is not null
                    => await buckets(key, request, body, cancel),
                _ => throw new ReplicationException(
                    ReplicationFaultKind.Unsupported, "The target does not know this call. Upgrade it."),
            };
        }
        catch (ReplicationException error)
        {
            return new ReplicationResponse { Error = error.Error };
        }
    }
}
