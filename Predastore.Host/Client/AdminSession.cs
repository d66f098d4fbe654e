using System.Net;
using System.Text.Json;
using Predastore.Host.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Client;

/// <summary>Asks a cluster many times for actions that change nothing. It keeps its connections, and stays with a node while that answers. Thread-safe.</summary>
internal sealed class AdminSession(StatusTarget target, TimeProvider time, TimeSpan timeout) : IDisposable
{
    private const int AnswerBytesMax = 64 << 20;

    private readonly AdminClient _signer = new(time);
    private readonly HttpClient _http = new(ClusterHttp.CreateHandler(target, timeout)) { Timeout = timeout, MaxResponseContentBufferSize = AnswerBytesMax };
    private volatile int _preferred;

    /// <exception cref="StartupException">With <see cref="ExitCode.Refused"/> if a node refused, else nobody answered.</exception>
    public async Task<byte[]> AskAsync<T>(AdminContract<T> action, T request, CancellationToken cancel)
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, action.Request);
        var reasons = new NodeFailures(target);
        foreach (int at in Enumerable.Range(_preferred, target.Endpoints.Count).Select(at => at % target.Endpoints.Count))
        {
            (byte[]? answer, string why) = await TryAsync(target.Endpoints[at], action, body, reasons, cancel);
            if (answer is not null)
            {
                _preferred = at;
                return answer;
            }

            reasons.Add($"{target.Endpoints[at].Authority}: {why}");
        }

        throw reasons.ToError();
    }

    /// <summary>Asks all nodes at once.</summary>
    /// <returns>Null if one or more have answered, else why they have not.</returns>
    public async Task<string?> TellAllAsync<T>(AdminContract<T> action, T request, CancellationToken cancel)
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, action.Request);
        (byte[]? Answer, string Why)[] all = await Task.WhenAll(
            target.Endpoints.Select(endpoint => TryAsync(endpoint, action, body, failures: null, cancel)));
        return all.Any(one => one.Answer is not null) ? null : string.Join("; ", all.Select(one => one.Why).Distinct());
    }

    public void Dispose() => _http.Dispose();

    private async Task<(byte[]? Answer, string Why)> TryAsync(
        Uri endpoint, AdminContract action, byte[] body, NodeFailures? failures, CancellationToken cancel)
    {
        try
        {
            using HttpRequestMessage message = _signer.Sign(target, endpoint, action, body);
            using HttpResponseMessage response = await _http.SendAsync(message, cancel);
            byte[] answer = await response.Content.ReadAsByteArrayAsync(cancel);
            if (response.IsSuccessStatusCode)
                return (answer, "");
            string why = AdminClient.MessageOf(answer) ?? $"{(int)response.StatusCode} {response.ReasonPhrase}";
            failures?.Inspect(response.StatusCode, answer);
            if (failures is null && response.StatusCode == HttpStatusCode.Forbidden)
                why = "access denied: the access key is wrong, or is not an admin key";
            return response.StatusCode == HttpStatusCode.Conflict ? throw new StartupException(why, ExitCode.Refused) : (null, why);
        }
        catch (HttpRequestException error)
        {
            return (null, ClusterHttp.Explain(error, endpoint));
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return (null, $"no response within {timeout.TotalSeconds:0} s");
        }
    }
}
