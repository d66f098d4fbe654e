using System.Net;
using System.Net.Sockets;

namespace Predastore.Shards.Transport;

/// <summary>
/// Accepts TLS 1.3 connections of cluster members on one port. The number and the time of handshakes are limited, so strangers can use up little, and
/// no handler ever sees what they send.
/// </summary>
internal sealed class TlsAcceptor : IAsyncDisposable
{
    private readonly Socket _socket;
    private readonly ClusterTrust _trust;
    private readonly AlpnVersions _protocol;
    private readonly TransportOptions _options;
    private readonly Func<TlsConnection, Task> _serve;
    private readonly Action<EndPoint?, string>? _refused;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _accepting;
    private int _connections;
    private int _handshakes;
    private int _disposed;

    private TlsAcceptor(
        Socket socket, ClusterTrust trust, AlpnVersions protocol, Func<TlsConnection, Task> serve, TransportOptions options,
        Action<EndPoint?, string>? refused)
    {
        _socket = socket;
        _trust = trust;
        _protocol = protocol;
        _serve = serve;
        _options = options;
        _refused = refused;
        Endpoint = (IPEndPoint)socket.LocalEndPoint!;
        _accepting = Task.Run(() => TcpPorts.AcceptAsync(socket, Admit, options.Time, _stopping.Token));
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint Endpoint { get; }

    /// <summary>Binds and accepts.</summary>
    /// <param name="endpoint">Port 0 takes a free one.</param>
    /// <param name="trust">Who this node is, and whom it trusts. Stays the caller's.</param>
    /// <param name="protocol">What peers must speak.</param>
    /// <param name="serve">Gets each connection, which is then its own; the connection counts as open until the task ends.</param>
    /// <param name="options">Limits.</param>
    /// <param name="refused">Hears of peers that failed their handshake: from where, and why. Must be quick, and may be called very often
    /// by an attacker.</param>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public static TlsAcceptor Start(
        IPEndPoint endpoint, ClusterTrust trust, AlpnVersions protocol, Func<TlsConnection, Task> serve, TransportOptions options,
        Action<EndPoint?, string>? refused)
        => new(TcpPorts.Listen(endpoint), trust, protocol, serve, options, refused);

    /// <summary>Accepts no more; handshakes under way are cut. Connections that were handed out stay with those who have them.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0) return;
        _socket.Dispose();
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _accepting.ConfigureAwait(false);
    }

    private bool Admit(Socket accepted)
    {
        if (Volatile.Read(ref _connections) >= _options.ConnectionsPerListenerMax
            || Volatile.Read(ref _handshakes) >= _options.HandshakesPerListenerMax)
            return false;
        Interlocked.Increment(ref _connections);
        Interlocked.Increment(ref _handshakes);
        _ = Task.Run(() => ServeAsync(accepted));
        return true;
    }

    private async Task ServeAsync(Socket socket)
    {
        try
        {
            if (await HandshakeAsync(socket).ConfigureAwait(false) is { } connection) await _serve(connection).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
        }
    }

    private async Task<TlsConnection?> HandshakeAsync(Socket socket)
    {
        EndPoint? remote = null;
        try
        {
            remote = socket.RemoteEndPoint;
            return await TlsConnection.AcceptAsync(socket, _trust, _protocol, _options, _stopping.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            socket.Dispose();
            _refused?.Invoke(remote, e.Message);
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _handshakes);
        }
    }
}
