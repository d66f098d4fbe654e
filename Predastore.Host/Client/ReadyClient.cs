using System.Net;

namespace Predastore.Host.Client;

/// <summary>Polls <c>/_/health/ready</c> of nodes until all answer 200.</summary>
internal sealed class ReadyClient(TimeProvider time)
{
    private const string NotReady = "; the node runs, but is starting, stopping or without a quorum, and 's3d status' says which";

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Asks every node at least once, so that a short time limit does not end before a slow machine has sent its first request.</summary>
    /// <returns>The endpoints that were not ready when the time was over, with the last reason of each; empty when all are.</returns>
    public async Task<IReadOnlyList<string>> WaitAsync(StatusTarget target, TimeSpan timeout, CancellationToken cancellation)
    {
        using SocketsHttpHandler handler = ClusterHttp.CreateHandler(target, AnswerTimeout);
        using var http = new HttpClient(handler) { Timeout = AnswerTimeout };
        using var over = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, over.Token);
        string?[] reasons = await Task.WhenAll(
            target.Endpoints.Select(endpoint => WaitOneAsync(http, endpoint, either.Token, cancellation)));
        cancellation.ThrowIfCancellationRequested();
        return [.. reasons.OfType<string>()];
    }

    private async Task<string?> WaitOneAsync(
        HttpClient http, Uri endpoint, CancellationToken over, CancellationToken cancellation)
    {
        string reason = "not contacted yet";
        while (true)
        {
            try
            {
                using HttpResponseMessage response = await http.GetAsync(new Uri(endpoint, "/_/health/ready"), cancellation);
                if (response.IsSuccessStatusCode)
                    return null;
                reason = $"{(int)response.StatusCode} {response.ReasonPhrase}"
                    + (response.StatusCode == HttpStatusCode.ServiceUnavailable ? NotReady : "");
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                if (!cancellation.IsCancellationRequested)
                    reason = e is HttpRequestException error
                        ? ClusterHttp.Explain(error, endpoint)
                        : $"no response within {AnswerTimeout.TotalSeconds:0} s";
            }
            try
            {
                await Task.Delay(Poll, time, over);
            }
            catch (OperationCanceledException)
            {
                return $"{endpoint.Authority}: {reason}";
            }
        }
    }
}
