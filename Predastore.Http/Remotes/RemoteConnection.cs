using System.Security.Cryptography;
using System.Net;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Auth;
using Predastore.Shards;

namespace Predastore.Http.Remotes;

/// <summary>Sends read requests to a remote, and retries transient failures. Thread-safe.</summary>
internal sealed class RemoteConnection(RemoteRow row, RemoteSecrets secrets, TimeProvider time, Func<IPAddress, bool> isRefused)
    : IDisposable
{
    /// <summary>Attempts for one request, and for one read of a body.</summary>
    public const int TriesMax = 3;

    private const int ErrorBytesMax = 64 << 10;
    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromMinutes(1);

    private readonly HttpMessageInvoker _http = new(RemoteSockets.HandlerOf(row, secrets, isRefused));
    private readonly RemoteSigner _signer = new(row, secrets, time);

    /// <summary>The timeout for a response, and for each read of a streamed body.</summary>
    public TimeSpan ResponseTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The delay before the second attempt. The third attempt waits four times as long.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromMilliseconds(100);

    public TimeProvider Time => time;

    public bool IsPlain => row.IsPlain;

    public string Address => row.Address;

    /// <returns>The response, whatever its status.</returns>
    /// <exception cref="RemoteStoreException">
    /// The remote did not respond, or the proxy credentials or session token were rejected.
    /// </exception>
    public async Task<RemoteResponse> SendAsync(RemoteCall call, CancellationToken cancel)
    {
        for (int tries = 1; ; tries++)
        {
            using var timeout = new CancellationTokenSource(ResponseTimeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
            try
            {
                RemoteResponse response = await SendOnceAsync(call, linked.Token);

                // These errors say nothing about the resource. A caller must not mistake them for an unreadable setting.
                if (response.Status == 407 || (!call.IsHead && RejectsSessionToken(response)))
                    throw Refusal(response, "respond");
                if (tries == TriesMax || response.Status is not (408 or 429 or 500 or 502 or 503 or 504))
                    return response;
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                throw timeout.IsCancellationRequested
                    ? TooSlow()
                    : Unusable("does not accept connections. Check the store and the network");
            }
            catch (Exception error) when (error is HttpRequestException or IOException)
            {
                if (tries == TriesMax)
                    throw Unusable($"cannot be reached: {RemoteSockets.Explain(error)}", error);
            }

            await Task.Delay(ExponentialBackoff.Delay(tries - 1, RetryDelay, RetryDelayMax, factor: 4), time, cancel);
        }
    }

    /// <summary>
    /// An error that affects the whole remote. <paramref name="problem"/> continues "The remote NAME at ADDRESS".
    /// </summary>
    public RemoteStoreException Unusable(string problem, Exception? inner = null)
        => new(RemoteStoreFault.Unusable, $"The remote {row.Name} at {row.Address} {problem}.", inner);

    public RemoteStoreException TooSlow()
        => Unusable(
            $"is too slow: it did not respond within {ResponseTimeout.TotalSeconds:0.#} s. Check its load and the network");

    /// <summary>Turns an error response into an exception that says what to do.</summary>
    /// <param name="response">The error response.</param>
    /// <param name="action">What was attempted, such as "list the bucket photos".</param>
    public RemoteStoreException Refusal(RemoteResponse response, string action) => Unusable(response switch
    {
        { Status: 407 } => $"is behind a proxy that responds with 407. {ProxyRoute.CredentialsAdvice}",
        _ when RejectsSessionToken(response) => $"rejects the session token of the access key {row.KeyId}, which "
            + $"{(response.Code.Contains("Expired", StringComparison.Ordinal) ? "has expired" : "has expired or is wrong")}: "
            + $"{response.Summary}. Set new credentials with 's3d admin remote set --name {row.Name} --key-id ID "
            + "--secret-file FILE --session-token-file FILE'",
        { Code: "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "ExpiredToken" } or { Status: 401 }
            => $"rejects the access key {row.KeyId}: {response.Summary}. Set a valid key and secret with 's3d admin remote set'",
        { Code: "RequestTimeTooSkewed" }
            => $"has a clock that differs from this node's: {response.Summary}. Synchronize both clocks",
        { Code: "AuthorizationHeaderMalformed" or "InvalidRegion" or "PermanentRedirect" }
            => $"rejects the region {row.Region}: {response.Summary}. Correct --region and --address of 's3d admin remote set'",
        { Status: >= 300 and < 400 }
            => $"responds with {response.Summary}, but redirects are not followed. "
                + "Set the final address with 's3d admin remote set'",
        { Status: 403 }
            => $"denies the access key {row.KeyId} permission to {action}: {response.Summary}. Check the key and its permissions",
        { Status: >= 500 and not 501 } => $"failed to {action}: {response.Summary}. Check its log",
        { Code: "" }
            => $"responds with {response.Summary}, which is not an S3 response. Check that this is the port of its S3 API",
        _ => $"refused to {action}: {response.Summary}",
    });

    /// <summary>Buffers a whole body. Returns null if it is larger than <paramref name="bytesMax"/>.</summary>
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

    // MinIO forgets a temporary key when it expires, and then responds with InvalidAccessKeyId.
    private bool RejectsSessionToken(RemoteResponse response) => secrets.SessionToken.Length > 0 && response is
    {
        IsOk: false,
        Code: "ExpiredToken" or "SecurityTokenExpired" or "TokenRefreshRequired" or "InvalidToken" or "InvalidTokenId"
            or "InvalidSecurityToken" or "InvalidAccessKeyId",
    };

    private async Task<RemoteResponse> SendOnceAsync(RemoteCall call, CancellationToken cancel)
    {
        HttpMethod method = call.Change ?? (call.IsHead ? HttpMethod.Head : HttpMethod.Get);
        using HttpRequestMessage request = call.Body is { } body
            ? _signer.Sign(method, call, Convert.ToHexStringLower(SHA256.HashData(body)), new ByteArrayContent(body))
            : _signer.Sign(method, call, SigV4.EmptySha256);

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
