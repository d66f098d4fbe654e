using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Outbound;
using Predastore.Http.Remotes;

namespace Predastore.Http.Tests.Remotes;

/// <summary>A store on loopback that responds with the bytes that a test gives it, and keeps the requests as they came.</summary>
internal sealed class ScriptedStore : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _ending = new();
    private readonly Func<string, string?> _answer;

    /// <param name="answer">Gets the head of a request. After null the store stays silent.</param>
    /// <param name="isRefused">The addresses that the client does not connect to.</param>
    /// <param name="timeout">Of the client.</param>
    public ScriptedStore(Func<string, string?> answer, Func<IPAddress, bool>? isRefused = null, TimeSpan? timeout = null)
    {
        _answer = answer;
        _listener.Start();
        var row = new RemoteRow { Name = "old", Address = $"http://{_listener.LocalEndpoint}", Region = "here", KeyId = "key" };
        Client = new RemoteStore(new RemoteConnection(row, "secret", TimeProvider.System, isRefused ?? AddressFilter.IsLinkLocal)
        {
            RetryDelay = TimeSpan.Zero,
            ResponseTimeout = timeout ?? TimeSpan.FromMinutes(1),
        })
        {
            AllowsUnsortedListings = true,
        };
        _ = AcceptAsync();
    }

    public RemoteStore Client { get; }

    public string Address => $"http://{_listener.LocalEndpoint}";

    /// <summary>Responds to the health checks around listings. By default the store is healthy.</summary>
    public Func<string, string?> AnswerProbe { get; set; } = _ => Error(404, "NoSuchKey");

    /// <summary>Method and target of each, except health checks.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    public static string Answer(int status, string body = "", params string[] headers)
        => $"HTTP/1.1 {status} X\r\nConnection: close\r\n{string.Concat(headers.Select(header => header + "\r\n"))}"
            + (headers.Any(one => one.StartsWith("Content-Length", StringComparison.Ordinal))
                ? ""
                : $"Content-Length: {body.Length}\r\n")
            + $"\r\n{body}";

    public static string Error(int status, string code) => Answer(status, $"<Error><Code>{code}</Code></Error>");

    public void Dispose()
    {
        Client.Dispose();
        _ending.Cancel();
        _listener.Dispose();
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        CancellationToken ending = _ending.Token;
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(ending), ending);
    }

    private async Task ServeAsync(TcpClient client, CancellationToken ending)
    {
        using (client)
        {
            using var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
            List<string> head = [];
            while (await reader.ReadLineAsync(ending) is { Length: > 0 } line)
                head.Add(line);
            bool isProbe = head[0].Contains(RemoteHealth.ProbePrefix, StringComparison.Ordinal)
                || head[0].Contains("/minio/health/", StringComparison.Ordinal);
            if (!isProbe)
                Requests.Enqueue(head[0].Replace(" HTTP/1.1", "", StringComparison.Ordinal));
            if ((isProbe ? AnswerProbe : _answer)(string.Join('\n', head)) is not { } answer)
                await Task.Delay(Timeout.Infinite, ending);
            else
                await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(answer), ending);
        }
    }
}
