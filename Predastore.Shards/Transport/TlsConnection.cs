using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Predastore.Shards.Transport;

/// <summary>One authenticated TLS 1.3 connection.</summary>
internal sealed class TlsConnection : IDisposable
{
    private const int KeepAliveSeconds = 8;
    private const int KeepAliveProbes = 3;

    private readonly Socket _socket;
    private readonly NetworkStream _below;
    private string? _distrust;

    private TlsConnection(NetworkStream below, ClusterTrust trust, uint? dialled, AlpnVersions protocol, bool carriesShards)
    {
        (_socket, _below, Remote) = (below.Socket, below, below.Socket.RemoteEndPoint);
        Stream = carriesShards && trust.Engine == TlsEngine.OpenSsl && below is BulkSocketStream bulk
            ? new OpenSslStream(trust.NewSession(dialled, protocol, node => Node = node, Distrust), bulk, bulk.Gatherer)
            : new SslStream(below);
    }

    /// <summary>The decrypted bytes. On the control plane, whose messages are small, it is always an SslStream.</summary>
    public Stream Stream { get; }

    /// <summary>The socket below <see cref="Stream"/>, if threads block on it.</summary>
    public BlockingSocketStream? Blocking => _below as BlockingSocketStream;

    /// <summary>Who the certificate at the other end is bound to.</summary>
    public uint Node { get; private set; }

    /// <summary>Version of the protocol that both ends speak.</summary>
    public byte Version { get; private set; }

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
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(options.DialTimeout);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        KeepAlive(socket);
        TlsConnection? connection = null;
        try
        {
            if (options.Blocking)
                await BlockingSocketStream.ConnectAsync(socket, peer, limit.Token).ConfigureAwait(false);
            else
                await socket.ConnectAsync(peer.Host, peer.Port, limit.Token).ConfigureAwait(false);
            connection = new TlsConnection(StreamOf(socket, options), trust, peer.Node, protocol, protocol == options.Protocol);

            // Run the handshake on a thread of its own. It has many steps, and in a busy process each would queue in the thread
            // pool behind the requests that need this connection.
            await BlockingSocketStream.OnThreadAsync(
                socket, () => connection.AuthenticateAsClient(trust, peer.Node, protocol), limit.Token).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            string? distrust = connection?._distrust;
            connection?.Dispose();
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
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(options.HandshakeTimeout);
        TlsConnection? connection = null;
        try
        {
            socket.NoDelay = true;
            KeepAlive(socket);
            connection = new TlsConnection(StreamOf(socket, options), trust, null, protocol, protocol == options.Protocol);
            await connection.AuthenticateAsServerAsync(trust, protocol, limit.Token).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            string? distrust = connection?._distrust;
            connection?.Dispose();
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

    /// <summary>
    /// Ends the sending half of a control connection, without close_notify. <see cref="SslStream.ShutdownAsync"/> takes no lock,
    /// and corrupts the native heap if another thread is reading. The frames have lengths, so none can be cut off unnoticed.
    /// </summary>
    public void EndSending()
    {
        Blocking?.SendUnsent();
        _socket.Shutdown(SocketShutdown.Send);
    }

    /// <summary>
    /// Closes the socket from any thread; pending operations fail. A control connection also discards its unsent bytes, or the
    /// kernel would deliver old commands once the network is back.
    /// </summary>
    public void Cut()
    {
        if (Blocking is null)
            _socket.Dispose();
        else
            _socket.Close(timeout: 0);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stream.Dispose();
        _below.Dispose();
    }

    private static NetworkStream StreamOf(Socket socket, TransportOptions options)
        => options.Blocking ? new BlockingSocketStream(socket) : new BulkSocketStream(socket);

    // A host that is gone sends nothing. Keep-alive detects it, so that an exchange that may pause for minutes does not wait that long.
    private static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveProbes);
    }

    private static string NoHandshake(TimeSpan limit) => $"no handshake within {limit.TotalSeconds:0.#} s";

    // A peer that offers no ALPN protocol passes the negotiation, so refuse it here.
    private static byte VersionOf(SslApplicationProtocol agreed, AlpnVersions protocol)
        => protocol.Of(agreed) is > 0 and var known
            ? known
            : throw new AuthenticationException($"the peer does not speak {protocol}");

    private static uint NodeOf(SslStream tls)
        => tls.IsMutuallyAuthenticated && tls.RemoteCertificate is X509Certificate2 leaf && NodeName.TryRead(leaf, out uint node)
            ? node
            : throw new AuthenticationException("the peer has no certificate of this cluster");

    private void Distrust(string reason) => _distrust = reason;

    private void AuthenticateAsClient(ClusterTrust trust, uint node, AlpnVersions protocol)
    {
        if (Stream is OpenSslStream direct)
        {
            Version = VersionOf(direct.Handshake(((BulkSocketStream)_below).Receive).Protocol, protocol);
            return;
        }

        var tls = (SslStream)Stream;
        tls.AuthenticateAsClient(trust.ClientOptions(node, protocol, Distrust));
        (Version, Node) = (VersionOf(tls.NegotiatedApplicationProtocol, protocol), NodeOf(tls));
    }

    private async Task AuthenticateAsServerAsync(ClusterTrust trust, AlpnVersions protocol, CancellationToken cancel)
    {
        if (Stream is OpenSslStream direct)
        {
            Version = VersionOf((await direct.HandshakeAsync(cancel).ConfigureAwait(false)).Protocol, protocol);
            return;
        }

        var tls = (SslStream)Stream;
        await tls.AuthenticateAsServerAsync(trust.ServerOptions(protocol, Distrust), cancel).ConfigureAwait(false);
        (Version, Node) = (VersionOf(tls.NegotiatedApplicationProtocol, protocol), NodeOf(tls));
    }
}
