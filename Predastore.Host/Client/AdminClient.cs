using System.Net;
using System.Text.Json;
using Predastore.Host.Config;
using Predastore.Http.Admin;

namespace Predastore.Host.Client;

/// <summary>Asks a cluster for an action over HTTPS: the nodes in turn, until one answers.</summary>
internal sealed class AdminClient(TimeProvider time)
{
    private const int AnswerBytesMax = 16 << 20;
    private const int BufferBytes = 256 << 10;
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(15);

    /// <summary>An action may take this long on the node that carries it out, unless it says otherwise.</summary>
    public static readonly TimeSpan ActionTimeout = TimeSpan.FromSeconds(60);

    /// <param name="target">Whom to ask, whom to trust and how to sign.</param>
    /// <param name="action">If it changes something, only a node that certainly did nothing is followed by the next.</param>
    /// <param name="timeout">For the answer of one node; one that cannot be connected to within 15 seconds is passed over.</param>
    /// <exception cref="StartupException">It was refused, or nobody answered; one line.</exception>
    public async Task<TAnswer> RunAsync<TRequest, TAnswer>(
        StatusTarget target, AdminContract<TRequest, TAnswer> action, TRequest request, TimeSpan timeout, CancellationToken cancel)
    {
        bool changes = action.Effect == AdminEffect.Changes;
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, action.Request);
        using SocketsHttpHandler handler = ClusterHttp.CreateHandler(target, ConnectTimeout);
        using var http = new HttpClient(handler) { Timeout = timeout, MaxResponseContentBufferSize = AnswerBytesMax };
        var reasons = new NodeFailures(target);
        foreach (Uri endpoint in target.Endpoints)
        {
            long began = time.GetTimestamp();
            try
            {
                using HttpRequestMessage message = Sign(target, endpoint, action, body);
                using HttpResponseMessage response = await http.SendAsync(message, cancel);
                byte[] answer = await response.Content.ReadAsByteArrayAsync(cancel);
                if (response.IsSuccessStatusCode)
                    return JsonSerializer.Deserialize(answer, action.Answer) ?? throw new JsonException("empty response");
                string why = MessageOf(answer) ?? $"{(int)response.StatusCode} {response.ReasonPhrase}";
                // While the cluster is upgraded, another node may run a version that has the action.
                bool isOlder = response.StatusCode == HttpStatusCode.NotFound && why.StartsWith("There is no such action", StringComparison.Ordinal);
                if (changes && response.StatusCode == HttpStatusCode.ServiceUnavailable && IsInDoubt(why))
                    throw InDoubt(endpoint, why.TrimEnd('.'));
                if (!isOlder && response.StatusCode is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.Forbidden))
                    throw new StartupException(why, ExitCode.Refused);
                reasons.Inspect(response.StatusCode, answer);
                reasons.Add($"{endpoint.Authority}: {(response.StatusCode == HttpStatusCode.Forbidden ? "403 Forbidden" : why)}");
            }
            catch (HttpRequestException error) when (!changes || error.HttpRequestError is HttpRequestError.ConnectionError
                or HttpRequestError.NameResolutionError or HttpRequestError.SecureConnectionError)
            {
                reasons.Add($"{endpoint.Authority}: {ClusterHttp.Explain(error, endpoint)}");
            }
            catch (TaskCanceledException) when (!cancel.IsCancellationRequested && time.GetElapsedTime(began) < timeout / 2)
            {
                // Only the limit for connecting ends so early. Nothing was sent, so the next node may be asked for a change too.
                reasons.Add($"{endpoint.Authority}: no connection within {ConnectTimeout.TotalSeconds:0} s");
            }
            catch (Exception error) when (error is HttpRequestException or JsonException
                || (error is TaskCanceledException && !cancel.IsCancellationRequested))
            {
                string why = error is HttpRequestException broken ? ClusterHttp.Explain(broken, endpoint)
                    : error is JsonException ? $"unexpected response: {error.Message}"
                    : $"no response within {timeout.TotalSeconds:0} s";
                if (changes)
                    throw InDoubt(endpoint, why);
                reasons.Add($"{endpoint.Authority}: {why}");
            }
        }

        throw reasons.ToError();
    }

    /// <summary>Writes what an action answers with to a file that can be written anew, from the first node that gives all of it.</summary>
    /// <param name="target">Whom to ask, whom to trust and how to sign.</param>
    /// <param name="action">It changes nothing.</param>
    /// <param name="file">Gets the bytes; each try begins at its start.</param>
    /// <param name="check">Throws <see cref="InvalidDataException"/> if the file is not whole.</param>
    /// <param name="cancel">Ends it.</param>
    /// <exception cref="StartupException">No node gave it; one line.</exception>
    public async Task DownloadAsync(
        StatusTarget target, AdminContract<NoArguments> action, FileStream file, Action<FileStream> check, CancellationToken cancel)
    {
        using SocketsHttpHandler handler = ClusterHttp.CreateHandler(target, ConnectTimeout);
        using var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        var reasons = new NodeFailures(target);
        foreach (Uri endpoint in target.Endpoints)
        {
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            silence.CancelAfter(ActionTimeout);
            try
            {
                file.SetLength(0);
                using HttpRequestMessage message = Sign(target, endpoint, action, []);
                using HttpResponseMessage response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, silence.Token);
                await using Stream body = await response.Content.ReadAsStreamAsync(silence.Token);
                byte[] buffer = new byte[BufferBytes];
                for (int count; (count = await body.ReadAsync(buffer, silence.Token)) > 0;)
                {
                    await file.WriteAsync(buffer.AsMemory(0, count), silence.Token);
                    silence.CancelAfter(ActionTimeout);
                    reasons.Inspect(response.StatusCode, buffer.AsSpan(0, count));
                    if (!response.IsSuccessStatusCode)
                        throw new InvalidDataException(MessageOf(buffer[..count]) ?? $"{(int)response.StatusCode} {response.ReasonPhrase}");
                }

                check(file);
                return;
            }
            catch (HttpRequestException error)
            {
                reasons.Add($"{endpoint.Authority}: {ClusterHttp.Explain(error, endpoint)}");
            }
            catch (Exception error) when (error is InvalidDataException or HttpIOException)
            {
                reasons.Add($"{endpoint.Authority}: {error.Message}");
            }
            catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
            {
                reasons.Add($"{endpoint.Authority}: no data received for {ActionTimeout.TotalSeconds:0} s");
            }
        }

        throw reasons.ToError();
    }

    public HttpRequestMessage Sign(StatusTarget target, Uri endpoint, AdminContract action, byte[] body)
    {
        var uri = new Uri(endpoint, "/_/admin/" + action.Name);
        var message = new HttpRequestMessage(HttpMethod.Post, uri) { Content = new ByteArrayContent(body) };
        message.Content.Headers.ContentType = new("application/json");
        RequestSigner.Sign(message, target, time.GetUtcNow(), body);
        return message;
    }

    public static string? MessageOf(byte[] answer)
    {
        try
        {
            return JsonSerializer.Deserialize(answer, AdminErrorJson.Default.AdminError)?.Message;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // Version 0.2.0 answers 503 also if a change of identities has an unknown outcome. Only its words tell.
    private static bool IsInDoubt(string why)
        => why.Contains("may still take effect", StringComparison.Ordinal)
            || why.Contains("may have taken effect", StringComparison.Ordinal);

    private static StartupException InDoubt(Uri endpoint, string why) => new(
        $"{endpoint.Authority}: {why}; the cluster may have carried out the request, so check before you retry",
        ExitCode.Refused);
}
