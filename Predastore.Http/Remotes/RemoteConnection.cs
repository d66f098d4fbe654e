using System.Net;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Auth;

namespace Predastore.Http.Remotes;

/// <summary>Sends requests that read another store, and repeats those that meet a passing fault. Thread-safe.</summary>
internal sealed class RemoteConnection(RemoteRow row, RemoteSecrets secrets, TimeProvider time, Func<IPAddress, bool> isRefused)
    : IDisposable
{
    /// <summary>Of one request, and of one piece of a body.</summary>
    public const int TriesMax = 3;

    private const int ErrorBytesMax = 64 << 10;

    private readonly HttpMessageInvoker _http = new(RemoteSockets.HandlerOf(row, secrets, isRefused));
    private readonly RemoteSigner _signer = new(row, secrets, time);

    /// <summary>For an answer, and for each read of a body that is left to the caller.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Before the second try. The third waits four times as long.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromMilliseconds(100);

    public TimeProvider Time => time;

    public bool IsPlain => row.IsPlain;

    /// <returns>The answer, whatever its status.</returns>
    /// <exception cref="RemoteStoreException">There is none.</exception>
    public async Task<RemoteResponse> SendAsync(RemoteCall call, CancellationToken cancel)
    {
        for (int tries = 1; ; tries++)
        {
            using var limit = new CancellationTokenSource(Patience, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
            try
            {
                RemoteResponse answer = await TryAsync(call, either.Token);

                // These say nothing about what was asked for. A caller must not take them for a setting that cannot be read.
                if (answer.Status == 407 || (!call.IsHead && RefusesToken(answer)))
                    throw Refusal(answer, "respond");
                if (tries == TriesMax || answer.Status is not (408 or 429 or 500 or 502 or 503 or 504))
                    return answer;
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                throw limit.IsCancellationRequested
                    ? TooSlow()
                    : Unusable("takes no connection. Check the store and the network");
            }
            catch (Exception error) when (error is HttpRequestException or IOException)
            {
                if (tries == TriesMax)
                    throw Unusable($"cannot be reached: {RemoteSockets.Explain(error)}", error);
            }

            await Task.Delay(Pause * tries * tries, time, cancel);
        }
    }

    /// <summary>A fault of the whole store. The words follow its name.</summary>
    public RemoteStoreException Unusable(string words, Exception? inner = null)
        => new(RemoteStoreFault.Unusable, $"The remote {row.Name} at {row.Address} {words}.", inner);

    public RemoteStoreException TooSlow()
        => Unusable($"is too slow: it has not answered within {Patience.TotalSeconds:0.#} s. Check its load and the network");

    /// <summary>The fault for an answer that refuses something.</summary>
    /// <param name="answer">With an error.</param>
    /// <param name="what">Such as "list the bucket photos".</param>
    public RemoteStoreException Refusal(RemoteResponse answer, string what) => Unusable(answer switch
    {
        { Status: 407 } => $"is behind a proxy that responds with 407. {ProxyRoute.CredentialsAdvice}",
        _ when RefusesToken(answer) => $"refuses the session token of the key {row.KeyId}, which "
            + $"{(answer.Code.Contains("Expired", StringComparison.Ordinal) ? "has expired" : "has expired or is wrong")}: "
            + $"{answer.Words}. Give new credentials with 's3d admin remote set --name {row.Name} --key-id ID "
            + "--secret-file FILE --session-token-file FILE'",
        { Code: "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "ExpiredToken" } or { Status: 401 }
            => $"refuses the key {row.KeyId}: {answer.Words}. Give a valid key and secret with 's3d admin remote set'",
        { Code: "RequestTimeTooSkewed" } => $"has another time than this node: {answer.Words}. Set both clocks",
        { Code: "AuthorizationHeaderMalformed" or "InvalidRegion" or "PermanentRedirect" }
            => $"does not take the region {row.Region}: {answer.Words}. Correct --region and --address of 's3d admin remote set'",
        { Status: >= 300 and < 400 }
            => $"answers {answer.Words}, and nodes follow no redirect. Give the final address with 's3d admin remote set'",
        { Status: 403 } => $"refuses the key {row.KeyId} the right to {what}: {answer.Words}. Check the key and its rights",
        { Status: >= 500 and not 501 } => $"fails to {what}: {answer.Words}. Look at its log",
        { Code: "" } => $"answers {answer.Words}, which is no answer of S3. Check that this is the port of its S3 API",
        _ => $"does not {what}: {answer.Words}",
    });

    /// <summary>A whole body; null if it is too long.</summary>
    public static async Task<byte[]?> ReadAsync(HttpContent content, int bytesMax, CancellationToken cancel)
    {
        try
        {
            await content.LoadIntoBufferAsync(bytesMax, cancel);
            return await content.ReadAsByteArrayAsync(cancel);
        }
        catch (HttpRequestException error) when (error.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();

    // MinIO forgets a temporary key when it expires.
    private bool RefusesToken(RemoteResponse answer) => secrets.SessionToken.Length > 0 && answer is
    {
        IsOk: false,
        Code: "ExpiredToken" or "SecurityTokenExpired" or "TokenRefreshRequired" or "InvalidToken" or "InvalidTokenId"
            or "InvalidSecurityToken" or "InvalidAccessKeyId",
    };

    private async Task<RemoteResponse> TryAsync(RemoteCall call, CancellationToken cancel)
    {
        using HttpRequestMessage request = _signer.Sign(call.IsHead ? HttpMethod.Head : HttpMethod.Get, call, SigV4.EmptySha256);

        // Not signed, because the front end of Google Cloud Storage changes this header.
        if (call.AcceptsEncodings)
            request.Headers.TryAddWithoutValidation("Accept-Encoding", "gzip, br, deflate, zstd");
        HttpResponseMessage response = await _http.SendAsync(request, cancel);
        if (response.IsSuccessStatusCode && call is { BytesMax: 0, IsHead: false })
            return new RemoteResponse(response, null);
        using (response)
        {
            int bytesMax = response.IsSuccessStatusCode ? call.BytesMax : ErrorBytesMax;
            return new RemoteResponse(response, call.IsHead ? [] : await ReadAsync(response.Content, bytesMax, cancel));
        }
    }
}
