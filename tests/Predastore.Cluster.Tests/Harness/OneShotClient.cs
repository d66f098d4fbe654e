using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Amazon.S3;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>
/// The most demanding client there can be: it sends every request once, keeps its connection for as long as the server lets it, and goes to
/// another node only where a connection is refused. Whatever else happens to a request is an exception. Not thread-safe.
/// </summary>
/// <param name="cluster">The nodes.</param>
/// <param name="home">Its node.</param>
/// <param name="returns">True if each new connection is tried at its own node first; false if it stays where it has gone.</param>
internal sealed class OneShotClient(ServerHosts cluster, int home, bool returns) : IDisposable
{
    private static readonly TimeSpan RequestMax = TimeSpan.FromSeconds(60);

    private readonly TlsWire _wire = new(cluster.Files.CaFile);
    private readonly Dictionary<int, AmazonS3Client> _signers = cluster.Nodes.ToDictionary(node => node, node => cluster.Client(node));
    private Socket? _socket;
    private SslStream? _tls;
    private int _node;

    /// <summary>Where the last request went.</summary>
    public int Node => _node;

    public Task PutAsync(string bucket, string key, byte[] body) => SendAsync(HttpVerb.PUT, bucket, key, body);

    public Task<byte[]> GetAsync(string bucket, string key) => SendAsync(HttpVerb.GET, bucket, key, []);

    public void Dispose() => Disconnect();

    private async Task<byte[]> SendAsync(HttpVerb verb, string bucket, string key, byte[] body)
    {
        using var limit = new CancellationTokenSource(RequestMax);
        string at = "connecting";
        try
        {
            SslStream tls = await ConnectedAsync(limit.Token);
            at = "sending";
            Uri target = await TlsWire.PresignedAsync(_signers[_node], verb, bucket, key);
            await tls.WriteAsync(Encoding.ASCII.GetBytes(string.Create(
                CultureInfo.InvariantCulture,
                $"{verb} {target.PathAndQuery} HTTP/1.1\r\nHost: {target.Authority}\r\nContent-Length: {body.Length}\r\n\r\n")), limit.Token);
            await tls.WriteAsync(body, limit.Token);
            at = "waiting for the answer";
            string head = await ReadHeadAsync(tls, limit.Token);
            at = "reading the answer";
            byte[] answer = new byte[LengthOf(head)];
            await tls.ReadExactlyAsync(answer, limit.Token);
            if (head.Contains("\r\nConnection: close\r\n", StringComparison.OrdinalIgnoreCase))
                Disconnect();
            return head.StartsWith("HTTP/1.1 200", StringComparison.Ordinal)
                ? answer
                : throw new InvalidDataException($"{head.Split('\r')[0]} {Encoding.UTF8.GetString(answer)}");
        }
        catch (Exception e)
        {
            Disconnect();
            throw new IOException($"{verb} {key} at node {_node}, {at}: {e.GetBaseException().Message}", e);
        }
    }

    private async Task<SslStream> ConnectedAsync(CancellationToken cancel)
    {
        // As every client with a pool does: a connection that has ended meanwhile is not used.
        if (_socket is not null && _socket.Poll(0, SelectMode.SelectRead))
            Disconnect();
        if (_tls is not null)
            return _tls;
        if (returns || _node == 0)
            _node = home;
        for (int tries = 1; ; tries++)
        {
            try
            {
                _socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await _socket.ConnectAsync(new IPEndPoint(IPAddress.Parse(cluster.Address(_node)), ClusterFolder.S3Port), cancel);
                break;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused && tries < cluster.Shape.Nodes)
            {
                _socket!.Dispose();
                _node = (_node % cluster.Shape.Nodes) + 1;
            }
        }

        return _tls = await _wire.EncryptAsync(new NetworkStream(_socket, ownsSocket: true), cluster.Address(_node), cancel);
    }

    private void Disconnect()
    {
        _tls?.Dispose();
        _socket?.Dispose();
        (_tls, _socket) = (null, null);
    }

    private static async Task<string> ReadHeadAsync(SslStream tls, CancellationToken cancel)
    {
        var head = new StringBuilder();
        byte[] next = new byte[1];
        while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await tls.ReadExactlyAsync(next, cancel);
            head.Append((char)next[0]);
        }

        return head.ToString();
    }

    private static int LengthOf(string head)
    {
        const string name = "\r\nContent-Length: ";
        int at = head.IndexOf(name, StringComparison.OrdinalIgnoreCase);
        return at < 0
            ? throw new InvalidDataException($"no length: {head}")
            : int.Parse(head[(at + name.Length)..head.IndexOf('\r', at + name.Length)], CultureInfo.InvariantCulture);
    }
}
