using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Predastore.Shards.Transport;

/// <summary>One authenticated TLS 1.3 connection.</summary>
internal sealed class TlsConnection : IDisposable
{
    private const int KeepAliveSeconds = 8;
    private const int KeepAliveProbes = 3;

    private readonly Socket _socket;
    private readonly Stream _below;

    private TlsConnection(Socket socket, TlsLayers stream, uint node, byte version)
    {
        Version = version;
        _socket = socket;
        Stream = stream;
        _below = stream.Below;
        Node = node;
        Remote = socket.RemoteEndPoint;
    }

    public SslStream Stream { get; }

    /// <summary>The socket below <see cref="Stream"/>, if threads block on it.</summary>
    public BlockingSocketStream? Blocking => _below as BlockingSocketStream;

    /// <summary>Who the certificate at the other end is bound to.</summary>
    public uint Node { get; }

    /// <summary>Version of the protocol that both ends speak.</summary>
    public byte Version { get; }

    public EndPoint? Remote { get; }

    /// <summary>Timestamp of the last exchange's end; 0 before the first.</summary>
    public long UsedAt { get; set; }

    /// <summary>
    /// True if the peer has closed, or sent something nobody asked for: between two exchanges nothing may arrive.
    /// </summary>
    public bool IsStale
    {
        get
        {
            try
            {
                return _socket.Poll(0, SelectMode.SelectRead);
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return true;
            }
        }
    }

    /// <summary>Dials, authenticates, and makes sure that it is the node that was meant.</summary>
    /// <exception cref="TransportException">It cannot be reached in time, or is somebody else.</exception>
    public static async Task<TlsConnection> DialAsync(
        Peer peer, ClusterTrust trust, AlpnVersions protocol, TransportOptions options, CancellationToken cancel)
    {
        string? distrust = null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(options.DialTimeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        KeepAlive(socket);
        TlsLayers? stream = null;
        try
        {
            if (options.Blocking)
                await BlockingSocketStream.ConnectAsync(socket, peer, limit.Token).ConfigureAwait(false);
            else
                await socket.ConnectAsync(peer.Host, peer.Port, limit.Token).ConfigureAwait(false);
            stream = StreamOf(socket, options);
            await HandshakeAsync(socket, stream, trust.ClientOptions(peer.Node, protocol, reason => distrust = reason), limit.Token).ConfigureAwait(false);
            return Checked(socket, stream, protocol);
        }
        catch (Exception e)
        {
            stream?.Dispose();
            socket.Dispose();
            if (cancel.IsCancellationRequested) throw new OperationCanceledException(e.Message, e, cancel);
            string reason = distrust ?? (limit.IsCancellationRequested ? NoHandshake(options.DialTimeout) : e.Message);
            throw new TransportException($"{peer} cannot be reached over TLS: {reason}", e) { Distrusted = distrust is not null };
        }
    }

    /// <summary>Authenticates a peer that has connected. The socket is closed on failure.</summary>
    /// <exception cref="TransportException">It shows no certificate of this cluster, speaks another protocol, or is too slow.</exception>
    public static async Task<TlsConnection> AcceptAsync(
        Socket socket, ClusterTrust trust, AlpnVersions protocol, TransportOptions options, CancellationToken cancel)
    {
        string? distrust = null;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(options.HandshakeTimeout);
        TlsLayers? stream = null;
        try
        {
            socket.NoDelay = true;
            KeepAlive(socket);
            stream = StreamOf(socket, options);
            await stream.AuthenticateAsServerAsync(trust.ServerOptions(protocol, reason => distrust = reason), limit.Token).ConfigureAwait(false);
            return Checked(socket, stream, protocol);
        }
        catch (Exception e)
        {
            stream?.Dispose();
            socket.Dispose();
            string reason = distrust ?? (e is OperationCanceledException ? NoHandshake(options.HandshakeTimeout) : e.Message);
            throw new TransportException($"refused a connection: {reason}", e);
        }
    }

    /// <summary>Writes bytes with few system calls, however many records they make. One write at a time.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, bool flush, CancellationToken cancel)
    {
        var bulk = _below as BulkSocketStream;
        bulk?.Gathers = true;
        await Stream.WriteAsync(bytes, cancel).ConfigureAwait(false);
        if (!flush) return;
        await _below.FlushAsync(cancel).ConfigureAwait(false);
        bulk?.Gathers = false;
    }

    /// <summary>Closes the socket from any thread; pending operations fail.</summary>
    public void Cut() => _socket.Dispose();

    /// <inheritdoc/>
    public void Dispose()
    {
        Stream.Dispose();
        _socket.Dispose();
    }

    private static TlsLayers StreamOf(Socket socket, TransportOptions options)
        => new(options.Blocking ? new BlockingSocketStream(socket) : new BulkSocketStream(socket));

    // A host that is gone sends nothing. Keep-alive detects it, so that an exchange that may pause for minutes does not wait that long.
    private static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
    }

    private static TlsConnection Checked(Socket socket, TlsLayers stream, AlpnVersions protocol)
    {
        // A peer that offers no ALPN protocol passes the negotiation, so refuse it here.
        byte version = protocol.Of(stream.NegotiatedApplicationProtocol);
        if (version == 0)
            throw new AuthenticationException($"the peer does not speak {protocol}");
        if (!stream.IsMutuallyAuthenticated || stream.RemoteCertificate is not System.Security.Cryptography.X509Certificates.X509Certificate2 cert
            || !NodeName.TryRead(cert, out uint node))
            throw new AuthenticationException("the peer has no certificate of this cluster");
        return new TlsConnection(socket, stream, node, version);
    }

    private static string NoHandshake(TimeSpan limit) => $"no handshake within {limit.TotalSeconds:0.#} s";

    // Run the handshake on a thread of its own. It has many steps, and in a busy process each would queue in the thread pool behind the requests that
    // need this connection.
    private static Task HandshakeAsync(Socket socket, SslStream stream, SslClientAuthenticationOptions options, CancellationToken cancel)
        => BlockingSocketStream.OnThreadAsync(socket, () => stream.AuthenticateAsClient(options), cancel);

    private sealed class TlsLayers(Stream below) : SslStream(below)
    {
        public Stream Below => InnerStream;
    }
}
