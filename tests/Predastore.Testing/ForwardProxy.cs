using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Predastore.Testing;

/// <summary>An HTTP proxy on loopback that demands credentials. Whatever host a request names, it goes to one server.</summary>
public sealed class ForwardProxy : IDisposable
{
    public const string Password = "pass:wörd of the proxy", Credentials = "proxy-user:" + Password;

    private static readonly string Login
        = $"Proxy-Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(Credentials))}";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _ending = new();
    private readonly IPEndPoint _server;
    private readonly X509Certificate2? _certificate;
    private int _connections;

    /// <param name="server">Where everything goes.</param>
    /// <param name="certificate">With one, clients speak TLS to the proxy.</param>
    public ForwardProxy(IPEndPoint server, X509Certificate2? certificate = null)
    {
        (_server, _certificate) = (server, certificate);
        _listener.Start();
        _ = AcceptAsync(_ending.Token);
    }

    public string Url => $"{(_certificate is null ? "http" : "https")}://{_listener.LocalEndpoint}";

    public int Connections => _connections;

    /// <summary>The heads of the requests that it has passed on.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    public void Dispose()
    {
        _ending.Cancel();
        _listener.Dispose();
        _ending.Dispose();
    }

    private static async Task<string[]> ReadHeadAsync(Stream from, CancellationToken ending)
    {
        var head = new StringBuilder();
        byte[] one = new byte[1];
        while (head.Length < 4 || head.ToString(head.Length - 4, 4) != "\r\n\r\n")
        {
            await from.ReadExactlyAsync(one, ending);
            head.Append((char)one[0]);
        }

        return head.ToString().Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
    }

    private static ValueTask WriteHeadAsync(Stream to, IEnumerable<string> lines, CancellationToken ending)
        => to.WriteAsync(Encoding.Latin1.GetBytes(string.Join("\r\n", lines) + "\r\n\r\n"), ending);

    private async Task AcceptAsync(CancellationToken ending)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(ending), ending);
    }

    private async Task ServeAsync(TcpClient client, CancellationToken ending)
    {
        Interlocked.Increment(ref _connections);
        await using Stream stream = _certificate is null ? client.GetStream() : new SslStream(client.GetStream());
        try
        {
            if (stream is SslStream tls)
                await tls.AuthenticateAsServerAsync(new() { ServerCertificate = _certificate }, ending);
            await PassAsync(stream, ending);
        }
        catch (Exception error) when (error is IOException or SocketException or AuthenticationException)
        {
            // The client sees that the connection ends.
        }
    }

    private async Task PassAsync(Stream client, CancellationToken ending)
    {
        string[] head = await ReadHeadAsync(client, ending);
        if (!head.Contains(Login))
        {
            await WriteHeadAsync(client, ["HTTP/1.1 407 Login", "Connection: close", "Content-Length: 0"], ending);

            // An unread body would reset the connection before the client has the response.
            await client.CopyToAsync(Stream.Null, ending);
            return;
        }

        Requests.Enqueue(string.Join('\n', head));
        using var server = new TcpClient();
        await server.ConnectAsync(_server, ending);
        string[] words = head[0].Split(' ');
        if (words[0] == "CONNECT")
        {
            await WriteHeadAsync(client, ["HTTP/1.1 200 Connection established"], ending);
        }
        else
        {
            // One request for each connection, so that the proxy sees them all.
            string line = $"{words[0]} {words[1][words[1].IndexOf('/', "http://".Length)..]} {words[2]}";
            string[] passed = [line, .. head[1..].Where(one => one != Login), "Connection: close"];
            await WriteHeadAsync(server.GetStream(), passed, ending);
        }

        await Task.WhenAny(client.CopyToAsync(server.GetStream(), ending), server.GetStream().CopyToAsync(client, ending));
    }
}
