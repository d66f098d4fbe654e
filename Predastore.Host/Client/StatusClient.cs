using System.Net;
using System.Text.Json;
using Predastore.Host.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Client;

/// <summary>Asks a cluster for its status over HTTPS: the nodes in turn, until one answers.</summary>
internal sealed class StatusClient(TimeProvider time)
{
    /// <summary>One node may take this long before the next is asked.</summary>
    public static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(5);

    private const int AnswerBytesMax = 16 << 20;

    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(1);

    /// <exception cref="StartupException">No endpoint gave an answer; the line has each reason.</exception>
    public async Task<ClusterStatus> GetAsync(StatusTarget target, CancellationToken cancellation)
    {
        using SocketsHttpHandler handler = ClusterHttp.CreateHandler(target, NodeTimeout);
        using var http = new HttpClient(handler) { Timeout = NodeTimeout, MaxResponseContentBufferSize = AnswerBytesMax };
        var reasons = new NodeFailures(target);
        foreach (Uri endpoint in target.Endpoints)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(endpoint, "/_/status"));
            RequestSigner.Sign(request, target, time.GetUtcNow());
            try
            {
                using HttpResponseMessage response = await http.SendAsync(request, cancellation);
                if (!response.IsSuccessStatusCode)
                {
                    reasons.Add($"{endpoint.Authority}: {(int)response.StatusCode} {response.ReasonPhrase}");
                    reasons.Inspect(response.StatusCode, await response.Content.ReadAsByteArrayAsync(cancellation));
                    continue;
                }
                await using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
                return await JsonSerializer.DeserializeAsync(body, ClusterStatusJson.Default.ClusterStatus, cancellation)
                    ?? throw new JsonException("empty response");
            }
            catch (Exception e) when (e is HttpRequestException or JsonException or TaskCanceledException && !cancellation.IsCancellationRequested)
            {
                reasons.Add($"{endpoint.Authority}: " + e switch
                {
                    TaskCanceledException => $"no response within {NodeTimeout.TotalSeconds:0} s",
                    HttpRequestException error => ClusterHttp.Explain(error, endpoint),
                    _ => $"the response is not a cluster status: {e.Message}",
                });
                if (e is TaskCanceledException && await IsUnreadyAsync(http, endpoint, cancellation))
                    reasons.NoteUnready();
            }
        }
        throw reasons.ToError();
    }

    // A node without a quorum looks for a stored access key for longer than this client waits, and then seems to be dead.
    private static async Task<bool> IsUnreadyAsync(HttpClient http, Uri endpoint, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(ReadyTimeout);
        try
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(endpoint, "/_/health/ready"), limit.Token);
            return response.StatusCode == HttpStatusCode.ServiceUnavailable;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
