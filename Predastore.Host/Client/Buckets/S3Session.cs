using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Outbound;

namespace Predastore.Host.Client.Buckets;

/// <summary>Sends idempotent S3 requests to the nodes in turn, and stays with the node that responds.</summary>
internal sealed class S3Session(StatusTarget target, TimeProvider time, CancellationToken cancel) : IDisposable
{
    private const int ResponseBytesMax = 16 << 20;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5), Pause = TimeSpan.FromMilliseconds(500);

    private readonly SigV4Signer _signer = new(target.Credentials.AccessKeyId, target.Credentials.SecretAccessKey, target.Region);
    private readonly HttpClient _http = new(ClusterHttp.CreateHandler(target, ConnectTimeout))
    {
        Timeout = AdminClient.ActionTimeout,
        MaxResponseContentBufferSize = ResponseBytesMax,
    };

    private int _node;

    /// <summary>How long to retry a request while no node is available. Each node is tried at least once.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>Returns the first response with a status below 500.</summary>
    /// <param name="method">The HTTP method.</param>
    /// <param name="resource">The path without its first slash, and the query: sorted, encoded, and with every '='.</param>
    /// <param name="body">The document to send.</param>
    /// <param name="headers">Further headers, with names in lower case.</param>
    public async Task<S3Response> SendAsync(
        HttpMethod method, string resource, string body = "", params (string Name, string Value)[] headers)
    {
        for (long started = time.GetTimestamp(); ; await Task.Delay(Pause, time, cancel))
        {
            var failures = new NodeFailures(target);
            for (int tried = 0; tried < target.Endpoints.Count; tried++, _node = (_node + 1) % target.Endpoints.Count)
            {
                var uri = new Uri(target.Endpoints[_node], "/" + resource);
                try
                {
                    S3Response response = await SendOnceAsync(method, uri, Encoding.UTF8.GetBytes(body), headers);
                    if (response is { Status: 403, ErrorCode: "SignatureDoesNotMatch" or "InvalidAccessKeyId" }
                        && target.DenialHint is { } hint)
                        throw new StartupException($"access denied: {hint}", ExitCode.Unreachable) { IsDenial = true };
                    if (response.Status < 500)
                        return response;
                    failures.Add($"{uri.Authority}: {response.Problem}");
                }
                catch (HttpRequestException error)
                {
                    failures.Add($"{uri.Authority}: {ClusterHttp.Explain(error, uri)}");
                }
                catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
                {
                    failures.Add($"{uri.Authority}: timed out");
                }
            }

            if (time.GetElapsedTime(started) >= Wait)
                throw failures.ToError();
        }
    }

    /// <summary>Runs an admin action that changes nothing. Returns null if the key may not.</summary>
    public async Task<TAnswer?> TryAdminAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> action, TRequest request)
        where TAnswer : class
    {
        try
        {
            return await new AdminClient(time).RunAsync(target, action, request, AdminClient.ActionTimeout, cancel);
        }
        catch (StartupException error) when (error.IsDenial)
        {
            return null;
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<S3Response> SendOnceAsync(HttpMethod method, Uri uri, byte[] body, (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, uri) { Content = body.Length > 0 ? new ByteArrayContent(body) : null };
        string payload = Convert.ToHexStringLower(SHA256.HashData(body));
        _signer.Sign(request, uri.Authority, uri.AbsolutePath, uri.Query.TrimStart('?'), payload, time.GetUtcNow(),
            [.. headers, .. target.SessionHeaders]);
        using HttpResponseMessage response = await _http.SendAsync(request, cancel);
        return new S3Response((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancel));
    }
}
