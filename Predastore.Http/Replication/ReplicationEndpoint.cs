using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Replication;

/// <summary>The door through which another Predastore sends its versions. Only link keys open it. Thread-safe.</summary>
/// <param name="gate">The node's services.</param>
/// <param name="links">Answers all calls but those of a site; null in a gate that takes none.</param>
/// <param name="site">Answers the calls of a site; likewise.</param>
internal sealed class ReplicationEndpoint(Gate gate, ReplicationHandler? links, ReplicationHandler? site)
{
    public const string Path = "/_/link/1";

    /// <summary>Each answer has this header, so a sender can tell a refusal from a store that has no such door.</summary>
    public const string Mark = "x-predastore-link";

    /// <summary>
    /// Requests at once. One with a long <see cref="ReplicationRequest"/> counts once more for each <see cref="PlaceBytes"/>.
    /// </summary>
    public const int PlacesMax = 256, PlaceBytes = 512 << 10;

    /// <summary>While the work goes on, the sender gets a sign of life this often.</summary>
    public static readonly TimeSpan Beat = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan WorkMax = TimeSpan.FromMinutes(10);

    // The field "same" with the value false. A ReplicationResponse means the same with any number of these before it.
    private static readonly byte[] SignOfLife = [ReplicationResponse.SameFieldNumber << 3, 0];

    private readonly ReplicationCallers _callers = new(gate);
    private int _places;

    /// <exception cref="S3Exception">The caller may not ask, the request is damaged, or too many are under way.</exception>
    public async Task HandleAsync(HttpContext http, RawTarget target, Func<CancellationToken, Task> requireReady)
    {
        http.Response.Headers[Mark] = "1";
        (ReplicationKeyRow key, byte[] sha256) = await _callers.FindAsync(http, target, requireReady);
        long contentBytes = http.Request.ContentLength ?? throw new S3Exception(S3Error.MissingContentLength);
        int length = await ReplicationFrame.ReadLengthAsync(http.Request.Body, contentBytes, http.RequestAborted);
        int places = 1 + (length / PlaceBytes);
        byte[] answer;
        try
        {
            if (Interlocked.Add(ref _places, places) > PlacesMax)
                throw S3Error.SlowDown.Because("This node takes too many requests of other clusters at once.");
            ReplicationRequest request = await ReplicationFrame.ReadAsync(http.Request.Body, length, contentBytes, sha256, http.RequestAborted);
            answer = (await WorkAsync(http, key, request)).ToByteArray();

            // The sender reads the answer only when it has sent everything.
            if (request.BodyBytes > 0)
                await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
        }
        finally
        {
            Interlocked.Add(ref _places, -places);
        }

        if (!http.Response.HasStarted)
            http.Response.ContentLength = answer.Length;
        await http.Response.Body.WriteAsync(answer, http.RequestAborted);
    }

    // A request with a body needs no sign of life and no limit: its bytes show that it moves, and each read has a timeout.
    private async Task<ReplicationResponse> WorkAsync(HttpContext http, ReplicationKeyRow key, ReplicationRequest request)
    {
        if (request.BodyBytes > 0)
            return await AnswerAsync(key, request, http.Request.Body, http.RequestAborted);
        using var limit = new CancellationTokenSource(WorkMax, gate.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, limit.Token);
        Task<ReplicationResponse> work = AnswerAsync(key, request, Stream.Null, either.Token);
        while (true)
        {
            await ((Task)work.WaitAsync(Beat, gate.Time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (work.IsCompleted)
                return await work;
            await http.Response.Body.WriteAsync(SignOfLife, either.Token);
        }
    }

    private async Task<ReplicationResponse> AnswerAsync(ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel)
    {
        try
        {
            return request switch
            {
                { Test.Target: "" } when request.History is null || links is null => new ReplicationResponse(),
                { Site: not null } when !key.Site => throw new ReplicationException(
                    ReplicationFaultKind.Denied, "The key is for buckets. Issue one for a site with 's3d admin remote accept --site'."),
                { Site: not null } when site is not null => await site(key, request, body, cancel),
                { Site: null, CallCase: not ReplicationRequest.CallOneofCase.None } when links is not null
                    => await links(key, request, body, cancel),
                _ => throw new ReplicationException(ReplicationFaultKind.Unsupported, "The target does not know this call. Upgrade it."),
            };
        }
        catch (ReplicationException error)
        {
            return new ReplicationResponse { Error = error.Error };
        }
    }
}
